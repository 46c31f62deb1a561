// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/embedded.hpp"

#include "base/ascii.hpp"
#include "base/input/header_text.hpp"
#include "headers.hpp"
#include "net/message.hpp"
#include "path.hpp"

#include <algorithm>
#include <utility>

namespace nebis::dashboard {
namespace {

Result<void> add_to_router(http::Router& router, Route route) {
    http::RouteEntry entry;
    entry.method = route.method;
    entry.pattern = std::move(route.pattern);
    entry.pass = std::move(route.serve);
    return router.add(std::move(entry));
}

/// The program's server may accept more than Nebis's own does.
void check_limits(const Request& request) {
    const http::ServerOptions limits;
    std::size_t header_bytes = 0;
    for (const Header& header : request.headers) {
        // This also keeps a client from sending the headers that begin with a colon.
        if (!base::is_field_name(header.name) || !base::is_field_value(header.value))
            refuse(400, "invalid", "a header has a character that is not allowed");
        header_bytes += header.name.size() + header.value.size();
    }
    if (request.path.size() > limits.max_target_bytes) refuse(414, "invalid", "the address is too long");
    if (request.headers.size() > limits.max_headers || header_bytes > http::HeadLimits().max_bytes)
        refuse(431, "invalid", "the headers are too large");
    if (request.body.size() > limits.max_body_bytes) refuse(413, "invalid", "the body is larger than 1 MiB");
}

}  // namespace

EmbeddedSite::EmbeddedSite(const Admin& admin, const Configuration& configuration, bool on_loopback)
    : site_(std::make_shared<Site>(admin, on_loopback)) {
    const Engine& engine = admin.engine();
    Settings settings = read_settings(configuration).value();
    check_listener(configuration, settings, on_loopback).value();
    base_path_ = settings.base_path;

    std::vector<Route> routes = probe_routes(engine, {.metrics = [engine] { return engine.metrics(); }});
    routes.push_back({"GET", "/livez", [](const Request&) { return text_reply(200, "ok\n"); }});
    for (Route& route : site_->routes(base_path_)) routes.push_back(std::move(route));
    for (Route& route : routes)
        if (const auto added = add_to_router(router_, std::move(route)); !added)
            throw IdempotentException(Error(added.error()).with_hint("choose another dashboard.base-path"));

    site_->configure(std::move(settings));
}

http::Reply EmbeddedSite::respond(Request request, std::string_view peer) const {
    try {
        return route(request, peer);
    } catch (const Refusal& refusal) {
        return refusal.problem.reply();
    }
}

http::Reply EmbeddedSite::route(Request& request, std::string_view peer) const {
    check_limits(request);
    auto target = http::parse_target(request.path);
    if (!target) refuse(400, "invalid", target.error().message());
    auto found = router_.find(request.method, target->path);
    if (found.route == nullptr && found.allowed.empty())
        refuse(404, "not-found", "there is no such page", "the dashboard is at " + base_path_ + "/");
    if (found.route == nullptr)
        refuse(405, "method-not-allowed", "this address does not take that method", {}, {{"Allow", found.allowed}});

    if (const Header* type = http::find_header(request.headers, "Content-Type")) request.content_type = type->value;
    request.headers.push_back({":peer", std::string(peer)});
    request.headers.push_back({":path", std::exchange(request.path, std::move(target->path))});
    request.query = std::move(target->query);
    request.parameters = std::move(found.parameters);
    return found.route->pass(request);
}

ProgramApi::ProgramApi(const Admin& admin) : site_(std::make_shared<Site>(admin, true)) {
    for (const ApiRoute& route : api_routes())
        add_to_router(router_, {route.method, "/" + std::string(route.path), {}}).value();
}

std::string ProgramApi::post(std::string_view path, std::string json, const std::string& actor,
                             const Resolution* resolution) const {
    auto found = router_.find("POST", "/" + std::string(path));
    if (found.route == nullptr) refuse(404, "not-found", "the admin API has no POST request with this path");
    if (actor.size() > max_name_bytes || base::trim(actor).empty())
        refuse(400, "invalid", "the actor must have from 1 to 255 bytes", "name the user or the job for the audit log");
    const auto route = std::ranges::find_if(api_routes(), [&](const ApiRoute& one) {
        return one.method == "POST" && one.path == std::string_view(found.route->pattern).substr(1);
    });
    Request request;
    request.method = "POST";
    request.content_type = "application/json";
    request.body = std::move(json);
    request.parameters = std::move(found.parameters);
    return site_->call_as_program(*route, request, actor, resolution);
}

}  // namespace nebis::dashboard
