// SPDX-License-Identifier: Apache-2.0
#include "setup/route_moves.hpp"

#include "base/ascii.hpp"
#include "base/digest.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <set>

// The stored text of the routes has a line for each route, with these fields separated by tabs: the name, "protects" or
// "forwards", the hosts, the methods and the paths. The items of a list are separated by spaces.
namespace nebis::gateway {
namespace {

constexpr std::string_view implicit_route_text = "default\tprotects\t\tPOST PATCH\t/**\n";

std::string routes_text(const std::vector<Route>& routes) {
    std::string text;
    for (const Route& route : routes) {
        std::vector<std::string> paths;
        paths.reserve(route.paths.size());
        for (const PathPattern& path : route.paths) paths.push_back(path.text());
        text += route.name + (route.protects ? "\tprotects" : "\tforwards");
        for (const auto& list : {route.hosts, route.methods, paths}) {
            text += '\t';
            for (const std::string& item : list) text.append(&item == &list.front() ? "" : " ").append(item);
        }
        text += '\n';
    }
    return text;
}

std::vector<Route> parse_routes(std::string_view text) {
    std::vector<Route> routes;
    while (!text.empty()) {
        std::string_view line = base::next_piece(text, '\n');
        const auto next_list = [&line] {
            std::vector<std::string> items;
            for (std::string_view list = base::next_piece(line, '\t'); !list.empty();)
                items.emplace_back(base::next_piece(list, ' '));
            return items;
        };
        Route& route = routes.emplace_back();
        route.name = base::next_piece(line, '\t');
        route.protects = base::next_piece(line, '\t') == "protects";
        route.hosts = next_list();
        route.methods = next_list();
        for (const std::string& path : next_list())
            if (auto pattern = PathPattern::parse(path)) route.paths.push_back(*std::move(pattern));
    }
    return routes;
}

std::string operation_of(const Match& match) {
    return match.route && match.route->protects && !match.issues_token ? match.route->name : std::string();
}

/// Routes examples of the requests of each earlier route with both routers.
std::vector<detail::RouteMove> find_moves(std::string_view earlier_text, const Setup& setup) {
    const std::vector<Route> earlier = parse_routes(earlier_text);
    Router earlier_router;
    earlier_router.add(earlier);
    std::vector<detail::RouteMove> moves;
    const auto compare = [&](const Route& before, const Route& now) {
        // A wildcard such as "*.example.com" is an example of itself, and "" is one of any other host.
        std::set<std::string> hosts(before.hosts.begin(), before.hosts.end());
        hosts.insert(now.hosts.begin(), now.hosts.end());
        hosts.emplace();
        for (const PathPattern& pattern : before.paths)
            for (const PathPattern& other : now.paths)
                for (const std::string& path : pattern.examples_with(other))
                    for (const std::string& host : hosts)
                        for (const std::string& method : before.methods) {
                            const detail::RouteMove move{operation_of(earlier_router.find_exactly(host, method, path)),
                                                         operation_of(setup.router.find_exactly(host, method, path))};
                            if (!move.from.empty() && move.from != move.to && std::ranges::count(moves, move) == 0)
                                moves.push_back(move);
                        }
    };
    for (const Route& before : earlier) {
        if (!before.protects) continue;
        compare(before, before);
        for (const Route& now : setup.routes) compare(before, now);
    }
    return moves;
}

std::string upstream_text(const Setup& setup, const Upstream& upstream) {
    if (setup.demo && &upstream == setup.default_upstream.get()) return "the demo shop";
    std::set<std::string> authorities;
    for (const Endpoint& endpoint : upstream.endpoints) authorities.insert(endpoint.authority);
    std::string text = "the upstream";
    for (const std::string& authority : authorities) text += " " + authority;
    return text;
}

/// Only one gateway at a time can listen on an address of a host.
std::string installation_of(const Setup& setup) {
    std::array<char, 256> host{};
    (void)gethostname(host.data(), host.size() - 1);
    const std::string text = std::string(host.data()) + " " + setup.listen.text() + " " +
                             (setup.default_upstream ? upstream_text(setup, *setup.default_upstream) : "");
    return base::to_hex(base::sha256(text)).substr(0, 16);
}

}  // namespace

detail::Routing routing_of(const Setup& setup, const Setup* replaced) {
    detail::Routing routing;
    routing.routes = routes_text(setup.routes);
    if (replaced) routing.replaced_routes = routes_text(replaced->routes);
    routing.default_routes = implicit_route_text;
    routing.installation = installation_of(setup);
    for (const Route& route : setup.routes) routing.served_by[route.name] = upstream_text(setup, *route.upstream);
    for (const Route& route : setup.routes)
        if (route.is_fallback) routing.fallback = route.name;
    for (const Route& route : setup.routes) routing.warnings[route.name] = route.warnings;
    routing.moves_since = [&setup](std::string_view earlier) { return find_moves(earlier, setup); };
    return routing;
}

}  // namespace nebis::gateway
