// SPDX-License-Identifier: Apache-2.0
#include "setup/default_route.hpp"

#include "setup/section.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

bool covers_all_paths(const Route& route) {
    return route.hosts.empty() &&
           std::ranges::any_of(route.paths, [](const PathPattern& path) { return path.text() == "/**"; });
}

bool is_taken_on_all_paths(const std::vector<Route>& routes, std::string_view method) {
    return std::ranges::any_of(routes,
                               [&](const Route& route) { return covers_all_paths(route) && route.allows(method); });
}

/// A wire profile or a provider has its own methods, and a handler must be prepared for receipts.
bool suits_any_write(const Route& route) {
    const bool is_special = route.stripe || route.dtm || route.webhook || route.receipts;
    return route.protects && covers_all_paths(route) && !route.key_header.empty() && !is_special;
}

void add_put_and_delete(Route& route, const std::vector<Route>& routes) {
    if (!suits_any_write(route)) return;
    for (const char* method : {"PUT", "DELETE"}) {
        if (is_taken_on_all_paths(routes, method)) continue;
        route.methods.emplace_back(method);
        route.keyed_methods.emplace_back(method);
    }
}

}  // namespace

void complete_default_route(const Section& gateway, std::vector<Route>& routes, RouteParts& parts) {
    if (const auto own = std::ranges::find(routes, "default", &Route::name); own != routes.end()) {
        if (!gateway.has("routes.default.methods")) add_put_and_delete(*own, routes);
        return;
    }
    const auto is_taken = [&](std::string_view method) { return is_taken_on_all_paths(routes, method); };
    const auto writes = {"POST", "PATCH", "PUT", "DELETE"};
    if (std::ranges::all_of(writes, is_taken) || (!routes.empty() && !parts.upstreams.contains("default"))) return;
    const bool is_fallback = std::ranges::any_of(routes, &Route::protects);
    Route route = read_route(gateway, "default", parts, is_fallback ? RouteKind::fallback : RouteKind::implicit);
    std::erase_if(route.methods, is_taken);
    if (is_fallback) route.keyed_methods = route.methods;
    add_put_and_delete(route, routes);
    if (!route.methods.empty()) routes.push_back(std::move(route));
}

}  // namespace nebis::gateway
