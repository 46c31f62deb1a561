// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "nebis/request.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

/// A blocking HTTP client for the gateway's own requests. It follows no redirect, ignores proxy settings in the
/// environment, and always verifies TLS.
namespace nebis::gateway::callers {

struct Fetch {
    std::string url;
    std::string ca_file = {};  ///< empty: the system's certificates
    std::vector<Header> headers = {};
    std::optional<std::string> body = {};  ///< POST if set, GET otherwise
    std::size_t max_body_bytes = 1 << 20;  ///< of the response
    /// Each thread keeps its connections. libcurl sends a request again if a kept connection was closed, so turn this
    /// off for a request that must be sent once.
    bool reuse_connection = true;
    std::string proxy = {};  ///< empty: none
};

/// **Errors**: `unavailable` if there was no complete response by `deadline`. The message says why and does not contain
/// the URL's path or query.
Result<Response> fetch(const Fetch& request, std::chrono::steady_clock::time_point deadline);

struct UrlParts {
    bool https = false;
    bool loopback = false;
    std::string host = {}, port = {};
};

bool is_proxy_url(const std::string& url);

/// **Errors**: `misconfigured` unless `url` is an http or https URL without a user name.
Result<UrlParts> inspect_url(const std::string& url);

}  // namespace nebis::gateway::callers
