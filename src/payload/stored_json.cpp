// SPDX-License-Identifier: Apache-2.0
#include "nebis/detail/stored_json.hpp"

#include "identify/body/json_tape.hpp"

#include <boost/json/serialize.hpp>

#include <cmath>
#include <limits>

namespace nebis::detail {
namespace {

/// Converts the number here, because Boost.JSON's parser rounds the last digit of some doubles.
boost::json::value exact_number(std::string_view text) {
    if (long long number = 0; read_number(text, number)) return number;
    if (unsigned long long number = 0; read_number(text, number)) return number;
    if (double number = 0; read_number(text, number)) return number;
    return std::copysign(std::numeric_limits<double>::infinity(), text.starts_with('-') ? -1.0 : 1.0);
}

}  // namespace

Result<std::shared_ptr<const JsonNode>> parse_stored(std::string_view json) {
    static constexpr identify::HashLimits limits{.max_bytes = std::numeric_limits<std::size_t>::max(),
                                                 .max_depth = 500};
    const auto lease = std::make_shared<const identify::TapeLease>();
    identify::JsonTape& tape = **lease;
    if (auto parsed = tape.parse_json(json, limits, identify::JsonTape::Strings::bytes); !parsed)
        return Error(ErrorKind::corrupt, "the stored result is not JSON", parsed.error().message());
    return std::shared_ptr<const JsonNode>(lease, tape.nodes().data());
}

boost::json::value to_boost(StoredValue value) {
    boost::json::value json;
    switch (value.kind()) {
        case JsonKind::null: break;
        case JsonKind::boolean: json = value.text() == "true"; break;
        case JsonKind::number: json = exact_number(value.text()); break;
        case JsonKind::string: json.emplace_string().assign(value.text()); break;
        case JsonKind::array:
            json.emplace_array();
            for (const StoredValue item : value) json.get_array().push_back(to_boost(item));
            break;
        case JsonKind::object:
            json.emplace_object();
            for (const StoredValue item : value) json.get_object().emplace(item.name(), to_boost(item));
            break;
    }
    return json;
}

void append_boost(std::string& out, const boost::json::value& value) { out += boost::json::serialize(value); }

}  // namespace nebis::detail
