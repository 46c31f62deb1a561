// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/ascii.hpp"

#include <algorithm>
#include <string_view>

namespace nebis::base {

inline bool contains_ignoring_case(std::string_view text, std::string_view part) noexcept {
    return std::ranges::contains_subrange(text, part, [](char a, char b) { return lower(a) == lower(b); });
}

}  // namespace nebis::base
