// SPDX-License-Identifier: Apache-2.0
#include "admin/sheets/numbers.hpp"

#include "admin/sheets/cells.hpp"
#include "base/ascii.hpp"

#include <algorithm>

namespace nebis::bulk {
namespace {

/// Only known codes, because "INV 123" is no amount.
constexpr std::string_view currencies =
    "US$ HK$ NT$ R$ A$ C$ S$ $ € £ ¥ ￥ ₹ ₩ ₽ ₺ ₫ ₱ ฿ ₪ ₴ ₦ 元 円 zł Kč kr Ft "
    "RMB AED ARS AUD BRL CAD CHF CLP CNY COP "
    "CZK DKK EGP EUR GBP HKD HUF IDR ILS INR JPY KRW KWD MXN MYR NGN NOK NZD PHP PLN RON RUB SAR SEK SGD THB TRY TWD "
    "UAH USD VND ZAR";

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
    bool negative = text.starts_with('(') && text.ends_with(')');
    if (negative) text = text.substr(1, text.size() - 2);
    negative = negative || strip_minus();
    if (!negative) strip_end(text, "+");
    strip_currency(text);
    return negative || strip_minus();
}

}  // namespace

std::optional<std::string> json_number(std::string_view cell, DecimalMark mark) {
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
    const std::size_t at = cell.find_last_of(".,");
    const auto number = at == std::string_view::npos ? std::nullopt : json_number(cell, DecimalMark::unknown);
    if (!number) return DecimalMark::unknown;
    const bool has_decimals = number->find('.') != std::string::npos;
    return (cell[at] == '.') == has_decimals ? DecimalMark::point : DecimalMark::comma;
}

bool is_amount(std::string_view value) {
    return !std::ranges::all_of(value, base::is_digit) && json_number(value, DecimalMark::point);
}

}  // namespace nebis::bulk
