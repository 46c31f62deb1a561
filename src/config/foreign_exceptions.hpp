// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/diagnostics.hpp"
#include "config/settings.hpp"

#include <string>
#include <string_view>
#include <vector>

/// Exception names of other languages. The settings hold them in C++ spelling, so that the same checks apply.
namespace nebis::config {

/// Turns "shop.Order$Closed" into "shop::Order::Closed".
std::string cpp_spelling(std::string_view type);

/// If `key` is an exception list, respells its names. A retryable type that does not show whether the effect happened
/// is removed with a warning; it then leaves the record UNKNOWN, which `on-unknown: retry` runs again.
void adopt_foreign_exceptions(std::string_view key, Value& value, const Location& at,
                              std::vector<Diagnostic>& warnings);

}  // namespace nebis::config
