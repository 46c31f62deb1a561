// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dashboard/site/routes.hpp"
#include "dashboard/site/settings.hpp"
#include "nebis/admin.hpp"
#include "net/address.hpp"

#include <memory>
#include <string>

namespace nebis::http {
class Server;
}

namespace nebis::dashboard {
class Site;
}

namespace nebis::gateway::admin {

/// The gateway's admin listener, and the server of `nebis dashboard`: probes, metrics, the API and the page.
/// **Threads**: use it from one thread.
class AdminServer {
public:
    using Probes = dashboard::Probes;

    /// If `address` is not on loopback and there is no login, the API and the page answer 403.
    /// **Errors**: `unavailable` if it cannot listen.
    static Result<std::unique_ptr<AdminServer>> start(const Admin& admin, const SocketAddress& address,
                                                      dashboard::Settings settings, const Probes& probes);
    ~AdminServer();

    /// With the bound port.
    SocketAddress address() const;
    /// Without a path.
    std::string url() const;
    /// Empty if the page is not served. It has the token if one is needed and stderr is a terminal.
    std::string dashboard_url() const;
    /// Applies all settings but the base path.
    void reload(dashboard::Settings settings);

private:
    AdminServer() = default;

    SocketAddress address_;
    std::string base_path_;
    std::shared_ptr<dashboard::Site> site_;
    std::unique_ptr<http::Server> server_;
};

}  // namespace nebis::gateway::admin
