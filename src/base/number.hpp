// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace nebis::base {

/// Parses a decimal number that fills all of `text` and fits `T`.
template <class T>
std::optional<T> parse_number(std::string_view text) noexcept {
    T value{};
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    return error == std::errc{} && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

/// Returns 0 unless `text` is a number from 1 to 65535.
inline std::uint16_t parse_port(std::string_view text) noexcept {
    return parse_number<std::uint16_t>(text).value_or(0);
}

}  // namespace nebis::base
