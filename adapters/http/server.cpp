// SPDX-License-Identifier: Apache-2.0
#include "base/number.hpp"
#include "dispatcher.hpp"
#include "nebis/health.hpp"
#include "nebis/http.hpp"
#include "net/listener.hpp"

#include <utility>

namespace nebis::http {

namespace {

template <class T>
T setting(const Engine& engine, std::string_view path, T otherwise) {
    return base::parse_number<T>(engine.setting(path)).value_or(otherwise);
}

std::chrono::milliseconds millis(const Engine& engine, std::string_view path, std::chrono::milliseconds otherwise) {
    return std::chrono::milliseconds(setting<long long>(engine, path, otherwise.count()));
}

/// Options that are set in code take precedence over the configuration.
WireOptions wire_options(const Engine& engine, const ServerOptions& options) {
    WireOptions wire;
    wire.listen = options.listen;
    if (wire.listen.empty()) wire.listen = engine.setting("http.listen");
    if (wire.listen.empty()) wire.listen = WireOptions().listen;
    wire.threads = options.threads ? *options.threads : setting(engine, "http.threads", wire.threads);
    wire.max_connections = options.max_connections ? *options.max_connections
                                                   : setting(engine, "http.max-connections", wire.max_connections);
    wire.head.max_bytes = options.max_header_bytes ? *options.max_header_bytes
                                                   : setting(engine, "http.max-header-bytes", wire.head.max_bytes);
    wire.head.max_lines = options.max_headers;
    wire.head.max_target = options.max_target_bytes;
    wire.read_timeout =
        options.read_timeout ? *options.read_timeout : millis(engine, "http.read-timeout-millis", wire.read_timeout);
    wire.idle_timeout =
        options.idle_timeout ? *options.idle_timeout : millis(engine, "http.idle-timeout-millis", wire.idle_timeout);
    wire.write_timeout = options.write_timeout;
    wire.pseudo_headers = options.pseudo_headers;
    return wire;
}

}  // namespace

class Server::Impl {
public:
    Impl(Engine engine, ServerOptions options)
        : wire_options(http::wire_options(engine, options)),
          service(std::make_shared<Dispatcher>(
              engine, options, std::make_shared<const Presentation>(presentation_from(engine, options)))),
          wire(service, wire_options),
          drain(options.drain.count() >= 0 ? options.drain
                                           : millis(engine, "limits.drain-timeout-millis", std::chrono::seconds(10))) {}

    void add(RouteEntry route) {
        if (auto added = service->router().add(std::move(route)); !added)
            throw IdempotentException(std::move(added).error());
    }

    /// Adds a GET route that runs on the I/O thread, so it responds even if all handler threads are busy.
    void say_at_once(std::string_view pattern, std::function<std::pair<int, std::string>()> say) {
        RouteEntry route;
        route.method = "GET";
        route.pattern = std::string(pattern);
        route.at_once = true;
        route.pass = [say = std::move(say)](const Request&) {
            auto [status, body] = say();
            return Reply{status, std::move(body), {{"Content-Type", "text/plain"}, {"Cache-Control", "no-store"}}};
        };
        add(std::move(route));
    }

