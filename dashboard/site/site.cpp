// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/site.hpp"

#include "base/digest.hpp"
#include "dashboard/assets.hpp"
#include "headers.hpp"
#include "telemetry/telemetry.hpp"

namespace nebis::dashboard {
namespace {

constexpr const char* closed_message =
    "the dashboard is off, because the admin address is not on loopback and has no login";
constexpr const char* closed_hint = "set dashboard.password-file or dashboard.user-header, or run `nebis dashboard`";

void add_security_headers(http::Reply& reply) {
    auto& headers = reply.headers;
    if (http::find_header(headers, "Cache-Control") == nullptr) headers.push_back({"Cache-Control", "no-store"});
    headers.insert(headers.end(), {{"Content-Security-Policy",
                                    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; "
                                    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"},
                                   {"X-Content-Type-Options", "nosniff"},
                                   {"X-Frame-Options", "DENY"},
                                   // With no-referrer, a browser may send "Origin: null" for the page's own requests.
                                   {"Referrer-Policy", "same-origin"},
                                   {"Cross-Origin-Resource-Policy", "same-origin"},
                                   {"Cross-Origin-Opener-Policy", "same-origin"}});
}

http::Reply asset_reply(const Request& request, const Asset& asset, const std::string& tag) {
    http::Reply reply{304, {}, {{"ETag", tag}, {"Cache-Control", "private, no-cache"}}};
    const Header* known = http::find_header(request.headers, "If-None-Match");
    if (known != nullptr && known->value.find(tag) != std::string::npos) return reply;
    reply.status = 200;
    reply.body = asset.bytes;
    reply.headers.push_back({"Content-Type", std::string(asset.content_type)});
    return reply;
}

http::Reply busy_reply() {
    const Problem busy{
        503, "unavailable", "too many requests are waiting", "if this lasts, check the store", {{"Retry-After", "1"}}};
    return busy.reply();
}

/// A person who opens an address gets sentences, and a program JSON.
http::Reply refusal_reply(const Request& request, const Problem& problem) {
    const Header* accepted = http::find_header(request.headers, "Accept");
    if (accepted == nullptr || !accepted->value.starts_with("text/html")) return problem.reply();
    http::Reply reply{problem.status, "Nebis cannot show this page: " + problem.detail + ".\n", problem.headers};
    if (!problem.hint.empty()) reply.body += "\nWhat to do: " + problem.hint + ".\n";
    reply.headers.push_back({"Content-Type", "text/plain; charset=utf-8"});
    return reply;
}

bool ends_with_slash(const Request& request) {
    const std::string_view target = http::find_header(request.headers, ":path")->value;
    return target.substr(0, target.find('?')).ends_with('/');
}

}  // namespace

void Site::configure(Settings settings) {
    if (settings.enabled && settings.login == Login::none && !on_loopback_)
        telemetry::log_of(admin_.engine()).log.write({.message = closed_message, .hint = closed_hint});
    const std::lock_guard lock(mutex_);
    if (settings.enabled && settings.login == Login::none && on_loopback_ && !token_)
        token_ = std::make_unique<const AccessToken>(settings.token_file, telemetry::log_of(admin_.engine()).log);
    settings_ = std::make_shared<const Settings>(std::move(settings));
}

std::shared_ptr<const Settings> Site::settings() const {
    const std::lock_guard lock(mutex_);
    return settings_;
}

bool Site::is_open() const {
    const auto now = settings();
    return now->enabled && (on_loopback_ || now->login != Login::none);
}

std::string Site::link(const std::string& url) const {
    return is_open() && settings()->login == Login::none ? token_->link(url) : url;
}

std::vector<Route> Site::routes(const std::string& base_path) {
    std::vector<Route> all;
    const auto add = [&](std::string_view method, const std::string& path, Page page) {
        all.push_back({method, path, [self = shared_from_this(), page = std::move(page)](const Request& request) {
                           return self->serve(request, page);
                       }});
    };
    for (const ApiRoute& route : api_routes())
        add(route.method, base_path + "/api/v1/" + std::string(route.path),
            [this, &route](const Request& request, const Settings& settings, const Visitor& visitor) {
                // The page and the API's description hold no data, and a browser loads them without the token.
                if (settings.login == Login::none && route.path != "openapi.json") token_->check(request);
                if (route.for_operators && !visitor.may_act)
                    refuse(403, "forbidden", "a viewer cannot change records", "add the user to dashboard.operators");
                const Input input(request, route.parameters);
                return json_reply(route.serve({admin_, jobs_, uploads_, settings, visitor, input,
                                               client_address(settings, request), request.parameter("id")}));
            });
    for (const Asset& asset : assets()) {
        const std::string tag = '"' + base::to_hex(base::sha256(asset.bytes)).substr(0, 32) + '"';
        const Page file = [asset, tag](const Request& request, const Settings&, const Visitor&) {
            return asset_reply(request, asset, tag);
        };
        add("GET", base_path + "/" + std::string(asset.path), file);
        if (asset.path != "index.html") continue;
        if (base_path.empty()) {
            add("GET", "/", file);
            continue;
        }
        // The page's relative addresses need the final slash. The redirects are relative too, for any proxy's prefix.
        add("GET", base_path,
            [file, base_path](const Request& request, const Settings& settings, const Visitor& visitor) {
                if (ends_with_slash(request)) return file(request, settings, visitor);
                return http::Reply{302, {}, {{"Location", "." + base_path.substr(base_path.rfind('/')) + "/"}}};
            });
        add("GET", "/", [base_path](const Request&, const Settings&, const Visitor&) {
            return http::Reply{302, {}, {{"Location", "." + base_path + "/"}}};
        });
    }
    return all;
}

std::string Site::call_as_program(const ApiRoute& route, const Request& request, const std::string& actor,
                                  const Resolution* resolution) {
    const Input input(request, route.parameters);
    const Visitor program{Login::none, actor, true, true};
    return route.serve({admin_, jobs_, uploads_, Settings(), program, input, {}, request.parameter("id"), resolution});
}

http::Reply Site::serve(const Request& request, const Page& page) {
    struct Slot {
        std::atomic<std::size_t>& taken;
        ~Slot() { --taken; }
    };
    const bool admitted = ++requests_ <= max_requests;
    const Slot slot{requests_};
    http::Reply reply = admitted ? serve_admitted(request, page) : busy_reply();
    add_security_headers(reply);
    return reply;
}

http::Reply Site::serve_admitted(const Request& request, const Page& page) {
    const auto now = settings();
    try {
        if (!now->enabled) refuse(404, "disabled", "the dashboard is off", "remove dashboard.enabled: false");
        if (!on_loopback_ && now->login == Login::none) refuse(403, "forbidden", closed_message, closed_hint);
        check_origin(*now, request);
        return page(request, *now, log_in(*now, passwords_, request));
    } catch (const Refusal& refusal) {
        // The name is left out, because people type passwords into that field.
        if (refusal.problem.code == "login-failed")
            warn(login_log_, "a dashboard login failed", "from " + client_address(*now, request));
        return refusal_reply(request, refusal.problem);
    } catch (const IdempotentException& failure) {
        const Problem problem = Problem::from(failure.error());
        if (problem.status >= 500) warn(failure_log_, "a dashboard request failed", failure.error().text());
        return problem.reply();
    }
}

void Site::warn(telemetry::LogLimit& limit, std::string_view message, std::string_view detail) const {
    telemetry::Event event{.level = telemetry::Level::warn, .message = message, .detail = detail};
    if (limit.admit(event)) telemetry::log_of(admin_.engine()).log.write(event);
}

}  // namespace nebis::dashboard
