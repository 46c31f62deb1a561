// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace nebis::base {

struct IpAddress {
    /// Reads an IPv4 or IPv6 address without a port or brackets.
    static std::optional<IpAddress> parse(std::string_view text);

    /// An IPv4 address that is mapped into IPv6 is shown as IPv4.
    std::string text() const;
    bool is_loopback() const noexcept;

    std::array<unsigned char, 16> bytes{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};  ///< IPv4 is mapped into IPv6
};

/// An address, or a network such as 10.0.0.0/8.
class Network {
public:
    static std::optional<Network> parse(std::string_view text);
    bool contains(const IpAddress& address) const noexcept;

private:
    IpAddress first_;
    unsigned bits_ = 128;
};

}  // namespace nebis::base
