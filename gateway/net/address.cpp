// SPDX-License-Identifier: Apache-2.0
#include "net/address.hpp"

#include "base/host_port.hpp"
#include "base/number.hpp"
#include "path.hpp"

#include <arpa/inet.h>
#include <netdb.h>

#include <algorithm>
#include <cstring>
#include <memory>

namespace nebis::gateway {

base::IpAddress SocketAddress::ip() const noexcept {
    base::IpAddress address;
    if (any.sa_family == AF_INET)
        std::memcpy(address.bytes.data() + address.bytes.size() - sizeof(in_addr), &v4.sin_addr, sizeof(in_addr));
    else
        std::memcpy(address.bytes.data(), &v6.sin6_addr, address.bytes.size());
    return address;
}

std::string SocketAddress::text() const {
    if (any.sa_family == AF_UNIX) return std::string("unix:") + local.sun_path;
    const std::string name = host();
    const auto port = ntohs(any.sa_family == AF_INET ? v4.sin_port : v6.sin6_port);
    return (name.find(':') == std::string::npos ? name : "[" + name + "]") + ":" + std::to_string(port);
}

std::optional<SocketAddress> parse_ip_address(std::string_view text) {
    const std::string host(text);
    SocketAddress address;
    address.any.sa_family = host.find(':') == std::string::npos ? AF_INET : AF_INET6;
    void* const bytes =
        address.any.sa_family == AF_INET ? static_cast<void*>(&address.v4.sin_addr) : &address.v6.sin6_addr;
    return ::inet_pton(address.any.sa_family, host.c_str(), bytes) == 1 ? std::optional(address) : std::nullopt;
}

std::optional<SocketAddress> unix_address(std::string_view path) {
    SocketAddress address;
    if (!path.starts_with('/') || path.size() >= sizeof address.local.sun_path) return std::nullopt;
    address.local.sun_family = AF_UNIX;
    path.copy(address.local.sun_path, path.size());
    return address;
}

std::optional<HostPort> split_host_port(std::string_view text) {
    if (!http::valid_authority(text)) return std::nullopt;
    const auto parts = base::split_host_port(text);
    if (parts.has_port && !parts.port) return std::nullopt;
    return HostPort{std::string(parts.host), parts.port};
}

Result<std::vector<SocketAddress>> resolve_host(const std::string& host, std::uint16_t port) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    hints.ai_flags = AI_NUMERICSERV;
    addrinfo* first = nullptr;
    if (const int code = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &first); code != 0)
        return Error(ErrorKind::unavailable, "cannot resolve the host name " + host, ::gai_strerror(code));
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(first, ::freeaddrinfo);
    std::vector<SocketAddress> addresses;
    for (const addrinfo* one = first; one; one = one->ai_next)
        if (one->ai_addrlen <= sizeof(sockaddr_in6))
            std::memcpy(&addresses.emplace_back().v6, one->ai_addr, one->ai_addrlen);
    // Most services on "localhost" listen on IPv4 only.
    std::stable_partition(addresses.begin(), addresses.end(),
                          [](const SocketAddress& one) { return one.any.sa_family == AF_INET; });
    return addresses;
}

Result<SocketAddress> parse_listen_address(std::string_view text) {
    const char* const hint = "write host:port, [v6]:port, or :port for all interfaces";
    const char* const host = text.starts_with(':') ? "0.0.0.0" : base::parse_number<unsigned>(text) ? "127.0.0.1:" : "";
    const auto parts = split_host_port(host + std::string(text));
    if (!parts || !parts->port) return Error(ErrorKind::misconfigured, "is not an address with a port", {}, hint);
    const auto addresses = resolve_host(parts->host, *parts->port);
    if (!addresses || addresses->empty()) return Error(ErrorKind::misconfigured, "names an unknown host", {}, hint);
    return addresses->front();
}

}  // namespace nebis::gateway
