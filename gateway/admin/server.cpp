// SPDX-License-Identifier: Apache-2.0
#include "admin/server.hpp"

#include "dashboard/site/site.hpp"

namespace nebis::gateway::admin {
namespace {

/// Threads that the API cannot take, so that an unavailable store does not delay a probe.
constexpr std::size_t probe_threads = 4;

void add_routes(http::Server& server, const std::vector<dashboard::Route>& routes) {
    for (const dashboard::Route& route : routes) server.pass(route.method, route.pattern, route.serve);
}

}  // namespace

AdminServer::~AdminServer() = default;

Result<std::unique_ptr<AdminServer>> AdminServer::start(const Admin& admin, const SocketAddress& address,
                                                        dashboard::Settings settings, const Probes& probes) {
    std::unique_ptr<AdminServer> self(new AdminServer);
    self->address_ = address;
    self->base_path_ = settings.base_path;
    self->site_ = std::make_shared<dashboard::Site>(admin, address.is_loopback());
    self->site_->configure(std::move(settings));
    self->server_ = std::make_unique<http::Server>(
        admin.engine(), http::ServerOptions{.listen = address.text(),
                                            .threads = 1,
                                            .handler_threads = dashboard::Site::max_requests + probe_threads,
                                            .drain = std::chrono::seconds(1),
                                            .documentation_path = "",
                                            .pseudo_headers = true});
    try {
        self->server_->alive();
        add_routes(*self->server_, dashboard::probe_routes(admin.engine(), probes));
        add_routes(*self->server_, self->site_->routes(self->base_path_));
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

std::string AdminServer::dashboard_url() const { return site_->is_open() ? site_->link(url() + base_path_ + "/") : ""; }

void AdminServer::reload(dashboard::Settings settings) { site_->configure(std::move(settings)); }

}  // namespace nebis::gateway::admin
