// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <concepts>
#include <cstddef>
#include <string>
#include <string_view>

namespace nebis::base {

/// Returns valid UTF-8 of at most `max_bytes`. NUL and malformed bytes become U+FFFD.
std::string valid_text(std::string_view bytes, std::size_t max_bytes = std::string_view::npos);

/// Returns a JSON string that is safe to print: it also escapes the characters that control a terminal or the
/// direction of text. Malformed bytes become U+FFFD.
std::string json_string(std::string_view bytes);

/// Writes one JSON object. Unlike Boost.JSON, it prints 0.5 and not 5E-1.
class JsonObject {
public:
    JsonObject& text(std::string_view name, std::string_view value) { return raw(name, json_string(value)); }
    JsonObject& flag(std::string_view name, bool value) { return raw(name, value ? "true" : "false"); }
    JsonObject& number(std::string_view name, std::integral auto value) { return raw(name, std::to_string(value)); }
    JsonObject& decimal(std::string_view name, double value);
    JsonObject& null(std::string_view name) { return raw(name, "null"); }
    /// `json` must be valid JSON.
    JsonObject& raw(std::string_view name, std::string_view json);
    /// `to_json(item)` returns the JSON of each item.
    JsonObject& array(std::string_view name, const auto& items, const auto& to_json) {
        std::string list = "[";
        for (const auto& item : items) list.append(list.size() > 1 ? "," : "").append(to_json(item));
        return raw(name, list + "]");
    }

    std::string str() const { return "{" + members_ + "}"; }

private:
    std::string members_;
};

}  // namespace nebis::base
