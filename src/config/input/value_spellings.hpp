// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/key_table.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

/// Other spellings of values, and names that are probably misspelled.
namespace nebis::config {

std::string lower_case(std::string_view text);

/// Reads "90s", "1.5 h" or "1h30m". Units are in lower case, since an operator may mean a month by "1M".
std::optional<std::chrono::milliseconds> parse_duration(std::string_view text);

/// The spelling that `assign` takes: "10s" becomes "10000" for a key in milliseconds, "1 MiB" a number of bytes, "TRUE"
/// and "yes" become "true", and a choice gets the case of the table. Any other text is returned unchanged.
std::string standard_spelling(const Row& row, std::string_view text);

/// Returns a warning if a name in an exception list is probably a misspelled type of the standard library, Boost or
/// Nebis.
std::optional<Complaint> check_exception_spelling(std::string_view name);

}  // namespace nebis::config