    WireOptions wire_options;
    std::shared_ptr<Dispatcher> service;
    Listener wire;
    std::chrono::milliseconds drain;
    bool started = false;
};

Server::Server(Engine engine, ServerOptions options)
    : impl_(std::make_unique<Impl>(std::move(engine), std::move(options))) {}

Server::~Server() { stop(); }

Operation Server::protect(std::string_view method, std::string_view route, Policy policy, Handler handler) {
    if (policy.operation.empty()) policy.operation = std::string(method) + ' ' + std::string(route);
    auto operation = impl_->service->engine().operation(policy, handler).value();
    RouteEntry added;
    added.method = std::string(method);
    added.pattern = std::string(route);
    added.operation = operation;
    // The connection adds the CORS headers, also to its own errors.
    added.protection.emplace(Route::Parts{.engine = impl_->service->engine(),
                                          .operation = operation,
                                          .presentation = impl_->service->presentation(),
                                          .handles_cors = false,
                                          .checks_keyless_repeats = !policy.on_finished});
    added.handler = std::make_shared<const Handler>(std::move(handler));
    added.body_limit = operation.max_request_bytes();
    impl_->add(std::move(added));
    return operation;
}

void Server::pass(std::string_view method, std::string_view route, std::function<Reply(const Request&)> handler) {
    RouteEntry added;
    added.method = std::string(method);
    added.pattern = std::string(route);
    added.pass = std::move(handler);
    added.body_limit = impl_->service->options().max_body_bytes;
    impl_->add(std::move(added));
}

AbandonedWatch Server::on_abandoned(std::string_view operation, AbandonedCallback callback) {
    Dispatcher& service = *impl_->service;
    auto routes = service.router().routes();
    std::erase_if(routes, [&](const auto& route) { return !route->operation || route->operation.name() != operation; });
    if (routes.size() != 1)
        throw IdempotentException(Error(ErrorKind::misconfigured,
                                        "operation '" + std::string(operation) + "' must have exactly one route", {},
                                        "add the route before its callback for abandoned requests"));
    auto presentation = std::make_shared<const Presentation>(presentation_from(service.engine(), service.options()));
    const std::shared_ptr<const Handler> own = routes.front()->handler;
    return nebis::detail::on_abandoned_with(
        service.engine(), routes.front()->operation, own->runner(),
        [presentation, own](const Request&) { return Exchange(presentation).wrap(own); }, std::move(callback));
}

void Server::metrics(std::string_view route) {
    pass("GET", route, [engine = impl_->service->engine()](const Request&) {
        return Reply{200, engine.metrics(), {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8"}}};
    });
}

void Server::health(std::string_view route) {
    impl_->say_at_once(route, [service = impl_->service.get()] {
        const Health health = health_of(service->engine());
        const bool stopping = service->stopping() || health.draining;
        std::string body = stopping ? "stopping\n" : health.ready ? "ok\n" : "unavailable\n";
        for (const std::string& name : health.away) body += name + ": away\n";
        return std::pair(stopping || !health.ready ? 503 : 200, std::move(body));
    });
}

void Server::alive(std::string_view route) {
    impl_->say_at_once(route, [] { return std::pair(200, std::string("ok\n")); });
}

Result<void> Server::start() {
    auto& impl = *impl_;
    if (impl.started) return Error(ErrorKind::misconfigured, "the server has already been started");
    const auto& page = impl.service->options().documentation_path;
    if (!page.empty() && impl.service->router().find("GET", page).route == nullptr) {
        RouteEntry route;
        route.method = "GET";
        route.pattern = page;
        route.at_once = true;
        route.pass = [text = impl.service->documentation()](const Request&) { return text; };
        if (auto added = impl.service->router().add(std::move(route)); !added) return added;
    }
    // The pool starts its threads on demand. If memory is short by then, it must already have one.
    impl.service->pool().post([] {});
    if (auto listening = impl.wire.start(); !listening) return listening;
    impl.started = true;
    return {};
}

std::uint16_t Server::port() const noexcept { return impl_->wire.port(); }

void Server::run() {
    if (!impl_->started) start().value();
    auto& service = *impl_->service;
    impl_->wire.wait([&service] { service.stopping(true); }, service.options().notice);
    stop();
}

void Server::stop() {
    const auto began = std::chrono::steady_clock::now();
    const auto drain = impl_->drain;
    impl_->service->stopping(true);
    impl_->wire.stop(drain);
    const auto spent = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began);
    (void)impl_->service->pool().idle_within(std::max(drain - spent, std::chrono::milliseconds(0)));
}

}  // namespace nebis::http
