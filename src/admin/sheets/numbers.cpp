// SPDX-License-Identifier: Apache-2.0
#include "admin/sheets/numbers.hpp"

#include "admin/sheets/cells.hpp"
#include "base/ascii.hpp"
#include "base/input/utf8.hpp"
#include "base/number.hpp"

#include <algorithm>

namespace nebis::bulk {
namespace {

/// Only known codes, because "INV 123" is no amount.
constexpr std::string_view currencies =
    "US$ HK$ NT$ R$ A$ C$ S$ $ € £ ¥ ￥ ₹ ₩ ₽ ₺ ₫ ₱ ฿ ₪ ₴ ₦ 元 円 zł Kč kr Ft "
    "RMB AED ARS AUD BRL CAD CHF CLP CNY COP "
    "CZK DKK EGP EUR GBP HKD HUF IDR ILS INR JPY KRW KWD MXN MYR NGN NOK NZD PHP PLN RON RUB SAR SEK SGD THB TRY TWD "
    "UAH USD VND ZAR";

/// Converts the full-width forms U+FF01 to U+FF5E, which East Asian keyboards type, to ASCII.
std::string in_half_width(std::string_view text) {
    std::string narrow;
    while (!text.empty()) {
        const char32_t code = base::utf8_sequence(text) == 3 ? base::code_point(text) : 0;
        const bool is_wide = code >= 0xFF01 && code <= 0xFF5E;
        narrow += is_wide ? static_cast<char>(code - 0xFEE0) : text.front();
        text.remove_prefix(is_wide ? 3 : 1);
    }
    return narrow;
}

/// Removes `word` from either end, with the blanks beside it.
bool strip_end(std::string_view& text, std::string_view word) {
    if (text.starts_with(word))
        text.remove_prefix(word.size());
    else if (text.ends_with(word))
        text.remove_suffix(word.size());
    else
        return false;
    text = bare_cell(text);
    return true;
}

void strip_currency(std::string_view& text) {
    if (text.empty() || (base::is_digit(text.front()) && base::is_digit(text.back()))) return;
    for (std::string_view rest = currencies; !rest.empty();)
        if (strip_end(text, base::next_piece(rest, ' '))) return;
}

/// Leaves the digits and their marks. Returns true for a negative number.
bool strip_sign_and_currency(std::string_view& text) {
    const auto strip_minus = [&] { return strip_end(text, "-") || strip_end(text, "\u2212"); };
    const auto strip_word = [&](std::string_view word) {
        if (text.size() <= word.size() || !base::equal_ignoring_case(text.substr(text.size() - word.size()), word))
            return false;
        if (base::is_alpha(text[text.size() - word.size() - 1])) return false;  // as in "IDR"
        text = bare_cell(text.substr(0, text.size() - word.size()));
        return true;
    };
    if (const bool debit = strip_word("DR"); debit || strip_word("CR")) {
        strip_currency(text);
        return debit;
    }
    bool negative = text.starts_with('(') && text.ends_with(')');
    if (negative) text = text.substr(1, text.size() - 2);
    negative = negative || strip_minus();
    if (!negative) strip_end(text, "+");
    strip_currency(text);
    return negative || strip_minus();
}

}  // namespace

std::optional<std::string> json_number(std::string_view cell, DecimalMark mark) {
    const std::string narrow = in_half_width(cell);
    cell = narrow;
    const bool negative = strip_sign_and_currency(cell);
    std::string fraction;
    if (const std::size_t at = cell.find_last_of(".,"); at != std::string_view::npos && cell.find(cell[at]) == at) {
        const std::string_view decimals = cell.substr(at + 1);
        if (decimals.empty() || !std::ranges::all_of(decimals, base::is_digit)) return std::nullopt;
        const bool may_group = decimals.size() == 3 && at <= 3 && !cell.starts_with('0');
        if (may_group && (mark == DecimalMark::unknown || (mark == DecimalMark::assumed_point && cell[at] == ',')))
            return std::nullopt;
        if (!may_group || (cell[at] == ',') == (mark == DecimalMark::comma)) {
            fraction = "." + std::string(decimals);
            cell = cell.substr(0, at);
        }
    }
    const auto whole = ungrouped(cell);
    if (!whole || (whole->size() > 1 && whole->starts_with('0'))) return std::nullopt;
    return (negative ? "-" : "") + *whole + fraction;
}

std::optional<std::string> comparable_number(std::string_view cell, DecimalMark mark) {
    auto number = json_number(cell, mark);
    if (!number || number->find('.') == std::string::npos) return number;
    number->erase(number->find_last_not_of('0') + 1);
    if (number->ends_with('.')) number->pop_back();
    return number;
}

DecimalMark decimal_mark_of(std::string_view cell) {
    const std::string narrow = in_half_width(cell);
    cell = narrow;
    const std::size_t at = cell.find_last_of(".,");
    const auto number = at == std::string_view::npos ? std::nullopt : json_number(cell, DecimalMark::unknown);
    if (!number) return DecimalMark::unknown;
    const bool has_decimals = number->find('.') != std::string::npos;
    return (cell[at] == '.') == has_decimals ? DecimalMark::point : DecimalMark::comma;
}

bool is_amount(std::string_view value) {
    return !std::ranges::all_of(in_half_width(value), base::is_digit) && json_number(value, DecimalMark::point);
}

std::string_view magnitude(std::string_view number) { return number.substr(number.starts_with('-') ? 1 : 0); }

std::string times_power_of_ten(std::string_view number, int exponent) {
    const std::string_view plain = magnitude(number);
    const std::size_t point = std::min(plain.find('.'), plain.size());
    const std::string padding(static_cast<std::size_t>(std::max(exponent, -exponent)) + 1, '0');
    std::string text = padding + std::string(plain) + padding;
    std::erase(text, '.');
    text.insert(exponent < 0 ? point + 1 : point + 2 * padding.size() - 1, ".");
    text.erase(0, std::min(text.find_first_not_of('0'), text.find('.') - 1));
    text.erase(text.find_last_not_of('0') + 1);
    if (text.ends_with('.')) text.pop_back();
    return (number.starts_with('-') ? "-" : "") + text;
}

void ExactSum::add(std::string_view number) {
    constexpr std::int64_t limit = 1'000'000'000'000'000'000;
    const auto units_of = [&](std::string_view text, int exponent) {
        const auto units = base::parse_number<std::int64_t>(times_power_of_ten(text, exponent));
        return units && *units > -limit && *units < limit ? units : std::nullopt;
    };
    has_terms_ = true;
    if (!units_) return;
    const std::size_t point = number.find('.');
    const int decimals = std::max(decimals_, point == number.npos ? 0 : static_cast<int>(number.size() - point - 1));
    const auto before = units_of(std::to_string(*units_), decimals - decimals_), term = units_of(number, decimals);
    units_ = before && term ? std::optional(*before + *term) : std::nullopt;
    decimals_ = decimals;
}

std::string ExactSum::text() const {
    if (!has_terms_ || !units_) return {};
    std::string sum = times_power_of_ten(std::to_string(*units_), -decimals_);
    if (decimals_ == 0) return sum;
    if (sum.find('.') == std::string::npos) sum += '.';
    sum.resize(sum.find('.') + 1 + static_cast<std::size_t>(std::max(decimals_, 2)), '0');
    return sum;
}

}  // namespace nebis::bulk
