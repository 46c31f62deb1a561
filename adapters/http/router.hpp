// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/http_route.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::http {

/// A protected route has `operation`, `protection` and `handler`. An unprotected route has `pass`.
struct RouteEntry {
    std::string method;
    std::string pattern;
    std::vector<std::string> segments;  ///< Parameters keep their braces: "{id}".
    Operation operation;
    std::optional<Route> protection;
    std::shared_ptr<const Handler> handler;
    std::function<Reply(const Request&)> pass;
    bool at_once = false;  ///< `pass` never blocks, so it runs on the I/O thread.
    std::size_t body_limit = 0;
};

/// Literal segments take precedence over parameters, from left to right.
/// **Threads**: `find` is thread-safe once all routes are added.
class Router {
public:
    /// **Errors**: `misconfigured` if the pattern is not normalized, repeats a parameter, or is already registered for
    /// the method.
    Result<void> add(RouteEntry route);

    struct Found {
        const RouteEntry* route = nullptr;  ///< Null if no route matches; see `allowed`.
        std::vector<Header> parameters;     ///< Percent-decoded.
        std::string allowed;                ///< The path's methods, as in "GET, HEAD, POST". Empty: no such path.
    };
    Found find(std::string_view method, std::string_view path) const;

    const std::vector<std::shared_ptr<const RouteEntry>>& routes() const noexcept { return routes_; }

private:
    std::vector<std::shared_ptr<const RouteEntry>> routes_;
};

}  // namespace nebis::http
