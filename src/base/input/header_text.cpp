// SPDX-License-Identifier: Apache-2.0
#include "base/input/header_text.hpp"

#include "base/ascii.hpp"

#include <algorithm>

namespace nebis::base {

bool is_field_name(std::string_view name) noexcept {
    constexpr std::string_view punctuation = "!#$%&'*+-.^_`|~";
    return !name.empty() && std::ranges::all_of(name, [&](char c) {
        return is_alpha(c) || is_digit(c) || punctuation.find(c) != std::string_view::npos;
    });
}

bool is_field_value(std::string_view value) noexcept {
    return std::ranges::none_of(value, [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; });
}

std::vector<std::string_view> header_values(std::span<const Header> headers, std::string_view name) {
    std::vector<std::string_view> values;
    for (const auto& header : headers)
        if (equal_ignoring_case(header.name, name)) values.emplace_back(header.value);
    return values;
}

bool is_identity_text(std::string_view text) noexcept {
    return !text.empty() && text.size() <= 1024 && is_field_value(text) && trim(text).size() == text.size();
}

std::string printable(std::string_view text, std::size_t limit) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string out;
    for (const unsigned char c : text.substr(0, limit)) {
        if (c >= ' ' && c <= '~')
            out += static_cast<char>(c);
        else
            out += {'\\', 'x', digits[c >> 4], digits[c & 15]};
    }
    if (text.size() > limit) out += "...";
    return out;
}

}  // namespace nebis::base
