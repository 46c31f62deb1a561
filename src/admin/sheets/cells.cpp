// SPDX-License-Identifier: Apache-2.0
#include "admin/sheets/cells.hpp"

#include "base/ascii.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>

namespace nebis::bulk {
namespace {

constexpr std::size_t spreadsheet_digits = 15, max_number_digits = 64;

bool only_digits(std::string_view text) { return !text.empty() && std::ranges::all_of(text, base::is_digit); }

std::string_view without_blanks(std::string_view text) {
    constexpr std::array<std::string_view, 5> wide{"\u00A0", "\u202F", "\u3000", "\u200B", "\uFEFF"};
    for (std::size_t before = 0; before != text.size();) {
        before = text.size();
        text = base::trim(text);
        for (const std::string_view blank : wide) {
            if (text.starts_with(blank)) text.remove_prefix(blank.size());
            if (text.ends_with(blank)) text.remove_suffix(blank.size());
        }
    }
    return text;
}

}  // namespace

std::optional<std::string> ungrouped(std::string_view text) {
    if (only_digits(text)) return std::string(text);
    const std::size_t first = text.find_first_not_of("0123456789");
    if (first == 0 || first > 3) return std::nullopt;
    std::string digits(text.substr(0, first));
    text.remove_prefix(first);
    for (const std::string_view mark : {",", ".", " ", "'", "\u00A0", "\u202F", "\u2019"}) {
        if (!text.starts_with(mark)) continue;
        while (text.starts_with(mark) && text.size() >= mark.size() + 3) {
            digits += text.substr(mark.size(), 3);
            text.remove_prefix(mark.size() + 3);
        }
        break;
    }
    return text.empty() && only_digits(digits) ? std::optional(digits) : std::nullopt;
}

bool is_distinctive(std::string_view value) {
    const auto none = std::string_view::npos;
    if (value.find_first_not_of("0123456789") == none) return value.size() > 8;
    return value.find_first_not_of("0123456789.,-/: ") != none && value.find_first_of("0123456789") != none;
}

std::string_view bare_cell(std::string_view cell) {
    cell = without_blanks(cell);
    if (cell.size() >= 3 && cell.starts_with("=\"") && cell.ends_with('"')) return cell.substr(2, cell.size() - 3);
    if (cell.size() >= 2 && cell.starts_with('\'') && cell.ends_with('\'')) return cell.substr(1, cell.size() - 2);
    return cell.starts_with('`') || cell.starts_with('\'') ? cell.substr(1) : cell;
}

std::string folded_name(std::string_view name) {
    std::string folded;
    for (const char c : bare_cell(name)) folded += base::is_blank(c) || c == '_' ? '-' : base::lower(c);
    return folded;
}

bool is_scientific(std::string_view cell) {
    const std::size_t e = cell.find_first_of("Ee");
    if (e == std::string_view::npos || !base::is_digit(cell.front()) || cell.substr(e + 1, 1) != "+") return false;
    return cell.find_first_not_of("0123456789.,") == e && only_digits(cell.substr(e + 2));
}

bool is_long_number(std::string_view cell) { return cell.size() > spreadsheet_digits && only_digits(cell); }

double approximate_value(std::string_view cell) {
    const bool is_number = is_long_number(cell) && cell.size() <= max_number_digits;
    return is_number ? std::strtod(std::string(cell).c_str(), nullptr) : 0;
}

bool looks_rounded(std::string_view cell) {
    constexpr double max_exact_integer = 9'007'199'254'740'992;
    const double value = approximate_value(cell);
    if (value == 0 || cell.starts_with('0')) return false;
    const std::string_view digits = cell.substr(0, cell.find_last_not_of('0') + 1);
    if (digits.size() <= spreadsheet_digits) return true;
    if (value < max_exact_integer) return false;
    // Whatever precision the program used, the nearest floating-point number gives the same digits again.
    std::array<char, 2 * max_number_digits> buffer{};
    const int decimals = static_cast<int>(digits.size()) - 1;
    std::to_chars(buffer.data(), buffer.data() + buffer.size(), value, std::chars_format::scientific, decimals);
    return buffer[0] == digits[0] && std::string_view(&buffer[2], digits.size() - 1) == digits.substr(1);
}

std::string as_spreadsheet_number(std::string_view value) {
    if (!only_digits(value)) return std::string(value);
    value.remove_prefix(std::min(value.find_first_not_of('0'), value.size() - 1));
    std::string number(value.substr(0, spreadsheet_digits));
    number.resize(value.size(), '0');
    return number;
}

std::string loose_form(std::string_view value) {
    value = bare_cell(value);
    std::string_view whole = value;
    for (const std::string_view fraction : {".0", ",0", ".00", ",00"})
        if (value.ends_with(fraction)) whole.remove_suffix(fraction.size());
    const auto digits = ungrouped(whole);
    return digits ? as_spreadsheet_number(*digits) : folded_name(value);
}

}  // namespace nebis::bulk
