// SPDX-License-Identifier: Apache-2.0
#include "base/ascii.hpp"
#include "config/spring/starter.hpp"

#include <algorithm>
#include <set>
#include <span>

namespace nebis::config::spring {
namespace {

using Words = std::span<const std::string>;
constexpr std::size_t most_words = 32;

std::string kebab_case(Words words) {
    std::string out;
    char previous = 0;
    for (const char c : dotted({words.begin(), words.end()})) {
        if (c != base::lower(c) && previous >= 'a' && previous <= 'z') out += '-';
        out += c == '_' || c == '.' ? '-' : base::lower(c);
        previous = c;
    }
    return out;
}

/// Appends the path that the words stand for. A part may span several words, as in an environment variable.
bool match_key(const Slot& slot, Words words, std::vector<std::string>& path) {
    if (words.empty()) return slot.row != nullptr;
    std::string written;
    for (std::size_t count = 1; count <= words.size(); ++count) {
        written += (count == 1 ? "" : ".") + words[count - 1];
        const auto known =
            std::ranges::find(slot.children, uniform(written), [](const auto& child) { return uniform(child.first); });
        const Slot* next = known != slot.children.end() ? known->second.get() : slot.named.get();
        path.push_back(known != slot.children.end() ? known->first : written);
        if (next && match_key(*next, words.subspan(count), path)) return true;
        path.pop_back();
    }
    if (slot.driver) path.push_back(kebab_case(words));
    return slot.driver;
}

bool is_variable(const Property& property) { return property.at.source.starts_with("environment variable "); }

/// The key below nebis.idempotent, or nothing if the property is not for Nebis.
std::string key_of(const Property& property, const Slot& root) {
    if (uniform(property.name) == "nebisdefaults") return "defaults";  // to be refused like any unknown key
    auto words = words_of(property.name, is_variable(property) ? "_" : ".[]");
    if (words.size() < 3 || uniform(words[1]) != "idempotent" ||
        (uniform(words[0]) != "nebis" && uniform(words[0]) != "forgeadmin"))
        return {};
    words.erase(words.begin(), words.begin() + 2);
    if (is_variable(property)) std::ranges::transform(words, words.begin(), uniform);
    std::vector<std::string> path;
    return dotted(words.size() <= most_words && match_key(root, words, path) ? path : words);
}

bool names_a_bean(std::string_view key) {
    const auto last = key.substr(key.rfind('.') + 1);
    return last == "key-generator" || last == "response-producer" || last == "exception-classifier";
}

/// The starter evaluates business fields itself, with all of SpEL.
bool is_spel(std::string_view key) {
    return key.starts_with("business-fields.") || key.find(".business-fields.") != std::string_view::npos;
}

}  // namespace

void read_own_keys(const Properties& properties, const Slot& root, SourceMerger& merger) {
    std::map<std::string, const Property*> winners;
    for (const Property& property : properties.all()) {
        std::string key = key_of(property, root);
        if (key.empty() || names_a_bean(key) || is_spel(key)) continue;
        if (is_variable(property))
            for (const auto& earlier : winners)
                if (uniform(earlier.first) == uniform(key)) key = earlier.first;
        const Property*& winner = winners[key];
        const bool outranked = winner && winner->at.source == property.at.source && winner->name.starts_with("nebis") &&
                               property.name.starts_with("forgeadmin");
        if (!outranked) winner = &property;
    }
    for (const auto& [key, property] : winners) {
        const std::string value = properties.resolve(*property);
        // An empty value selects the default, but an empty secret must not turn sealing off.
        if (!value.empty() || key.ends_with(".secret") || key.ends_with(".secret-file"))
            merger.read_property(key, value, property->at, value != property->value);
    }
}

}  // namespace nebis::config::spring
