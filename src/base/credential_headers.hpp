// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/ascii.hpp"
#include "nebis/request.hpp"

#include <strings.h>

#include <algorithm>
#include <array>
#include <string_view>

namespace nebis::base {

/// Whether a header commonly carries the credentials of the caller.
inline bool holds_credentials(const Header& header) noexcept {
    static constexpr std::array<std::string_view, 10> names{
        "Authorization", "Cookie",         "X-Api-Key",       "Api-Key",       "ApiKey",
        "X-Auth-Token",  "X-Access-Token", "X-Session-Token", "Private-Token", "X-Goog-Api-Key"};
    return !header.value.empty() && std::ranges::any_of(names, [&](std::string_view name) {
        return name.size() == header.name.size() && strncasecmp(name.data(), header.name.data(), name.size()) == 0;
    });
}

/// The headers that HTTP defines as a credential or an authentication challenge. Such a header is valid for one caller
/// at one time, so it is never stored or replayed, whichever entry point produced it.
inline constexpr auto credential_headers = std::to_array<std::string_view>(
    {"Set-Cookie", "Set-Cookie2", "Cookie", "Cookie2", "Authorization", "Proxy-Authorization", "WWW-Authenticate",
     "Proxy-Authenticate", "Authentication-Info", "Proxy-Authentication-Info"});

inline bool is_credential_header(std::string_view name) noexcept {
    return std::ranges::any_of(credential_headers,
                               [name](std::string_view known) { return equal_ignoring_case(known, name); });
}

}  // namespace nebis::base
