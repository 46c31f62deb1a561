// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace nebis::dtm {

/// True for an `http` or `https` URL without a fragment.
bool is_http_url(const std::string& url);

/// Encodes the value of a query parameter.
std::string url_encoded(const std::string& text);

struct HttpRequest {
    std::string url;
    std::string body;  ///< JSON; empty means GET
    std::string authorization;
    std::chrono::milliseconds timeout;
};

struct HttpReply {
    long status = 0;
    std::string body;
};

/// A blocking HTTP client that keeps connections open. It follows no redirect, uses no proxy, and never sends a POST
/// twice. **Threads**: safe.
class HttpClient {
public:
    explicit HttpClient(std::string ca_file) : ca_file_(std::move(ca_file)) {}

    /// **Errors**: `unavailable` if the request was not sent, otherwise `maybe_applied`.
    Result<HttpReply> send(const HttpRequest& request);

private:
    struct Cleanup {
        void operator()(void* curl) const noexcept;
    };
    using Handle = std::unique_ptr<void, Cleanup>;

    Handle take_handle();
    void keep_handle(Handle handle);

    const std::string ca_file_;
    std::mutex mutex_;
    std::vector<Handle> idle_;
};

}  // namespace nebis::dtm
