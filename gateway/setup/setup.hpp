// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dashboard/site/settings.hpp"
#include "nebis/configuration.hpp"
#include "net/address.hpp"
#include "setup/private_paths.hpp"
#include "setup/router.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace nebis::gateway {

/// Everything that a configuration says to the gateway. A request keeps the one with which it started, so a reload
/// never changes it half-way.
struct Setup {
    Setup() = default;
    Setup(const Setup&) = delete;
    Setup& operator=(const Setup&) = delete;

    bool trusts(const SocketAddress& peer) const noexcept;

    SocketAddress listen;
    std::optional<SocketAddress> admin;
    dashboard::Settings dashboard;  ///< read only if there is an admin listener
    std::size_t threads = 1;
    TlsContext tls;  ///< null: plain HTTP
    std::string access_log;
    bool requires_store = true, requires_upstream = false, watches_files = false;
    std::optional<Engine> engine;  ///< in which the routes are registered

    std::size_t max_connections = 0, max_upload_bytes = 0, max_buffered_bytes = 0;
    http::HeadLimits head_limits;
    std::chrono::milliseconds header_timeout{}, client_timeout{}, idle_timeout{}, stream_timeout{};
    std::chrono::milliseconds drain_notice{}, drain_timeout{}, token_lifetime{};

    std::vector<base::Network> trusted_proxies;
    std::vector<std::string> upgrades;
    std::string key_header, fencing_header, caller_header, tenant_header;
    std::vector<std::string> reserved_headers;  ///< only the gateway may send these to the service
    std::vector<std::string> trusted_headers;   ///< only a trusted proxy may send these, and only in this spelling

    std::vector<Route> routes;
    Router router;
    PrivatePaths private_paths;
    std::vector<std::string> warnings;  ///< about the routes
    /// Whether the log has said that a request with a key matched no route.
    mutable std::atomic_flag reported_unrouted_key;
    std::vector<std::shared_ptr<const Upstream>> upstreams;
    std::shared_ptr<const Upstream> default_upstream;  ///< may be null
    bool demo = false;  ///< the default upstream is the demo shop, whose port changes with each start
    http::Presentation presentation;
    std::optional<http::Cors> cors;  ///< for problems outside a protected route
};

/// Reads and checks the gateway's keys and the files that they name.
Result<std::shared_ptr<Setup>> load_setup(const Configuration& configuration);
/// Registers the routes' operations, replacing those of the setup `replaced`, which is null at start-up.
/// `without_store` succeeds only if no route has changed; see `detail::keep_routes`.
Result<void> register_routes(Setup& setup, const Setup* replaced, const Configuration& configuration,
                             const Engine& engine, bool without_store = false);

}  // namespace nebis::gateway
