// SPDX-License-Identifier: Apache-2.0
#include "base/json_writer.hpp"

#include "base/input/utf8.hpp"

#include <array>
#include <charconv>

namespace nebis::base {
namespace {

constexpr std::string_view replacement_character = "\xef\xbf\xbd";

bool controls_display(char32_t code) {
    return code < 0x20 || (code >= 0x7f && code < 0xa0) || code == 0x61c || code == 0x200e || code == 0x200f ||
           (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
}

}  // namespace

std::string valid_text(std::string_view bytes, std::size_t max_bytes) {
    std::string text;
    while (!bytes.empty()) {
        const std::size_t size = bytes.front() == '\0' ? 0 : utf8_sequence(bytes);
        const std::string_view next = size == 0 ? replacement_character : bytes.substr(0, size);
        if (text.size() + next.size() > max_bytes) break;
        text += next;
        bytes.remove_prefix(size == 0 ? 1 : size);
    }
    return text;
}

std::string json_string(std::string_view bytes) {
    std::string json = "\"";
    while (!bytes.empty()) {
        const std::size_t size = utf8_sequence(bytes);
        const std::string_view next = size == 0 ? replacement_character : bytes.substr(0, size);
        bytes.remove_prefix(size == 0 ? 1 : size);
        const char32_t code = code_point(next);
        if (code == '"' || code == '\\') {
            json += {'\\', next[0]};
        } else if (code == '\n') {
            json += "\\n";
        } else if (controls_display(code)) {
            json += "\\u";
            for (int shift = 12; shift >= 0; shift -= 4) json += "0123456789abcdef"[code >> shift & 15];
        } else {
            json += next;
        }
    }
    return json + '"';
}

JsonObject& JsonObject::decimal(std::string_view name, double value) {
    std::array<char, 32> digits{};
    const char* end = std::to_chars(digits.begin(), digits.end(), value, std::chars_format::general, 6).ptr;
    return raw(name, std::string_view(digits.data(), static_cast<std::size_t>(end - digits.data())));
}

JsonObject& JsonObject::raw(std::string_view name, std::string_view json) {
    members_.append(members_.empty() ? "" : ",").append(json_string(name)).append(":").append(json);
    return *this;
}

}  // namespace nebis::base
