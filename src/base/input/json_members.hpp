// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/ascii.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/parser.hpp>
#include <boost/json/value.hpp>

#include <optional>
#include <string_view>
#include <utility>

namespace nebis::base {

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

/// Returns the text of a member of a valid JSON object. Serialising the parsed value would change its numbers: 19.99
/// would become 1.999E1.
inline std::string_view member_text(std::string_view object, std::string_view name) {
    boost::json::parser parser({}, json_options());
    const auto next_value = [&] {
        object = trim(object).substr(1);  // skips '{', ':' or ','
        parser.reset();
        const auto text = object.substr(0, parser.write_some(object));
        object.remove_prefix(text.size());
        return trim(text);
    };
    std::string_view found;
    while (trim(object) != "}") {
        next_value();
        const bool wanted = std::string_view(parser.release().as_string()) == name;
        if (const auto text = next_value(); wanted) found = text;
    }
    return found;
}

}  // namespace nebis::base
