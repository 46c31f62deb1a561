// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace nebis::gateway {

/// Prints "nebis gateway: ", the text and the value as one line to stderr. It drops the line if nobody reads stderr for
/// a second, because a gateway that blocks there could not be stopped.
void print_notice(std::string_view text, std::string_view value) noexcept;

}  // namespace nebis::gateway
