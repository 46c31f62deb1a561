// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/health.hpp"
#include "nebis/http.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::dashboard {

/// What a server adds to its router.
struct Route {
    std::string_view method;
    std::string pattern;
    std::function<http::Reply(const Request&)> serve;
};

struct Probes {
    std::function<bool()> stopping = [] { return false; };
    std::function<std::string()> metrics = {};    ///< empty: no /metrics
    std::function<Health()> health = {};          ///< empty: that of the engine
    std::function<std::string()> upstreams = {};  ///< empty: no /upstreams
};

/// The routes that need no login, except /livez.
std::vector<Route> probe_routes(const Engine& engine, const Probes& probes);

/// A response in plain text that no cache keeps.
http::Reply text_reply(int status, std::string body);

}  // namespace nebis::dashboard
