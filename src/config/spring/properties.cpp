// SPDX-License-Identifier: Apache-2.0
#include "config/spring/properties.hpp"

#include "base/platform/process.hpp"
#include "config/input/placeholders.hpp"
#include "config/key_names.hpp"

#include <cstdlib>

namespace nebis::config::spring {

void Properties::add(const Document& document) {
    for (const Property& property : document) {
        index_[uniform(property.name)] = all_.size();
        all_.push_back(property);
    }
}

const Property* Properties::find(std::string_view name) const {
    const auto found = index_.find(uniform(name));
    return found == index_.end() ? nullptr : &all_[found->second];
}

std::string Properties::text(std::string_view name) const {
    const Property* property = find(name);
    return property ? resolve(*property) : std::string();
}

std::string Properties::resolve(const Property& property) const {
    std::size_t steps_left = 64;
    return expand(property, steps_left).value_or("");
}

std::optional<std::string> Properties::expand(const Property& property, std::size_t& steps_left) const {
    const auto blame = [&](const std::string& what, std::string hint) {
        faults_.push_back({property.at, "'" + property.name + "' " + what, std::move(hint)});
        return std::nullopt;
    };
    if (steps_left-- == 0) return blame("has circular placeholders, or more than 64", "write the value itself");
    const std::string& value = property.value;
    std::map<std::string, std::string> variables;
    for (auto at = value.find("${"); at != std::string::npos; at = value.find("${", at + 2)) {
        const auto head = value.substr(at + 2, 200);
        const auto name = head.substr(0, head.find_first_of(":}"));
        auto variable = platform::environment_variable(name);
        if (!variable) variable = platform::environment_variable(environment_part(name));
        if (variable) {
            variables[name] = *variable;
        } else if (const Property* other = find(name); other && name != environment_part(name)) {
            const auto text = expand(*other, steps_left);
            if (!text) return std::nullopt;
            variables[name] = *text;
        } else if (other && other->name == name) {
            variables[name] = other->value;
        }
    }
    const auto result = expand_placeholders(value, variables);
    if (const auto* complaint = std::get_if<Complaint>(&result)) return blame(complaint->what, complaint->hint);
    const std::string& text = std::get<Expansion>(result).text;
    if (text.size() > 2 && text.starts_with('@') && text.ends_with('@') && !property.name.ends_with("password"))
        return blame("is a token that Maven replaces",
                     "use the file in target/classes, or set the variable " + environment_part(property.name));
    if (text.starts_with("ENC(") || text.starts_with("{cipher}"))
        return blame("is encrypted", "put the plain value into the variable " + environment_part(property.name));
    return text;
}

}  // namespace nebis::config::spring
