// SPDX-License-Identifier: Apache-2.0
#include "admin/server.hpp"

#include "admin/site.hpp"
#include "nebis/health.hpp"

namespace nebis::gateway::admin {
namespace {

/// Threads that the API cannot take, so that an unavailable store does not delay a probe.
constexpr std::size_t probe_threads = 4;

void add_probes(http::Server& server, const Engine& engine, const AdminServer::Probes& probes) {
    server.alive();
    server.get("/healthz", [engine, probes](const Request&) {
        const Health health = probes.health ? probes.health() : health_of(engine);
        const bool stopping = probes.stopping();
        std::string body = stopping ? "stopping\n" : health.ready ? "ok\n" : "unavailable\n";
        for (const std::string& name : health.away) body += name + ": unavailable\n";
        http::Reply reply{stopping || !health.ready ? 503 : 200,
                          std::move(body),
                          {{"Content-Type", "text/plain"}, {"Cache-Control", "no-store"}}};
        // Not in the body, which a probe may compare with "ok".
        if (!health.defaults_warning.empty()) reply.headers.push_back({"Nebis-Warning", health.defaults_warning});
        return reply;
    });
    if (probes.upstreams)
        server.get("/upstreams", [upstreams = probes.upstreams](const Request&) {
            return http::Reply{200, upstreams(), {{"Content-Type", "text/plain"}, {"Cache-Control", "no-store"}}};
        });
    if (!probes.metrics) return;
    server.get("/metrics", [metrics = probes.metrics](const Request&) {
        return http::Reply{200, metrics(), {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8"}}};
    });
}

}  // namespace

AdminServer::~AdminServer() = default;

Result<std::unique_ptr<AdminServer>> AdminServer::start(const Admin& admin, const SocketAddress& address,
                                                        Settings settings, const Probes& probes) {
    std::unique_ptr<AdminServer> self(new AdminServer);
    self->address_ = address;
    self->base_path_ = settings.base_path;
    self->site_ = std::make_shared<Site>(admin, address.is_loopback());
    self->site_->configure(std::move(settings));
    self->server_ = std::make_unique<http::Server>(
        admin.engine(), http::ServerOptions{.listen = address.text(),
                                            .threads = 1,
                                            .handler_threads = Site::max_requests + probe_threads,
                                            .drain = std::chrono::seconds(1),
                                            .documentation_path = "",
                                            .pseudo_headers = true});
    try {
        add_probes(*self->server_, admin.engine(), probes);
        self->site_->add_routes(*self->server_, self->base_path_);
    } catch (const IdempotentException& taken) {
        return Error(taken.error()).with_hint("choose another dashboard.base-path");
    }
    if (auto started = self->server_->start(); !started) return std::move(started).error();
    return self;
}

SocketAddress AdminServer::address() const {
    SocketAddress bound = address_;
    bound.set_port(server_->port());
    return bound;
}

std::string AdminServer::url() const { return "http://" + address().text(); }

std::string AdminServer::dashboard_url() const { return site_->is_open() ? url() + base_path_ + "/" : ""; }

void AdminServer::reload(Settings settings) { site_->configure(std::move(settings)); }

}  // namespace nebis::gateway::admin
