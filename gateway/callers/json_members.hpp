// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/ascii.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/parser.hpp>
#include <boost/json/value.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace nebis::gateway::callers {

inline boost::json::parse_options json_options() {
    boost::json::parse_options options;
    options.max_depth = 64;
    return options;
}

/// Returns nothing unless `text` is one JSON object.
inline std::optional<boost::json::object> parse_object(std::string_view text) {
    boost::system::error_code error;
    auto value = boost::json::parse(text, error, {}, json_options());
    if (error || !value.is_object()) return std::nullopt;
    return std::move(value.get_object());
}

/// Returns "" if the member is absent or is not a string.
inline std::string_view string_member(const boost::json::object& object, std::string_view name) {
    const auto* value = object.if_contains(name);
    return value != nullptr && value->is_string() ? std::string_view(value->get_string()) : std::string_view();
}

/// The name itself comes first, because names such as "https://shop.example/org" contain dots.
inline const boost::json::value* find_claim(const boost::json::object& claims, std::string_view path) {
    if (const auto* value = claims.if_contains(path)) return value;
    for (auto dot = path.find('.'); dot != std::string_view::npos; dot = path.find('.', dot + 1))
        if (const auto* parent = claims.if_contains(path.substr(0, dot)); parent != nullptr && parent->is_object())
            return find_claim(parent->get_object(), path.substr(dot + 1));
    return nullptr;
}

/// Returns the string or the integer at such a path, and "" for anything else.
inline std::string name_at(const boost::json::object& claims, std::string_view path) {
    const auto* value = find_claim(claims, path);
    if (value == nullptr) return {};
    if (value->is_int64()) return std::to_string(value->get_int64());
    if (value->is_uint64()) return std::to_string(value->get_uint64());
    return value->is_string() ? std::string(value->get_string()) : std::string();
}

/// Returns the text of a member of a valid JSON object. Serialising the parsed value would change its numbers: 19.99
/// would become 1.999E1.
inline std::string_view member_text(std::string_view object, std::string_view name) {
    boost::json::parser parser({}, json_options());
    const auto next_value = [&] {
        object = base::trim(object).substr(1);  // skips '{', ':' or ','
        parser.reset();
        const auto text = object.substr(0, parser.write_some(object));
        object.remove_prefix(text.size());
        return base::trim(text);
    };
    std::string_view found;
    while (base::trim(object) != "}") {
        next_value();
        const bool wanted = std::string_view(parser.release().as_string()) == name;
        if (const auto text = next_value(); wanted) found = text;
    }
    return found;
}

/// Whether `value` is the string `wanted`, or an array that contains it.
inline bool is_or_contains(const boost::json::value& value, std::string_view wanted) {
    const auto matches = [&](const boost::json::value& one) {
        return one.is_string() && std::string_view(one.get_string()) == wanted;
    };
    if (const auto* list = value.if_array())
        for (const auto& one : *list)
            if (matches(one)) return true;
    return matches(value);
}

}  // namespace nebis::gateway::callers
