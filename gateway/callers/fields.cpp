// SPDX-License-Identifier: Apache-2.0
#include "callers/fields.hpp"

#include "base/ascii.hpp"
#include "base/digest.hpp"

#include <algorithm>
#include <array>

namespace nebis::gateway::callers {

bool is_hop_or_framing(std::string_view name) noexcept {
    static constexpr std::array<std::string_view, 11> names{
        "Connection", "Keep-Alive", "Proxy-Connection", "Proxy-Authenticate", "Proxy-Authorization", "TE",
        "Trailer",    "Upgrade",    "Expect",           "Content-Length",     "Transfer-Encoding"};
    return std::ranges::any_of(names, [&](std::string_view one) { return is_spelling_of(name, one); });
}

std::vector<std::string_view> cookie_values(std::span<const Header> headers, std::string_view name) {
    std::vector<std::string_view> values;
    for (const auto& header : headers) {
        if (!base::equal_ignoring_case(header.name, "Cookie")) continue;
        for (std::string_view rest = header.value; !rest.empty();) {
            const auto pair = base::next_piece(rest, ';');
            const auto equals = pair.find('=');
            if (equals == std::string_view::npos || base::trim(pair.substr(0, equals)) != name) continue;
            auto value = base::trim(pair.substr(equals + 1));
            if (value.size() >= 2 && value.front() == '"' && value.back() == '"')
                value = value.substr(1, value.size() - 2);
            values.push_back(value);
        }
    }
    return values;
}

std::string base64_decoded(std::string_view text) {
    std::string bytes;
    return base::from_base64(text, bytes) ? bytes : std::string();
}

std::string escaped_field_value(std::string_view value) {
    if (base::is_printable(value)) return std::string(value);
    std::string escaped;
    for (const unsigned char c : value) {
        if (c >= ' ' && c < 0x7f && c != '%')
            escaped += static_cast<char>(c);
        else
            escaped += {'%', "0123456789ABCDEF"[c >> 4], "0123456789ABCDEF"[c & 15]};
    }
    return escaped;
}

}  // namespace nebis::gateway::callers
