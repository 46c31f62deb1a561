// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/number.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace nebis::base {

struct HostPort {
    std::string_view host;              ///< without brackets; may be empty
    bool bracketed = false;             ///< if false, a colon in `host` is an IPv6 address without its brackets
    bool has_port = false;              ///< a colon follows the host
    std::optional<std::uint16_t> port;  ///< empty if it is missing or not a number from 0 to 65535

    /// The port to connect to: `fallback` if none is written, and 0 if it is invalid.
    std::uint16_t port_or(std::uint16_t fallback) const noexcept { return has_port ? port.value_or(0) : fallback; }
};

/// Splits "host", "host:port", "[v6]" or "[v6]:port". The caller decides which hosts it accepts.
inline HostPort split_host_port(std::string_view text) noexcept {
    const auto colon = text.ends_with(']') ? std::string_view::npos : text.rfind(':');
    HostPort parts;
    parts.host = text.substr(0, colon);
    parts.bracketed = parts.host.starts_with('[') && parts.host.ends_with(']');
    if (parts.bracketed) parts.host = parts.host.substr(1, parts.host.size() - 2);
    parts.has_port = colon != std::string_view::npos;
    if (parts.has_port) parts.port = parse_number<std::uint16_t>(text.substr(colon + 1));
    return parts;
}

}  // namespace nebis::base
