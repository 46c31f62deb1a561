// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dtm/settings.hpp"
#include "http_client/client.hpp"
#include "nebis/dtm.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::dtm {

/// dtm's statuses, and `absent` for an id that it does not know.
enum class Status : std::uint8_t { absent, prepared, submitted, succeed, aborting, failed };

struct RegisteredBranch {
    std::string id;
    std::string url;  ///< of its confirm or action
    std::string payload;
    bool refused = false;
};

struct Transaction {
    Status status = Status::absent;
    std::vector<RegisteredBranch> branches;
    std::string rollback_reason;

    const RegisteredBranch* find(std::string_view id) const noexcept;
};

/// What a branch said when it refused. `text` is its response, or dtm's text that quotes the response.
struct Refusal {
    explicit Refusal(std::string_view text);

    std::string message;     ///< the JSON member "message"; empty if there is none
    bool cancelled = false;  ///< the branch was cancelled first, so it did not judge the request
};

/// One function for each call of dtm's HTTP API. None is repeated. **Threads**: safe.
class Api {
public:
    explicit Api(Settings settings) : settings_(std::move(settings)) {}

    const Settings& settings() const noexcept { return settings_; }

    Result<void> prepare(const std::string& gid) { return post("prepare", tcc_body(gid)); }
    Result<void> submit(const std::string& gid) { return post("submit", tcc_body(gid)); }
    Result<void> abort(const std::string& gid) { return post("abort", tcc_body(gid)); }
    /// dtm skips an empty URL.
    Result<void> register_branch(const std::string& gid, const TccBranch& branch);
    Result<Transaction> query(const std::string& gid);

    /// Returns the body for `submit_saga`.
    std::string saga_body(const std::string& gid, const std::vector<SagaStep>& steps) const;
    Result<void> submit_saga(const std::string& body) { return post("submit", body); }

    /// Calls a branch, as dtm's own clients do.
    Result<Response> call_try(const std::string& gid, const TccBranch& branch, std::chrono::milliseconds timeout);

private:
    /// A GET if `body` is empty, otherwise a POST of JSON.
    Result<Response> exchange(const std::string& url, const std::string& body, const std::string& authorization,
                              std::chrono::milliseconds timeout);
    std::string tcc_body(const std::string& gid) const;
    Result<void> post(const std::string& call, const std::string& body);
    Result<std::string> send(const std::string& call, const std::string& query, const std::string& body);
    Error unexpected_reply(const std::string& call, std::string detail) const;

    const Settings settings_;
    http_client::Client http_;
};

}  // namespace nebis::dtm
