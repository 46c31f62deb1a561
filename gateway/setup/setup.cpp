// SPDX-License-Identifier: Apache-2.0
#include "setup/setup.hpp"

#include "base/ascii.hpp"
#include "nebis/detail/defaults.hpp"
#include "nebis/gateway.hpp"
#include "outcomes/receipts.hpp"
#include "setup/default_route.hpp"
#include "setup/route_callers.hpp"
#include "setup/route_moves.hpp"
#include "setup/route_warnings.hpp"
#include "setup/section.hpp"
#include "telemetry/log_limit.hpp"
#include "telemetry/telemetry.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

constexpr std::size_t most_request_fields = 256;

void read_listener(const Section& gateway, Setup& setup) {
    setup.listen = gateway.checked(parse_listen_address(gateway.text("listen")), "listen");
    if (gateway.has("admin")) setup.admin = gateway.checked(parse_listen_address(gateway.text("admin")), "admin");
    setup.threads = gateway.number("threads");
    if (const Section tls = gateway.below("tls"); tls.has("cert-file") || tls.has("key-file"))
        setup.tls = tls.checked(server_context({tls.file("cert-file"), tls.file("key-file")}));
    setup.access_log = gateway.text("access-log");
    setup.max_connections = gateway.number("max-connections");
    setup.max_upload_bytes = gateway.number("max-upload-bytes");
    setup.max_buffered_bytes = gateway.number("max-buffered-bytes");
    const std::size_t head_bytes = gateway.number("max-header-bytes");
    setup.head_limits = {head_bytes, most_request_fields, head_bytes / 2};
    setup.header_timeout = gateway.millis("header-timeout-millis");
    setup.client_timeout = gateway.millis("client-timeout-millis");
    setup.idle_timeout = gateway.millis("idle-timeout-millis");
    setup.stream_timeout = gateway.millis("stream-timeout-millis");
    setup.drain_notice = gateway.millis("drain-notice-millis");
    setup.drain_timeout = gateway.millis("drain-timeout-millis");
    setup.token_lifetime = Section(gateway.configuration(), "token").millis("lifetime-millis");
}

void read_lifecycle(const Section& gateway, Setup& setup) {
    setup.watches_files = gateway.flag("watch-files");
    auto required = gateway.list("requires");
    setup.requires_store = std::erase(required, "store") > 0;
    setup.requires_upstream = std::erase(required, "upstream") > 0;
    if (!required.empty())
        gateway.refuse("requires", "'" + required.front() + "' is not known", "write store, upstream or both");
}

void read_forwarding(const Section& gateway, Setup& setup) {
    setup.trusted_proxies = gateway.networks("trusted-proxies");
    setup.upgrades = gateway.list("upgrades");
    for (std::string_view protocol : setup.upgrades) {
        const auto name = base::next_piece(protocol, '/');
        for (const std::string_view carrier : {"h2c", "h2", "HTTP", "TLS", "*"})
            if (base::equal_ignoring_case(name, carrier))
                gateway.refuse("upgrades", "'" + std::string(name) + "' would let requests bypass the protected routes",
                               "remove it");
    }
    std::vector<std::string> taken{"Host",          "Content-Length", "Transfer-Encoding", "Connection", "Content-Type",
                                   "Authorization", "Cookie"};
    const auto header_name = [&](const char* key) {
        std::string name = gateway.text(key);
        if (!is_token(name)) gateway.refuse(key, "is not a header name", "use letters, digits and -");
        if (std::ranges::any_of(taken, [&](const std::string& other) { return is_spelling_of(name, other); }))
            gateway.refuse(key, "the header " + name + " has another use", "choose another name");
        return taken.emplace_back(std::move(name));
    };
    setup.key_header = header_name("headers.key");
    setup.fencing_header = header_name("headers.fencing-token");
    setup.caller_header = header_name("headers.caller");
    setup.tenant_header = header_name("headers.tenant");
    setup.reserved_headers = {setup.fencing_header, setup.caller_header, setup.tenant_header, "Idempotency-Replayed",
                              "Idempotency-Status"};
    if (!is_spelling_of(setup.key_header, nebis::detail::default_key_header))
        setup.reserved_headers.push_back(setup.key_header);
    setup.trusted_headers = {"X-Forwarded-For",  "X-Forwarded-Proto", "X-Forwarded-Host",
                             "X-Forwarded-Port", "X-Real-IP",         "Forwarded"};
}

/// A gateway that is its own upstream would forward each request until it runs out of connections.
void refuse_loop(const Section& gateway, const Upstream& upstream, const SocketAddress& listen) {
    const auto own = split_host_port(listen.text()).value_or(HostPort());
    const bool any = own.host == "0.0.0.0" || own.host == "::";
    for (const Endpoint& endpoint : upstream.endpoints) {
        const std::string host = endpoint.host == "localhost" ? "127.0.0.1" : endpoint.host;
        if (endpoint.port != 0 && own.port == endpoint.port && (host == own.host || (any && host == "127.0.0.1")))
            gateway.refuse("listen", "the upstream " + endpoint.authority + " is the gateway's own address",
                           "give the gateway another port with --listen or gateway.listen");
    }
}

