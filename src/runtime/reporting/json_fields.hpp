// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// Reads notes. Another release may have written them, so a missing or mistyped member is empty and no error.
namespace nebis::runtime::note_json {

inline boost::json::value parse(std::string_view text) {
    boost::system::error_code ignored;
    return boost::json::parse(text, ignored);
}

inline const boost::json::value& member(const boost::json::value& object, std::string_view name) {
    static const boost::json::value none;
    const auto* found = object.is_object() ? object.get_object().if_contains(name) : nullptr;
    return found ? *found : none;
}

inline const boost::json::array& items(const boost::json::value& object, std::string_view name) {
    static const boost::json::array none;
    const auto* found = member(object, name).if_array();
    return found ? *found : none;
}

inline std::string text(const boost::json::value& value) {
    return value.is_string() ? std::string(value.get_string()) : std::string();
}
inline std::string text(const boost::json::value& object, std::string_view name) { return text(member(object, name)); }

inline std::vector<std::string> texts(const boost::json::value& object, std::string_view name) {
    std::vector<std::string> all;
    for (const auto& item : items(object, name)) all.push_back(text(item));
    return all;
}

inline std::uint64_t count(const boost::json::value& value) {
    return value.is_int64() && value.get_int64() > 0 ? static_cast<std::uint64_t>(value.get_int64()) : 0;
}
inline std::uint64_t count(const boost::json::value& object, std::string_view name) {
    return count(member(object, name));
}

inline bool flag(const boost::json::value& object, std::string_view name) { return member(object, name) == true; }

}  // namespace nebis::runtime::note_json
