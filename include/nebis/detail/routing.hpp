// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/configuration.hpp"
#include "nebis/engine.hpp"

#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Lets the gateway tell the engine which requests an edit of its routes has moved to another operation.
namespace nebis::detail {

struct RouteMove {
    std::string from;
    std::string to;  ///< empty: the requests are no longer protected
    friend bool operator==(const RouteMove&, const RouteMove&) = default;
};

/// A gateway's routes. The engine stores their texts and does not interpret them.
struct Routing {
    std::string routes;
    std::string replaced_routes;  ///< those that this process served until now; empty at start-up
    std::string default_routes;   ///< those of a gateway that is configured without any
    std::string installation;     ///< equal for two starts only if they are certainly of the same gateway
    std::string fallback;         ///< the operation that takes what the configured routes leave; empty if there is none
    std::map<std::string, std::string> served_by;              ///< for each operation, a description of its upstream
    std::map<std::string, std::vector<std::string>> warnings;  ///< for each operation; operators see them
    std::function<std::vector<RouteMove>(std::string_view earlier_routes)> moves_since;
};

/// Like `Engine::reload`. In addition, the records of a moved request keep answering it where that is possible.
Result<std::vector<Operation>> reload_routes(const Engine& engine, const Configuration& configuration,
                                             std::span<const Policy> policies, const Routing& routing);

/// The same without the store, for routes that differ from the replaced ones at most in their upstreams. The store
/// learns of those at the next `reload_routes`. **Errors**: `unavailable` for any other change.
Result<std::vector<Operation>> keep_routes(const Engine& engine, const Configuration& configuration,
                                           std::span<const Policy> policies, const Routing& routing);

}  // namespace nebis::detail
