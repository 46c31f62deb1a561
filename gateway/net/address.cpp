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
namespace {

constexpr std::size_t mapped_prefix_bytes = 12;

std::array<unsigned char, 16> as_v6(const SocketAddress& address) noexcept {
    std::array<unsigned char, 16> bytes{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
    if (address.any.sa_family == AF_INET)
        std::memcpy(bytes.data() + mapped_prefix_bytes, &address.v4.sin_addr, sizeof(in_addr));
    else
        std::memcpy(bytes.data(), &address.v6.sin6_addr, bytes.size());
    return bytes;
}

}  // namespace

std::string SocketAddress::host() const {
    std::array<char, INET6_ADDRSTRLEN> text{};
    const auto bytes = as_v6(*this);
    const bool is_v4 = any.sa_family == AF_INET || IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr);
    ::inet_ntop(is_v4 ? AF_INET : AF_INET6, bytes.data() + (is_v4 ? mapped_prefix_bytes : 0), text.data(), text.size());
    return text.data();
}

std::string SocketAddress::text() const {
    if (any.sa_family == AF_UNIX) return std::string("unix:") + local.sun_path;
    const std::string name = host();
    const auto port = ntohs(any.sa_family == AF_INET ? v4.sin_port : v6.sin6_port);
    return (name.find(':') == std::string::npos ? name : "[" + name + "]") + ":" + std::to_string(port);
}

bool SocketAddress::is_loopback() const noexcept {
    if (any.sa_family == AF_INET || IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr))
        return as_v6(*this)[mapped_prefix_bytes] == IN_LOOPBACKNET;
    return IN6_IS_ADDR_LOOPBACK(&v6.sin6_addr);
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

std::optional<Network> Network::parse(std::string_view text) {
    const auto slash = text.find('/');
    const auto address = parse_ip_address(text.substr(0, slash));
    if (!address) return std::nullopt;
    Network network;
    network.bytes_ = as_v6(*address);
    if (slash == std::string_view::npos) return network;
    const auto bits = base::parse_number<std::uint8_t>(text.substr(slash + 1));
    if (!bits) return std::nullopt;
    network.bits_ = *bits + (address->any.sa_family == AF_INET ? mapped_prefix_bytes * 8 : 0);
    return network.bits_ <= 128 ? std::optional(network) : std::nullopt;
}

bool Network::contains(const SocketAddress& address) const noexcept {
    const auto bytes = as_v6(address);
    const unsigned whole = bits_ / 8, rest = bits_ % 8;
    return std::memcmp(bytes.data(), bytes_.data(), whole) == 0 &&
           (rest == 0 || (bytes[whole] ^ bytes_[whole]) >> (8 - rest) == 0);
}

}  // namespace nebis::gateway
