// SPDX-License-Identifier: Apache-2.0
#pragma once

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

}  // namespace nebis::base
