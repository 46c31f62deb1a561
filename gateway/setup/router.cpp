// SPDX-License-Identifier: Apache-2.0
#include "setup/router.hpp"

#include "setup/section.hpp"

#include <algorithm>
#include <array>

namespace nebis::gateway {
namespace {

/// An exact name, then the longest wildcard, then any host.
std::size_t host_rank(std::string_view host) { return host.empty() || host.starts_with('*') ? host.size() : SIZE_MAX; }

/// Of the readings of one request, the one with the highest rank decides.
int protection_rank(const Match& match) {
    if (!match.route || !match.route->protects) return 0;
    return match.needs_key ? 1 : 2;
}

bool has_key_for(const Route& route, const Head& request) {
    return route.key_field(request) || (request.method == "OPTIONS" && !route.announced_key_header(request).empty());
}

}  // namespace

std::string_view method_override(const Head& request) noexcept {
    static constexpr auto names =
        std::to_array<std::string_view>({"X-HTTP-Method-Override", "X-HTTP-Method", "X-Method-Override"});
    for (const Field& field : request.fields)
        for (const std::string_view name : names)
            if (is_spelling_of(field.name, name)) return field.value;
    return {};
}

bool Router::Entry::allows(std::string_view method) const noexcept {
    return issues_token ? method == "GET" || method == "POST" : route->allows(method);
}

void Router::add(std::span<const Route> routes) {
    for (const Route& route : routes) {
        uses_hosts_ = uses_hosts_ || !route.hosts.empty();
        std::vector<std::string_view> hosts(route.hosts.begin(), route.hosts.end());
        if (hosts.empty()) hosts.emplace_back();
        for (const std::string_view host : hosts) {
            for (const PathPattern& path : route.paths) entries_.push_back({&route, &path, host, false});
            if (route.token_path) entries_.push_back({&route, &*route.token_path, host, true});
        }
    }
    std::ranges::stable_sort(entries_, [&](const Entry& a, const Entry& b) {
        if (host_rank(a.host) != host_rank(b.host)) return host_rank(a.host) > host_rank(b.host);
        if (a.pattern->more_specific_than(*b.pattern)) return true;
        return !b.pattern->more_specific_than(*a.pattern) && a.lists_methods() && !b.lists_methods();
    });
}

void Router::add(std::span<const Route> routes, const Section& gateway) {
    add(routes);
    const auto share_a_method = [&](const Entry& a, const Entry& b) {
        if (!a.lists_methods() || !b.lists_methods()) return a.lists_methods() == b.lists_methods();
        if (a.issues_token) return b.allows("GET") || b.allows("POST");
        return std::ranges::any_of(a.route->methods, [&](const std::string& method) { return b.allows(method); });
    };
    for (auto a = entries_.begin(); a != entries_.end(); ++a)
        for (auto b = entries_.begin(); b != a; ++b)
            if ((a->route != b->route || a->issues_token != b->issues_token) && a->host == b->host &&
                a->pattern->equivalent_to(*b->pattern) && share_a_method(*a, *b))
                gateway.below("routes." + a->route->name)
                    .refuse(a->issues_token ? "token-path" : "paths",
                            "matches the same requests as the route '" + b->route->name + "'",
                            "give them different paths, methods or hosts");
}

Match Router::find_exactly(std::string_view host, std::string_view method, std::string_view path,
                           const Head* request) const {
    for (const Entry& entry : entries_) {
        if (!entry.allows(method) || (!entry.host.empty() && !host_matches(entry.host, host))) continue;
        if (!entry.pattern->matches(path)) continue;
        const bool needs_key = entry.route->needs_key_for(method);
        if (needs_key && request && !has_key_for(*entry.route, *request)) continue;
        return {
            .route = entry.route, .pattern = entry.pattern, .issues_token = entry.issues_token, .needs_key = needs_key};
    }
    return {};
}

Match Router::find(const Head& request, std::string_view method) const {
    const std::string host = uses_hosts_ ? host_name(request.host) : std::string();
    const std::string_view other_method = method_override(request);
    if (other_method.empty() && is_plain_path(request.path)) return find_exactly(host, method, request.path, &request);
    std::optional<Match> best;
    for (const std::string& reading : readings_of(request.path)) {
        for (const std::string_view meant : {method, other_method}) {
            if (meant.empty()) continue;
            Match match = find_exactly(host, meant, reading, &request);
            match.reading = reading;
            if (!best || protection_rank(match) > protection_rank(*best))
                best = std::move(match);
            else if (protection_rank(match) == 2 && match.route != best->route)
                best->ambiguous = true;
        }
    }
    return best.value_or(Match());
}

}  // namespace nebis::gateway
