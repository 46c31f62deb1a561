// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/ascii.hpp"

#include <optional>
#include <string>
#include <string_view>

/// For text that a parser of RFC 3986 would refuse, such as "SASL_SSL://broker", "/a|b" or "100%".
namespace nebis::base {

/// Removes "scheme://" from `url`, and returns the scheme in lower case.
inline std::optional<std::string> take_scheme(std::string_view& url) {
    const auto end = url.find("://");
    if (end == std::string_view::npos) return std::nullopt;
    std::string scheme(url.substr(0, end));
    std::ranges::transform(scheme, scheme.begin(), lower);
    url.remove_prefix(end + 3);
    return scheme;
}

/// Decodes the "%XX" at the start of `text`. Returns -1 if there is none.
constexpr int escaped_byte(std::string_view text) noexcept {
    if (text.size() < 3 || text[0] != '%' || hex_value(text[1]) < 0 || hex_value(text[2]) < 0) return -1;
    return hex_value(text[1]) * 16 + hex_value(text[2]);
}

/// A '%' that begins no escape stays. Route parameters pass through this, so it decides keys.
inline std::string percent_decoded(std::string_view text) {
    std::string out;
    out.reserve(text.size());
    while (!text.empty()) {
        const int byte = escaped_byte(text);
        out.push_back(byte < 0 ? text.front() : static_cast<char>(byte));
        text.remove_prefix(byte < 0 ? 1 : 3);
    }
    return out;
}

}  // namespace nebis::base
