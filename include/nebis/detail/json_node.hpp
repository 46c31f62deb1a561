// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

namespace nebis::detail {

enum class JsonKind : std::uint8_t { null, boolean, number, string, array, object };

/// One value in the flat array of a parsed document, named when it is an object's member.
struct JsonNode {
    const char* name = nullptr;  ///< unescaped
    const char* text = nullptr;  ///< string: unescaped; number: as written; boolean: "true" or "false"
    std::uint32_t name_size = 0;
    std::uint32_t text_size = 0;
    std::uint32_t end = 0;  ///< index after the last node inside this one
    JsonKind kind = JsonKind::null;

    std::string_view name_view() const noexcept { return {name, name_size}; }
    std::string_view text_view() const noexcept { return {text, text_size}; }
};

}  // namespace nebis::detail
