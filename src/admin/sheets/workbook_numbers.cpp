// SPDX-License-Identifier: Apache-2.0
#include "admin/sheets/workbook_numbers.hpp"

#include "base/ascii.hpp"
#include "base/number.hpp"
#include "nebis/admin.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <optional>

namespace nebis::bulk {
namespace {

std::optional<double> stored_number(std::string_view text) {
    boost::system::error_code error;
    const auto value = boost::json::parse(text, error);
    if (error || !value.is_number()) return std::nullopt;
    return value.to_number<double>();
}

/// Empty outside the years 1970 to 9999.
std::optional<std::string> date_text(double days, bool from_1904) {
    constexpr double last_day = 2'932'896, seconds_per_day = 86'400;
    const bool time_only = days >= 0 && days < 1;
    if (!time_only) days -= from_1904 ? 24'107 : 25'569;
    if (days < 0 || days > last_day) return std::nullopt;
    const std::string time = format_time(std::llround(days * seconds_per_day) * 1'000);
    const std::string date = time.substr(0, 10), clock = time.substr(11, 8);
    return time_only ? clock : clock == "00:00:00" ? date : date + " " + clock;
}

/// `value` is from 1e-30 to 1e40.
std::string decimal_text(double value) {
    std::array<char, 32> buffer{};
    const char* const end =
        std::to_chars(buffer.data(), buffer.data() + buffer.size(), value, std::chars_format::scientific, 14).ptr;
    const std::string_view text(buffer.data(), end);  // "d.dddddddddddddde+XX"
    const std::size_t exponent = base::parse_number<std::size_t>(text.substr(18)).value_or(0);
    std::string digits = text.front() + std::string(text.substr(2, 14));
    const bool small = text[17] == '-';
    if (small) digits.insert(0, exponent, '0');
    const std::size_t whole = small ? 1 : exponent + 1;
    digits.resize(std::max(whole, digits.find_last_not_of('0') + 1), '0');
    return digits.size() > whole ? digits.insert(whole, ".") : digits;
}

}  // namespace

NumberStyle NumberStyle::of(unsigned format_id, std::string_view code) {
    const auto within = [&](unsigned first, unsigned last) { return format_id >= first && format_id <= last; };
    if (code.empty()) return {.is_date = within(14, 22) || within(27, 36) || within(45, 47) || within(50, 58)};
    if (code.find_first_not_of('0') == std::string_view::npos)
        return {.min_digits = std::min<std::size_t>(code.size(), 64)};
    std::string letters;  // without literal text, colors and currencies
    for (std::size_t i = 0; i < code.size(); ++i) {
        if (code[i] == '"' || code[i] == '[')
            i = std::min(code.size(), code.find(code[i] == '"' ? '"' : ']', i + 1));
        else if (code[i] == '\\' || code[i] == '_' || code[i] == '*')
            ++i;
        else
            letters += base::lower(code[i]);
    }
    return {.is_date = letters.find_first_of("ydhs") != std::string::npos && letters.find('#') == std::string::npos &&
                       letters.find("standard") == std::string::npos};
}

std::string number_text(std::string_view stored, const NumberStyle& style, bool dates_from_1904) {
    const auto value = stored_number(stored);
    if (!value) return std::string(stored);
    if (style.is_date)
        if (auto date = date_text(*value, dates_from_1904)) return *date;
    // A library may write more digits than a spreadsheet would keep.
    const double size = std::abs(*value);
    const bool as_stored = std::ranges::all_of(stored, base::is_digit) || size < 1e-30 || size > 1e40;
    std::string text = as_stored ? std::string(stored) : (*value < 0 ? "-" : "") + decimal_text(size);
    if (text.size() < style.min_digits && std::ranges::all_of(text, base::is_digit))
        text.insert(0, style.min_digits - text.size(), '0');
    return text;
}

}  // namespace nebis::bulk
