// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/input/json_members.hpp"

#include <boost/json/value.hpp>

#include <string>
#include <string_view>

namespace nebis::gateway::callers {

using base::json_options;
using base::member_text;
using base::parse_object;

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
