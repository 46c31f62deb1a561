// SPDX-License-Identifier: Apache-2.0
#include "base/platform/ip_text.hpp"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <array>

namespace nebis::platform {

bool read_ip_address(const std::string& text, std::span<unsigned char> bytes) {
    return ::inet_pton(bytes.size() == 4 ? AF_INET : AF_INET6, text.c_str(), bytes.data()) == 1;
}

std::string ip_address_text(std::span<const unsigned char> bytes) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    ::inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
    return text.data();
}

}  // namespace nebis::platform
