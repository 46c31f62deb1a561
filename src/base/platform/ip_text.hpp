// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>

/// The text of IP addresses. Their bytes are in network order: 4 for IPv4, and 16 for IPv6.
namespace nebis::platform {

/// Returns false unless `text` is an address of that size, without a port or brackets.
bool read_ip_address(const std::string& text, std::span<unsigned char> bytes);
std::string ip_address_text(std::span<const unsigned char> bytes);

}  // namespace nebis::platform
