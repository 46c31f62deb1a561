// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/routes.hpp"

#include <utility>

namespace nebis::dashboard {
namespace {

http::Reply health_reply(const Health& health, bool stopping) {
    std::string body = stopping ? "stopping\n" : health.ready ? "ok\n" : "unavailable\n";
    for (const std::string& name : health.away) body += name + ": unavailable\n";
    return text_reply(stopping || !health.ready ? 503 : 200, std::move(body));
}

}  // namespace

std::vector<Route> probe_routes(const Engine& engine, const Probes& probes) {
    std::vector<Route> routes;
    const auto add = [&](const char* path, std::function<http::Reply()> reply) {
        routes.push_back({"GET", path, [reply = std::move(reply)](const Request&) { return reply(); }});
    };
    add("/healthz", [engine, probes] {
        return health_reply(probes.health ? probes.health() : health_of(engine), probes.stopping());
    });
    if (probes.upstreams) add("/upstreams", [upstreams = probes.upstreams] { return text_reply(200, upstreams()); });
    if (probes.metrics)
        add("/metrics", [metrics = probes.metrics] {
            return http::Reply{200, metrics(), {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8"}}};
        });
    return routes;
}

http::Reply text_reply(int status, std::string body) {
    return {status, std::move(body), {{"Content-Type", "text/plain"}, {"Cache-Control", "no-store"}}};
}

}  // namespace nebis::dashboard
