// SPDX-License-Identifier: Apache-2.0
#include "config/declared_keys.hpp"
#include "config/input/value_spellings.hpp"
#include "config/key_names.hpp"
#include "config/reference_page.hpp"
#include "telemetry/messages.hpp"

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/string.hpp>
#include <boost/json/value.hpp>

#include <algorithm>
#include <map>

namespace nebis::config {
namespace {

namespace json = boost::json;

// YAML reads digits as a number, so a numeric choice must be a number in the schema.
json::value chosen(std::string_view choice) {
    const bool digits = std::ranges::all_of(choice, [](char c) { return c >= '0' && c <= '9'; });
    if (digits) return std::stoll(std::string(choice));
    return json::string(choice);
}

json::object placeholder_schema() { return {{"type", "string"}, {"pattern", "\\$\\{"}}; }

// Numbers and flags may also be written as text: with a unit, in quotes or as a placeholder.
json::array or_text(const char* type) { return json::array{type, "string"}; }

json::value of_row(const Row& row, Settings& defaults) {
    json::object out;
    out["description"] = json::string(row.about);
    switch (row.kind) {
        case Kind::flag: out["type"] = or_text("boolean"); break;
        case Kind::count:
        case Kind::bytes:
        case Kind::millis:
        case Kind::hours:
            out["type"] = or_text("integer");
            out["minimum"] = row.min;
            out["maximum"] = row.max;
            break;
        case Kind::choice: {
            json::array choices;
            for (const auto choice : row.choices) choices.push_back(chosen(choice));
            out["anyOf"] = json::array{json::object{{"enum", std::move(choices)}}, placeholder_schema()};
            break;
        }
        case Kind::text:
        case Kind::secret:
            out["type"] = "string";
            if (row.min > 0) out["minLength"] = 1;  // a placeholder may be shorter than its value
            if (row.max > 0) out["maxLength"] = row.max;
            break;
        case Kind::list:
            out["type"] = "array";
            out["items"] = json::object{{"type", "string"}};
            out["uniqueItems"] = true;
            if (row.min > 0) out["minItems"] = row.min;
            out["maxItems"] = row.max;
            break;
    }
    if (row.adapter && row.kind == Kind::list) {  // one item may be written without brackets
        out["type"] = json::array{"array", "string", "integer"};
        out["items"] = json::object{{"type", or_text("integer")}};
    }
    if (!row.adapter && row.path.find('<') == std::string_view::npos && row.unset.empty()) {
        const auto value = value_of(row, {defaults, defaults.defaults, {}});
        if (row.kind == Kind::flag) {
            out["default"] = value.items[0] == "true";
        } else if (out.contains("minimum")) {
            out["default"] = std::stoll(value.items[0]);
        } else if (row.kind == Kind::list) {
            out["default"] = json::array(value.items.begin(), value.items.end());
        } else if (!value.items.empty()) {
            out["default"] = row.kind == Kind::choice ? chosen(value.items[0]) : json::string(value.items[0]);
        }
    }
    return out;
}

json::value of_driver_key(const DriverKey& key) {
    json::object out{{"description", json::string(key.about)}};
    switch (key.kind) {
        case DriverKey::Kind::flag: out["type"] = or_text("boolean"); break;
        case DriverKey::Kind::integer:
        case DriverKey::Kind::bytes:
            out["type"] = or_text("integer");
            out["minimum"] = key.min;
            out["maximum"] = key.max;
            break;
        case DriverKey::Kind::choice: out["enum"] = json::array(key.choices.begin(), key.choices.end()); break;
        case DriverKey::Kind::list:
        case DriverKey::Kind::operation:
        case DriverKey::Kind::text:
        case DriverKey::Kind::secret: out["type"] = "string"; break;
    }
    return out;
}

// Adds the keys of all store drivers or all lock drivers. Only the loader checks which driver accepts which key.
void add_driver_keys(json::object& properties,
                     const std::map<std::string, std::vector<DriverKey>, std::less<>>& drivers) {
    for (const auto& [driver, keys] : drivers) {
        for (const auto& key : keys) {
            if (key.name != "url" && !properties.contains(key.name)) properties[key.name] = of_driver_key(key);
        }
    }
    const auto add = [&](const char* name, json::value type, const char* about) {
        properties.emplace(name, json::object{{"description", about}, {"type", std::move(type)}});
    };
    add("url", "string", "A connection URL, such as postgres://user:password@host:5432/database.");
    add("host", "string", "The host part of `address`.");
    add("port", or_text("integer"), "The port part of `address`.");
    add("user", "string", "Another name for `username`.");
}

class Maker {
public:
    explicit Maker(const Drivers& drivers) : drivers_(drivers) {}

    json::value of_slot(const Slot& slot, const std::string& path) {
        if (slot.row && slot.row->path.ends_with(".<key>"))
            return json::object{{"description", slot.row->about}, {"type", json::array{"string", "number", "boolean"}}};
        if (slot.row) return of_row(*slot.row, defaults_);
        json::object out{{"type", json::array{"object", "null"}}, {"additionalProperties", false}};
        if (slot.named) {
            out["patternProperties"] = json::object{{name_pattern(path), of_slot(*slot.named, path + "*.")}};
            return out;
        }
        json::object properties;
        for (const auto& [name, child] : slot.children) properties[name] = of_slot(*child, path + name + ".");
        if (slot.driver)
            add_driver_keys(properties, path.starts_with("lock") ? drivers_.gate_keys : drivers_.store_keys);
        out["properties"] = std::move(properties);
        return out;
    }

private:
    static std::string name_pattern(const std::string& path) {
        if (path == "operations.") return "^[A-Za-z0-9._:/{} -]{1,64}$";
        if (path == "token.keys." || path == "seal.keys.") return "^[A-Za-z0-9_-]{1,16}$";
        if (path != "messages.overrides.") return "^[A-Za-z0-9._-]+$";
        std::string ids;
        for (const auto& row : telemetry::message_table()) ids += (ids.empty() ? "" : "|") + std::string(row.id);
        return "^(" + ids + ")$";
    }

    const Drivers& drivers_;
    Settings defaults_ = default_settings();
};

// Prints one member per line, so that diffs are readable.
void print_json(std::string& out, const json::value& value, std::size_t depth) {
    const auto indent = [&](std::size_t by) { return "\n" + std::string(2 * by, ' '); };
    const auto* object = value.if_object();
    if (!object || object->empty()) {
        out += json::serialize(value);
        return;
    }
    out += '{';
    bool first = true;
    for (const auto& [key, member] : *object) {
        out += (first ? "" : ",") + indent(depth + 1) + json::serialize(json::string(key)) + ": ";
        print_json(out, member, depth + 1);
        first = false;
    }
    out += indent(depth) + '}';
}

json::object root_section(bool other_keys) {
    return {{"type", json::array{"object", "null"}},
            {"additionalProperties", other_keys},
            {"properties", json::object{{"idempotent", json::object{{"$ref", "#/$defs/settings"}}}}}};
}

}  // namespace

std::string json_schema(const Drivers& drivers) {
    json::object root{{"$schema", "https://json-schema.org/draft/2020-12/schema"}, {"title", "Nebis configuration"}};
    root["type"] = json::array{"object", "null"};
    root["properties"] = json::object{{"nebis", root_section(false)}, {"forgeadmin", root_section(true)}};
    root["$defs"] = json::object{{"settings", Maker(drivers).of_slot(KeyTree(&drivers).root(), "")}};
    std::string out;
    print_json(out, root, 0);
    return out + "\n";
}

}  // namespace nebis::config
