// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/input/ip_address.hpp"
#include "nebis/error.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::gateway {

/// An IPv4 or IPv6 address with a port, or the path of a Unix socket.
struct SocketAddress {
    union {
        sockaddr any;
        sockaddr_in v4;
        sockaddr_in6 v6;
        sockaddr_un local = {};
    };

    socklen_t size() const noexcept {
        return any.sa_family == AF_INET ? sizeof v4 : any.sa_family == AF_UNIX ? sizeof local : sizeof v6;
    }
    void set_port(std::uint16_t port) noexcept {
        (any.sa_family == AF_INET ? v4.sin_port : v6.sin6_port) = htons(port);
    }
    base::IpAddress ip() const noexcept;
    /// Without the port. An IPv4 address that is mapped into IPv6 is shown as IPv4.
    std::string host() const { return ip().text(); }
    /// "127.0.0.1:8080", "[::1]:8080" or "unix:/run/app.sock".
    std::string text() const;
    bool is_loopback() const noexcept { return ip().is_loopback(); }
};

struct HostPort {
    std::string host;  ///< without brackets
    std::optional<std::uint16_t> port;
};

/// Reads "host", "host:port" or "[v6]:port".
std::optional<HostPort> split_host_port(std::string_view text);

/// Reads an IPv4 or IPv6 address without a port or brackets.
std::optional<SocketAddress> parse_ip_address(std::string_view text);

/// Empty if the path is relative or too long.
std::optional<SocketAddress> unix_address(std::string_view path);

/// Asks the system's resolver, so it may block. **Errors**: `unavailable`.
Result<std::vector<SocketAddress>> resolve_host(const std::string& host, std::uint16_t port);

/// Reads "host:port", ":port" (all interfaces) or "port" (loopback). **Errors**: `misconfigured`.
Result<SocketAddress> parse_listen_address(std::string_view text);

}  // namespace nebis::gateway
