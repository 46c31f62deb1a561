// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "http_client/client.hpp"
#include "json.hpp"
#include "nebis/elasticsearch.hpp"
#include "nodes.hpp"

#include <atomic>
#include <memory>

namespace nebis::elasticsearch {

/// The range of `Options::max_request_bytes`. The largest note fits the lower end, and the server's JSON parser limits
/// the upper.
inline constexpr std::size_t min_request_limit = 4 << 20, max_request_limit = 40 << 20;

struct Call {
    const char* method;
    std::string path;
    std::string_view body = {};
    const char* content_type = "application/json";
};

/// Sends requests to one node, and moves to the next when it fails. **Threads**: safe.
class Cluster {
public:
    /// Checks the options without connecting. **Errors**: `misconfigured`.
    static Result<std::shared_ptr<Cluster>> make(Options options);
    Cluster(Options options, Nodes nodes) : options_(std::move(options)), nodes_(std::move(nodes)) {}

    const Options& options() const noexcept { return options_; }
    const std::vector<std::string>& addresses() const noexcept { return nodes_.addresses; }

    /// For a call that is safe to repeat. Each node gets a share of the time.
    Result<Json> read(const Call& call, Deadline deadline) { return send(call, true, deadline); }
    /// Tries another node only if the call was certainly not applied.
    Result<Json> write(const Call& call, Deadline deadline) { return send(call, false, deadline); }
    Result<Json> send_to(const std::string& address, const Call& call, Deadline deadline);

private:
    Result<Json> send(const Call& call, bool repeatable, Deadline deadline);
    Result<http_client::Request> request_for(const std::string& address, const Call& call) const;

    const Options options_;
    const Nodes nodes_;
    http_client::Client client_;
    std::atomic<std::size_t> preferred_{0};
};

inline std::chrono::milliseconds time_left(Deadline deadline) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
}

}  // namespace nebis::elasticsearch
