// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/digest.hpp"
#include "base/json_writer.hpp"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include <cmath>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

/// Requests are written as text, and replies are read with functions that accept any shape.
namespace nebis::elasticsearch {

using base::JsonObject;
using Json = boost::json::value;

/// Follows member names. Returns null if one is missing.
inline const Json& member(const Json& value, std::string_view name, const auto&... more) {
    static const Json missing;
    const Json* const found = value.is_object() ? value.get_object().if_contains(name) : nullptr;
    if (!found) return missing;
    if constexpr (sizeof...(more) > 0)
        return member(*found, more...);
    else
        return *found;
}

inline std::string_view text_at(const Json& value, const auto&... names) {
    const Json& found = member(value, names...);
    return found.is_string() ? std::string_view(found.get_string()) : std::string_view();
}

/// Returns 0 unless it is a number in range. Aggregations write integers as 1.7E12.
inline std::int64_t number_at(const Json& value, const auto&... names) {
    const Json& found = member(value, names...);
    if (found.is_double() && std::abs(found.get_double()) < 9e18) return std::llround(found.get_double());
    return found.is_int64() ? found.get_int64() : 0;
}

inline bool flag_at(const Json& value, const auto&... names) { return member(value, names...) == Json(true); }

inline std::span<const Json> items_at(const Json& value, const auto&... names) {
    const Json& found = member(value, names...);
    if (!found.is_array()) return {};
    return {found.get_array().data(), found.get_array().size()};
}

/// Returns `{"name":json}`.
inline std::string nested(std::string_view name, std::string_view json) { return JsonObject().raw(name, json).str(); }

/// Returns bytes as a JSON string in base64url.
inline std::string json_bytes(std::string_view bytes) { return '"' + base::to_base64url(bytes) + '"'; }

}  // namespace nebis::elasticsearch
