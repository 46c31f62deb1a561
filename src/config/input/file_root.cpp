// SPDX-License-Identifier: Apache-2.0
#include "config/input/sources.hpp"
#include "config/key_names.hpp"

#include <algorithm>
#include <array>

/// The top two levels of a file: which keys are for Nebis, and which belong to the application.
namespace nebis::config {
namespace {

bool resembles(std::string_view key, std::string_view name) { return nearest(key, std::array{name}).has_value(); }

std::string_view first_part(std::string_view key) { return key.substr(0, key.find('.')); }

bool is_own_root(std::string_view name) { return name == "nebis" || name == "forgeadmin"; }

/// The key without its first part.
Node remaining_key(Node key) {
    const auto dot = key.text.find('.');
    key.text = dot == std::string::npos ? std::string() : key.text.substr(dot + 1);
    return key;
}

bool has_idempotent_section(const Node& key, const Node& value) {
    return first_part(remaining_key(key).text) == "idempotent" ||
           std::ranges::any_of(
               value.members, [](const Node::Member& member) { return first_part(member.first.text) == "idempotent"; });
}

/// A setting of Nebis whose name an application is unlikely to use; not `http`, `log` or `mode`.
bool is_distinctive_setting(std::string_view key) {
    return slots().children.contains(key) &&
           (key.find('-') != std::string_view::npos || key == "datasources" || key == "operations");
}

}  // namespace

void SourceMerger::read_file(const Node& root) {
    if (root.kind == Node::Kind::nothing) return;
    if (root.kind != Node::Kind::map)
        return blame(root.at, "the configuration must be a map of keys", "begin with nebis: and idempotent: below it");
    const bool has_section = holds_settings(root);
    for (const auto& [key, value] : root.members) {
        const auto name = first_part(key.text);
        if (!is_own_root(name)) continue;
        original_root_ = name == "forgeadmin";
        if (name != key.text) {
            read_below_root(remaining_key(key), value);
        } else if (value.kind == Node::Kind::map) {
            for (const auto& [inner, settings] : value.members) read_below_root(inner, settings);
        } else if (value.kind != Node::Kind::nothing) {
            blame(value.at, "'" + key.text + "' must be a map of keys", "write idempotent: below it");
        }
    }
    for (const auto& [key, value] : root.members)
        if (!is_own_root(first_part(key.text))) check_application_key(key, value, has_section);
    if (!has_section && !root.members.empty())
        warnings_.push_back({root.at, "this file has no nebis: section, so none of its keys apply to Nebis",
                             "put the settings under nebis: and idempotent:"});
}

void SourceMerger::read_below_root(const Node& key, const Node& value) {
    const auto name = first_part(key.text);
    std::vector<std::string> path;
    if (key.text == "idempotent") return walk(value, root_, path);
    if (name == "idempotent") return member(remaining_key(key), value, root_, path);
    const std::string unknown = "unknown key '" + key.text.substr(0, 80) + "'";
    if (root_.children.contains(name) && !slots().children.contains(name))
        return blame(key.at, unknown, "it belongs under idempotent:");
    if (!original_root_) return blame(key.at, unknown, "the only key under nebis: is 'idempotent'");
    // Other components of ForgeAdmin have their settings beside `idempotent`.
    if (resembles(name, "idempotent")) return blame(key.at, unknown, "did you mean 'idempotent'?");
    if (is_distinctive_setting(name)) blame(key.at, unknown, "it belongs under idempotent:");
}

void SourceMerger::check_application_key(const Node& key, const Node& value, bool has_section) {
    const auto name = first_part(key.text);
    const std::string shown = "'" + key.text.substr(0, 80) + "'";
    // A line that is indented with these spaces looks nested, but is at the top level.
    if (name.starts_with("\u00a0") || name.starts_with("\u3000"))
        return blame(key.at, "a no-break or full-width space in the indentation", "indent with plain spaces");
    if (resembles(name, "nebis") ||
        (!has_section && has_idempotent_section(key, value) && !resembles(name, "forgeadmin")))
        return blame(key.at, "unknown key " + shown, "did you mean 'nebis'?");
    if (resembles(name, "forgeadmin") && has_idempotent_section(key, value))
        return blame(key.at, "unknown key " + shown, "did you mean 'forgeadmin'?");
    if (resembles(name, "idempotent") && (name == "idempotent" || !has_section))
        return blame(key.at, "unknown key " + shown, "write idempotent: indented under nebis:");
    if (!is_distinctive_setting(name)) return;
    const char* const hint = "it belongs under nebis: and idempotent:";
    if (!has_section) return blame(key.at, "unknown key " + shown, hint);
    const std::string unread = shown + " is at the top level, where Nebis does not read it";
    // With its default in place of a misplaced setting, Nebis could open another store or forget keys early.
    if (std::ranges::none_of(all_, [&](const auto& written) { return first_part(written.first) == name; }))
        return blame(key.at, unread, hint + std::string("; if it is the application's own, set it there too"));
    warnings_.push_back({key.at, unread, std::string("if it is meant for Nebis, ") + hint});
}

}  // namespace nebis::config
