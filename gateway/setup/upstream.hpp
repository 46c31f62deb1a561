// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/address.hpp"
#include "net/loop.hpp"
#include "net/tls.hpp"
#include "setup/section.hpp"

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace nebis::gateway {

class Balancer;
/// One URL of an upstream.
struct Endpoint {
    std::string host;
    std::uint16_t port = 0;                ///< 0 for a Unix socket
    std::string authority;                 ///< as in the URL
    std::string path_prefix;               ///< without a final slash
    std::optional<SocketAddress> address;  ///< empty if `host` must be looked up
    bool tls = false;
};

/// A service behind the gateway.
struct Upstream {
    std::string name;
    std::vector<Endpoint> endpoints;
    std::string host_header, server_name, ca_file, health_path;
    TlsContext tls;
    std::chrono::milliseconds connect_timeout{}, timeout{}, idle{}, late_response{}, health_interval{};
    std::size_t max_requests = 0;  ///< for each instance; 0: no limit
    bool reuse_for_protected = true;
    bool has_path_prefix = false;
    /// Set before the first request. A reload passes it on to the upstream of the same name.
    mutable std::shared_ptr<Balancer> balancer;
};

/// Reads `upstreams.<name>` below the gateway's section.
std::shared_ptr<const Upstream> read_upstream(const Section& gateway, const std::string& name);

}  // namespace nebis::gateway
