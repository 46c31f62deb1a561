// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string_view>

/// ASCII text functions. They ignore the locale, because keys must be the same in every process.
namespace nebis::base {

constexpr char lower(char c) noexcept { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + ('a' - 'A')) : c; }
constexpr char upper(char c) noexcept { return c >= 'a' && c <= 'z' ? static_cast<char>(c - ('a' - 'A')) : c; }
constexpr bool is_digit(char c) noexcept { return c >= '0' && c <= '9'; }
constexpr bool is_alpha(char c) noexcept { return lower(c) >= 'a' && lower(c) <= 'z'; }
constexpr bool is_blank(char c) noexcept { return c == ' ' || (c >= '\t' && c <= '\r'); }
/// Returns -1 if `c` is not a hexadecimal digit.
constexpr int hex_value(char c) noexcept {
    return is_digit(c) ? c - '0' : lower(c) >= 'a' && lower(c) <= 'f' ? lower(c) - 'a' + 10 : -1;
}

constexpr bool equal_ignoring_case(std::string_view a, std::string_view b) noexcept {
    // Fast path: most inputs are identical.
    return a.size() == b.size() &&
           (a == b || std::equal(a.begin(), a.end(), b.begin(), [](char x, char y) { return lower(x) == lower(y); }));
}

/// Whether every character is between ' ' and '~'. Checks eight at a time, because it runs on every request.
inline bool is_printable(std::string_view text) noexcept {
    constexpr std::uint64_t each = 0x0101010101010101;
    std::uint64_t word = 0, bad = 0;
    if (text.size() < sizeof word)
        return std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
    for (std::size_t at = 0; at < text.size(); at += sizeof word) {
        std::memcpy(&word, text.data() + std::min(at, text.size() - sizeof word), sizeof word);  // the last two overlap
        // A byte's top bit is set if it is not ASCII, if subtracting ' ' borrows, or if it is DEL. Only an invalid byte
        // carries into its neighbour.
        bad |= word | (word - each * ' ') | (word + each);
    }
    return (bad & each * 0x80) == 0;
}

constexpr std::string_view trim(std::string_view text) noexcept {
    while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
    while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
    return text;
}

/// Removes and returns the part of `rest` before the next `separator`.
constexpr std::string_view next_piece(std::string_view& rest, char separator) noexcept {
    const std::string_view piece = rest.substr(0, rest.find(separator));
    rest.remove_prefix(std::min(rest.size(), piece.size() + 1));
    return piece;
}

}  // namespace nebis::base
