// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/address.hpp"
#include "net/loop.hpp"
#include "net/tls.hpp"

#include <atomic>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace nebis::gateway {

class Section;

/// One URL of an upstream, and what the I/O threads have learned about it.
struct Endpoint {
    std::string host;
    std::uint16_t port = 0;
    std::string authority;  ///< as in the URL
    bool tls = false;

    mutable std::mutex mutex;  ///< guards the next two
    mutable std::vector<SocketAddress> addresses;
    mutable Time resolve_at;
    mutable std::atomic<Time> skip_until{};  ///< after a failed connect
};

/// A service behind the gateway.
struct Upstream {
    std::string name;
    std::deque<Endpoint> endpoints;
    std::string host_header, server_name, ca_file;
    TlsContext tls;
    std::chrono::milliseconds connect_timeout{}, timeout{}, idle{};
    bool reuse_for_protected = true;
    mutable std::atomic<std::size_t> turn{0};
};

/// Reads `upstreams.<name>` below the gateway's section.
std::shared_ptr<const Upstream> read_upstream(const Section& gateway, const std::string& name);

}  // namespace nebis::gateway
