// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Amounts as banks write them.
namespace nebis::bulk {

/// What separates the decimals in a column. It decides only for numbers such as "1.234" and "1,234".
enum class DecimalMark : std::uint8_t {
    unknown,
    point,
    comma,
    assumed_point,  ///< nothing shows it, but a point is usual here; "1,234" stays ambiguous
};

/// Converts "12.50", "1.234,50 EUR", "¥12.50", "(7)" or "7 DR" to a JSON number. Empty for other text and for an
/// ambiguous number.
std::optional<std::string> json_number(std::string_view cell, DecimalMark mark);
/// Equal for equal numbers, such as "12.5" and "12,50".
std::optional<std::string> comparable_number(std::string_view cell, DecimalMark mark);
/// The mark that this one cell proves: `point`, `comma` or `unknown`.
DecimalMark decimal_mark_of(std::string_view cell);
/// True for a number with decimals, a sign or a currency. No order number looks like that.
bool is_amount(std::string_view value);

/// Moves the decimal point of a `comparable_number` to the right.
std::string times_power_of_ten(std::string_view number, int exponent);
/// Without its sign.
std::string_view magnitude(std::string_view number);

/// Adds JSON numbers without rounding.
class ExactSum {
public:
    void add(std::string_view number);
    /// Empty if nothing was added, or the sum has more than 18 digits.
    std::string text() const;

private:
    std::optional<std::int64_t> units_ = 0;  ///< of the last decimal; empty after an overflow
    int decimals_ = 0;
    bool has_terms_ = false;
};

}  // namespace nebis::bulk
