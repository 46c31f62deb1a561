// SPDX-License-Identifier: Apache-2.0
#include "base/input/ip_address.hpp"

#include "base/number.hpp"
#include "base/platform/ip_text.hpp"

#include <cstdint>
#include <cstring>
#include <span>

namespace nebis::base {
namespace {

constexpr std::size_t mapped_prefix_bytes = 12;

bool is_mapped_v4(const IpAddress& address) noexcept {
    return std::memcmp(address.bytes.data(), IpAddress().bytes.data(), mapped_prefix_bytes) == 0;
}

bool is_written_as_v4(std::string_view text) noexcept { return text.find(':') == std::string_view::npos; }

}  // namespace

std::optional<IpAddress> IpAddress::parse(std::string_view text) {
    IpAddress address;
    const auto bytes = std::span(address.bytes).subspan(is_written_as_v4(text) ? mapped_prefix_bytes : 0);
    return platform::read_ip_address(std::string(text), bytes) ? std::optional(address) : std::nullopt;
}

std::string IpAddress::text() const {
    return platform::ip_address_text(std::span(bytes).subspan(is_mapped_v4(*this) ? mapped_prefix_bytes : 0));
}

bool IpAddress::is_loopback() const noexcept {
    constexpr decltype(bytes) v6_loopback{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};
    return is_mapped_v4(*this) ? bytes[mapped_prefix_bytes] == 127 : bytes == v6_loopback;
}

std::optional<Network> Network::parse(std::string_view text) {
    const auto slash = text.find('/');
    const auto address = IpAddress::parse(text.substr(0, slash));
    if (!address) return std::nullopt;
    Network network;
    network.first_ = *address;
    if (slash == std::string_view::npos) return network;
    const auto bits = parse_number<std::uint8_t>(text.substr(slash + 1));
    if (!bits) return std::nullopt;
    network.bits_ = *bits + (is_written_as_v4(text) ? mapped_prefix_bytes * 8 : 0);
    return network.bits_ <= 128 ? std::optional(network) : std::nullopt;
}

bool Network::contains(const IpAddress& address) const noexcept {
    const unsigned whole = bits_ / 8, rest = bits_ % 8;
    return std::memcmp(address.bytes.data(), first_.bytes.data(), whole) == 0 &&
           (rest == 0 || (address.bytes[whole] ^ first_.bytes[whole]) >> (8 - rest) == 0);
}

}  // namespace nebis::base
