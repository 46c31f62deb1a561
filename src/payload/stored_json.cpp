// SPDX-License-Identifier: Apache-2.0
#include "nebis/detail/stored_json.hpp"

#include "identify/body/json_tape.hpp"

#include <boost/json/serialize.hpp>

#include <cmath>
#include <limits>

namespace nebis::detail {
namespace {

StoredValue stored_value(const identify::JsonTape& tape, std::uint32_t index) {
    static_assert(static_cast<int>(StoredValue::Kind::object) == static_cast<int>(identify::JsonKind::object));
    const identify::JsonNode& node = tape[index];
    StoredValue value{
        static_cast<StoredValue::Kind>(node.kind), std::string(node.name_view()), std::string(node.text_view()), {}};
    for (std::uint32_t i = index + 1; i < node.end; i = tape[i].end) value.items.push_back(stored_value(tape, i));
    return value;
}

/// Converts the number here, because Boost.JSON's parser rounds the last digit of some doubles.
boost::json::value exact_number(std::string_view text) {
    if (long long number = 0; read_number(text, number)) return number;
    if (unsigned long long number = 0; read_number(text, number)) return number;
    if (double number = 0; read_number(text, number)) return number;
    return std::copysign(std::numeric_limits<double>::infinity(), text.starts_with('-') ? -1.0 : 1.0);
}

}  // namespace

const StoredValue* StoredValue::member(std::string_view wanted) const noexcept {
    if (kind != Kind::object) return nullptr;
    for (const StoredValue& item : items)
        if (item.name == wanted) return &item;
    return nullptr;
}

Result<StoredValue> parse_stored(std::string_view json) {
    static constexpr identify::HashLimits limits{.max_bytes = std::numeric_limits<std::size_t>::max(),
                                                 .max_depth = 500};
    const identify::TapeLease tape;
    if (auto parsed = tape->parse_json(json, limits, identify::JsonTape::Strings::bytes); !parsed)
        return Error(ErrorKind::corrupt, "the stored result is not JSON", parsed.error().message());
    return stored_value(*tape, 0);
}

boost::json::value to_boost(const StoredValue& value) {
    using Kind = StoredValue::Kind;
    boost::json::value json;
    switch (value.kind) {
        case Kind::null: break;
        case Kind::boolean: json = value.text == "true"; break;
        case Kind::number: json = exact_number(value.text); break;
        case Kind::string: json.emplace_string().assign(value.text); break;
        case Kind::array:
            json.emplace_array();
            for (const StoredValue& item : value.items) json.get_array().push_back(to_boost(item));
            break;
        case Kind::object:
            json.emplace_object();
            for (const StoredValue& item : value.items) json.get_object().emplace(item.name, to_boost(item));
            break;
    }
    return json;
}

void append_boost(std::string& out, const boost::json::value& value) { out += boost::json::serialize(value); }

}  // namespace nebis::detail
