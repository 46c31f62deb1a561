// SPDX-License-Identifier: Apache-2.0
// These functions of ntdll work without Winsock, which the library does not load.
#include "base/platform/ip_text.hpp"

#include <array>

extern "C" {
long __stdcall RtlIpv4StringToAddressA(const char* text, unsigned char strict, const char** end, void* address);
long __stdcall RtlIpv6StringToAddressA(const char* text, const char** end, void* address);
char* __stdcall RtlIpv4AddressToStringA(const void* address, char* text);
char* __stdcall RtlIpv6AddressToStringA(const void* address, char* text);
}

namespace nebis::platform {

bool read_ip_address(const std::string& text, std::span<unsigned char> bytes) {
    const char* end = nullptr;
    const long status = bytes.size() == 4 ? RtlIpv4StringToAddressA(text.c_str(), 1, &end, bytes.data())
                                          : RtlIpv6StringToAddressA(text.c_str(), &end, bytes.data());
    return status == 0 && end == text.c_str() + text.size();
}

std::string ip_address_text(std::span<const unsigned char> bytes) {
    std::array<char, 64> text{};
    (bytes.size() == 4 ? RtlIpv4AddressToStringA : RtlIpv6AddressToStringA)(bytes.data(), text.data());
    return text.data();
}

}  // namespace nebis::platform
