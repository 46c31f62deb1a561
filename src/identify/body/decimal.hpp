// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstddef>
#include <string>
#include <string_view>

/// Compares and canonicalises decimal numbers as text, never through `double`. 9007199254740993 and 9007199254740992
/// are different; 1, 1.0, 1e0 and 10e-1 are equal; −0 equals 0.
namespace nebis::identify {

struct DecimalLimits {
    std::size_t max_digits = 1000;  ///< written digits, zeros included
    int max_exponent = 1000;        ///< limits the absolute value of the exponent as written
};

/// Fast path for short, plain numbers such as 2 and 129.90: returns the text without trailing zeros in the fraction.
/// Returns an empty view for any other number; use `append_decimal` for those.
constexpr std::string_view plain_decimal(std::string_view number) noexcept {
    const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
    if (number.empty() || number.size() > 21 || number[0] == '0') return {};
    std::size_t point = 0;
    while (point < number.size() && is_digit(number[point])) ++point;
    if (point == number.size()) return number;
    if (point == 0 || number[point] != '.' || point + 1 == number.size()) return {};
    std::size_t end = point;
    for (std::size_t at = point + 1; at < number.size(); ++at) {
        if (!is_digit(number[at])) return {};
        if (number[at] != '0') end = at + 1;
    }
    return number.substr(0, end);
}

/// Appends the canonical text of a JSON number: an optional '-', then digits with at most one '.' and no redundant
/// zeros. The form d.ddde±x is used if there would be more than 21 digits before the point or more than 5 leading zeros
/// after it. Equal numbers have equal texts. Returns false and appends nothing if `number` is not a JSON number or
/// exceeds a limit.
bool append_decimal(std::string& out, std::string_view number, const DecimalLimits& limits = {});

/// The order of two canonical texts.
std::strong_ordering compare_decimals(std::string_view a, std::string_view b);

}  // namespace nebis::identify