/// Keeps clients from speaking to the service as the gateway.
void reserve_questions(const Section& gateway, Setup& setup) {
    if (std::ranges::any_of(setup.routes, [](const Route& route) { return route.receipts != nullptr; }))
        setup.reserved_headers.insert(setup.reserved_headers.end(),
                                      {receipt::acknowledgement_header, receipt::id_header, receipt::path_header,
                                       receipt::signature_header, receipt::writes_header});
    for (const Route& route : setup.routes) {
        if (route.receipts)
            for (const std::string& base : route.receipts->possible_bases()) setup.private_paths.add_receipts(base);
        const std::string key = "routes." + route.name + ".resolver-url";
        if (!route.protects || !gateway.has(key)) continue;
        if (!setup.private_paths.add_resolver(route, gateway.text(key), setup.upstreams))
            gateway.refuse(key, "clients can reach this resolver, and read what it knows of other users' requests",
                           "give it a path of its own without a query, or a port of its own");
    }
}

void read_routes(const Section& gateway, Setup& setup) {
    RouteParts parts;
    auto upstreams = gateway.below("upstreams").names();
    if (gateway.has("upstream") && std::ranges::count(upstreams, "default") == 0) upstreams.emplace_back("default");
    if (upstreams.empty())
        gateway.refuse("upstream", "is not set",
                       "pass --upstream http://127.0.0.1:3000 or set gateway.upstream; --demo starts a toy service");
    for (const std::string& name : upstreams) parts.upstreams[name] = read_upstream(gateway, name);
    for (const auto& [name, upstream] : parts.upstreams) {
        refuse_loop(gateway, *upstream, setup.listen);
        setup.upstreams.push_back(upstream);
    }
    if (parts.upstreams.contains("default")) setup.default_upstream = parts.upstreams["default"];
    for (const std::string& name : gateway.below("callers").names()) parts.callers[name] = read_caller(gateway, name);

    const auto names = gateway.below("routes").names();
    for (const std::string& name : names)
        setup.routes.push_back(read_route(gateway, name, parts, RouteKind::configured));
    complete_default_route(gateway, setup.routes, parts);
    setup.router.add(setup.routes, gateway);
    setup.warnings = route_warnings(gateway, setup.routes);
    reserve_questions(gateway, setup);

    for (const auto& [name, caller] : parts.callers) {
        const std::string type = gateway.text("callers." + name + ".type");
        auto& list = (type.empty() ? name : type) == "trusted-header" ? setup.trusted_headers : setup.reserved_headers;
        const auto& other = &list == &setup.trusted_headers ? setup.reserved_headers : setup.trusted_headers;
        for (std::string& header : caller->identity_headers()) {
            if (std::ranges::any_of(other, [&](const std::string& one) { return is_spelling_of(header, one); }))
                gateway.below("callers." + name)
                    .refuse("header", header + " cannot come from both a trusted proxy and the gateway",
                            "give this caller another `header` or `tenant-header`");
            list.push_back(std::move(header));
        }
    }
}

}  // namespace

bool Setup::trusts(const SocketAddress& peer) const noexcept {
    return std::ranges::any_of(trusted_proxies,
                               [&](const base::Network& network) { return network.contains(peer.ip()); });
}

Result<std::shared_ptr<Setup>> load_setup(const Configuration& configuration) {
    try {
        const Section gateway(configuration, "gateway");
        auto setup = std::make_shared<Setup>();
        read_listener(gateway, *setup);
        read_lifecycle(gateway, *setup);
        read_forwarding(gateway, *setup);
        read_routes(gateway, *setup);
        setup->presentation = read_presentation(configuration);
        if (setup->admin) setup->dashboard = dashboard::read_settings(configuration).value();
        return setup;
    } catch (const IdempotentException& refusal) {
        return refusal.error();
    }
}

Result<void> register_routes(Setup& setup, const Setup* replaced, const Configuration& configuration,
                             const Engine& engine, bool without_store) {
    std::vector<Policy> policies;
    for (const Route& route : setup.routes) {
        if (!route.protects) continue;
        policies.push_back(route.policy);
        const char* const message = route.receipts ? "receipts cannot decide" : "the resolver gave no valid answer";
        // The engine owns the resolver, so the resolver must not own the engine.
        connect_resolver(
            route, engine,
            [&log = telemetry::log_of(engine).log, name = route.name, message,
             limit = std::make_shared<telemetry::LogLimit>()](const Error& error) {
                const std::string detail = error.text();
                telemetry::Event event{
                    .level = telemetry::Level::warn, .message = message, .operation = name, .detail = detail};
                if (limit->admit(event)) log.write(event);
            });
    }
    const auto apply = without_store ? detail::keep_routes : detail::reload_routes;
    auto operations = apply(engine, configuration, policies, routing_of(setup, replaced));
    if (!operations) return std::move(operations).error();
    auto operation = operations->begin();
    for (Route& route : setup.routes) {
        if (!route.protects) continue;
        route.operation = *operation++;
        route.cors.emplace(engine, *route.presentation);
    }
    for (const std::string& warning : setup.warnings)
        telemetry::log_of(engine).log.write(
            {.level = telemetry::Level::warn, .message = "configuration", .detail = warning});
    if (replaced) setup.token_lifetime = replaced->token_lifetime;  // the engine keeps its own until a restart
    setup.engine = engine;
    setup.cors.emplace(engine, setup.presentation);
    return {};
}

Result<void> check(const Configuration& configuration, const Drivers& drivers) {
    const auto setup = load_setup(configuration);
    if (!setup) return setup.error();
    for (const Route& route : (*setup)->routes)
        if (route.protects)
            if (auto checked = configuration.check(route.policy, drivers); !checked) return checked;
    return {};
}

}  // namespace nebis::gateway
