// SPDX-License-Identifier: Apache-2.0
#include "config/input/sources.hpp"

#include "base/ascii.hpp"
#include "config/input/placeholders.hpp"
#include "config/input/value_spellings.hpp"
#include "config/key_names.hpp"
#include "config/value_checks.hpp"
#include "telemetry/messages.hpp"

#include <algorithm>

namespace nebis::config {
namespace {

constexpr std::string_view environment_prefix = "NEBIS__IDEMPOTENT__";

std::vector<std::string> split(std::string_view text, std::string_view separator) {
    std::vector<std::string> parts;
    for (;;) {
        const auto at = text.find(separator);
        parts.emplace_back(text.substr(0, at));
        if (at == std::string_view::npos) return parts;
        text.remove_prefix(at + separator.size());
    }
}

Slot& child(Slot& slot, std::string_view part) {
    auto& place = part.starts_with("<") ? slot.named : slot.children[std::string(part)];
    if (!place) place = std::make_unique<Slot>();
    return *place;
}

std::string shown(std::string_view text) { return "'" + std::string(text.substr(0, 80)) + "'"; }

// The path of a row in another section that ends with this key.
std::optional<std::string_view> same_key_elsewhere(std::string_view key) {
    for (const auto& row : table()) {
        if (row.path.ends_with(key) && row.path.size() > key.size() &&
            row.path[row.path.size() - key.size() - 1] == '.')
            return row.path;
    }
    return std::nullopt;
}

std::string as_kebab(std::string_view environment_part) {
    std::string out;
    for (const char c : environment_part) out += c == '_' ? '-' : base::lower(c);
    return out;
}

// Parses "[a, b]" or "a,b".
std::vector<std::string> list_of(std::string_view text) {
    text = base::trim(text);
    if (text.starts_with("[") && text.ends_with("]") && text.size() >= 2)
        text = base::trim(text.substr(1, text.size() - 2));
    std::vector<std::string> items;
    if (text.empty()) return items;
    for (const auto& item : split(text, ",")) items.emplace_back(base::trim(item));
    return items;
}

// The value of a token's claim may contain commas, as in "CN=login,O=Shop", so only brackets make it a list.
std::vector<std::string> items_for(const Row& row, const std::string& text) {
    const bool keeps_commas =
        row.path.ends_with(".issuer") || row.path.ends_with(".audience") || row.path.ends_with(".jwks-url");
    return keeps_commas && !text.starts_with('[') ? std::vector{text} : list_of(text);
}

// True for numbers and flags.
bool is_plain(const Row* row) {
    return row && row->kind != Kind::text && row->kind != Kind::secret && row->kind != Kind::list &&
           row->kind != Kind::choice;
}

// True if the row expects a string, but some YAML parsers would read the scalar as a number, flag or date.
bool means_another_type(const Node& scalar, const Row* row) {
    if (row && row->adapter && row->kind == Kind::list) return false;  // such as a list of statuses
    if (row && row->path.ends_with(".<key>")) return false;            // its type is not declared
    if (scalar.quoted || is_plain(row) || !reads_as_other_type(scalar.text)) return false;
    if (row)
        return row->kind != Kind::choice ||
               std::ranges::find(row->choices, lower_case(scalar.text)) == row->choices.end();
    // The type of a driver's key is not known yet, so flags are accepted.
    const auto flag = standard_spelling({.path = {}, .kind = Kind::flag}, scalar.text);
    return flag != "true" && flag != "false";
}

// Splits a dotted key into the path of a value (if `leaf`) or of a section. Names may contain dots themselves, so every
// split is tried; the shortest name wins.
bool split_dotted(const Slot& slot, std::string_view rest, bool leaf, std::vector<std::string>& parts) {
    constexpr std::size_t longest_key = 512;
    if (rest.size() > longest_key) return false;
    for (auto dot = rest.find('.');; dot = rest.find('.', dot + 1)) {
        const bool last = dot == std::string_view::npos;
        const auto part = rest.substr(0, dot);
        const auto found = slot.children.find(part);
        const Slot* next = found != slot.children.end() ? found->second.get() : slot.named.get();
        parts.emplace_back(part);
        if (last && !part.empty() && (next ? (next->row != nullptr) == leaf : slot.driver && leaf)) return true;
        if (!last && next && split_dotted(*next, rest.substr(dot + 1), leaf, parts)) return true;
        parts.pop_back();
        if (last) return false;
    }
}

/// The rows of the table, then those of the adapters.
std::vector<const Row*> rows_below(const Slot& root) {
    std::vector<const Row*> rows;
    for (const Row& row : table()) rows.push_back(&row);
    for (std::vector<const Slot*> open{&root}; !open.empty();) {
        const Slot* slot = open.back();
        open.pop_back();
        if (slot->row && slot->row->adapter) rows.push_back(slot->row);
        if (slot->named) open.push_back(slot->named.get());
        for (const auto& [name, below] : slot->children) open.push_back(below.get());
    }
    return rows;
}

/// Moves an operation's key from a section of an adapter to `operations.<name>`.
void move_to_operation(Written& written) {
    if (!written.row || !written.row->operation || written.path[0] == "operations") return;
    const auto own_parts = std::ranges::count(written.row->path, '.') + 1;
    if (std::ssize(written.path) == own_parts) return;
    const auto name = written.path.end() - own_parts - 1;
    written.section = dotted({written.path.begin(), name});
    written.path.erase(written.path.begin() + 1, name);
    written.path[0] = "operations";
}

bool is_empty_section(const Node& node) {
    return node.kind == Node::Kind::nothing || (node.kind == Node::Kind::map && node.members.empty());
}

bool is_java_class(std::string_view name) {
    return name.find('.') != std::string_view::npos && name.find(':') == std::string_view::npos;
}

}  // namespace

std::string dotted(const std::vector<std::string>& path) {
    std::string out;
    for (const auto& part : path) out += (out.empty() ? "" : ".") + part;
    return out;
}

std::vector<std::string_view> Slot::names() const {
    std::vector<std::string_view> out;
    out.reserve(children.size());
    for (const auto& [name, slot] : children) out.push_back(name);
    return out;
}

void plant(Slot& root, std::string_view path, const Row& row) {
    Slot* slot = &root;
    for (const auto& part : split(path, ".")) slot = &child(*slot, part);
    slot->row = &row;
}

void plant_table(Slot& root) {
    for (const auto& row : table()) {
        plant(root, row.path, row);
        if (row.operation) plant(root, "operations.<name>." + std::string(row.path), row);
    }
    root.children["datasources"]->named->driver = true;
    root.children["lock"]->driver = true;
    root.children["locks"]->named->driver = true;
}

const Slot& slots() {
    static const Slot root = [] {
        Slot made;
        plant_table(made);
        return made;
    }();
    return root;
}

// ---- the file

void SourceMerger::walk(const Node& node, const Slot& slot, std::vector<std::string>& path) {
    if (node.kind == Node::Kind::nothing) return;
    if (node.kind != Node::Kind::map) {
        return blame(node.at,
                     shown(path.empty() ? "idempotent" : dotted(path)) + " must be a map of keys, not a single value",
                     "write its keys below it, indented");
    }
    for (const auto& [key, value] : node.members) {
        if (key.kind == Node::Kind::scalar && !(key.text == "<<" && !key.quoted)) member(key, value, slot, path);
    }
}

void SourceMerger::member(const Node& key, const Node& value, const Slot& slot, std::vector<std::string>& path) {
    if (dotted_member(key, value, slot, path)) return;
    const auto found = slot.children.find(key.text);
    const Slot* next = found != slot.children.end() ? found->second.get() : slot.named.get();
    if (!next && !slot.driver) return unknown(key, slot, path);
    if (next && found == slot.children.end() && !good_name(path, key.text, key.at)) return;
    path.push_back(key.text);
    if (next && !next->row) {
        // A secret turns its section's feature on. Without one, the feature would be off although the file names it.
        if (path.back() == "receipts" && next->children.contains("secret") && is_empty_section(value))
            blame(key.at, shown(dotted(path)) + " has no secret", "write secret: ${NEBIS_RECEIPTS_SECRET} below it");
        walk(value, *next, path);
    } else if (value.kind == Node::Kind::nothing) {
        blame(key.at, shown(dotted(path)) + " has no value",
              next && (next->row->path.starts_with("business-fields") || next->row->path.ends_with("-expression"))
                  ? "put the expression in double quotes, because # starts a comment"
                  : hint_for_empty_value(next ? next->row : nullptr));
    } else {
        leaf(value, next ? next->row : nullptr, path);
    }
    path.pop_back();
}

// Reads `a.b: value` as `a: {b: value}`. Returns false if the key is not such a path.
bool SourceMerger::dotted_member(const Node& key, const Node& value, const Slot& slot,
                                 const std::vector<std::string>& path) {
    if (key.text.find('.') == std::string::npos || slot.driver) return false;
    const bool empty = value.kind == Node::Kind::nothing;
    const bool section = empty || value.kind == Node::Kind::map;
    if (slot.named && (section || slot.named->row)) return false;  // a name with dots in it
    std::vector<std::string> parts;
    if (!split_dotted(slot, key.text, empty || !section, parts) &&
        !(empty && split_dotted(slot, key.text, false, parts))) {
        // Go one level down, so that the error can suggest a key there.
        const auto dot = key.text.find('.');
        parts = {key.text.substr(0, dot), key.text.substr(dot + 1)};
        const auto first = slot.children.find(parts[0]);
        if (!slot.named && (first == slot.children.end() || first->second->row)) return false;
    }
    if (parts.size() < 2) return false;
    std::vector<std::string> inner_path = path;
    const Slot* inner = &slot;
    Node inner_key = key;
    inner_key.text = parts.back();
    parts.pop_back();
    for (const auto& part : parts) {
        const auto found = inner->children.find(part);
        if (found == inner->children.end() && !good_name(inner_path, part, key.at)) return true;
        inner = found != inner->children.end() ? found->second.get() : inner->named.get();
        inner_path.push_back(part);
    }
    member(inner_key, value, *inner, inner_path);
    return true;
}

// Appends the scalar to the items of `into`, with its placeholders expanded.
bool SourceMerger::expand(const Node& scalar, Written& into) {
    auto result = expand_placeholders(scalar.text, variables_);
    if (auto* complaint = std::get_if<Complaint>(&result)) {
        Location at = scalar.at;
        at.column += complaint->offset + (scalar.quoted ? 1 : 0);
        blame(std::move(at), shown(dotted(into.path)) + " " + complaint->what, std::move(complaint->hint));
        return false;
    }
    auto& expansion = std::get<Expansion>(result);
    into.expanded = into.expanded || expansion.from_variable;
    if (expansion.has_placeholder && !into.value.list && into.row && into.row->kind == Kind::list)
        into.value = items_for(*into.row, expansion.text);
    else
        into.value.items.push_back(std::move(expansion.text));
    return true;
}

void SourceMerger::leaf(const Node& node, const Row* row, const std::vector<std::string>& path) {
    const auto name = shown(dotted(path));
    const auto unclear = [&](const Node& scalar) {
        if (!means_another_type(scalar, row)) return false;
        // A driver's own key may hold a password, so its value isn't shown.
        const bool show = row && row->kind != Kind::secret;
        blame(scalar.at,
              "the value of " + name + (show ? ", " + scalar.text + "," : "") +
                  " is not read as a string by every YAML parser",
              row && row->kind == Kind::choice ? "one of: " + type_text(*row) : "put it in double quotes");
        return true;
    };
    Written written{row, path, Value(), node.at, Source::file, node.quoted};
    switch (node.kind) {
        case Node::Kind::nothing: return;
        case Node::Kind::map:
            return blame(node.at, name + " must be one value, not a map",
                         row ? "expected: " + type_text(*row) : "write key: value");
        case Node::Kind::scalar:
            if (!unclear(node) && expand(node, written)) add(std::move(written));
            return;
        case Node::Kind::list: break;
    }
    written.value.list = true;
    for (const auto& item : node.items) {
        if (item.kind != Node::Kind::scalar)
            return blame(item.at, "the items of " + name + " must be strings",
                         "expected: " + (row ? type_text(*row) : "text"));
        // A file under `forgeadmin` may also serve the Java component. Ignoring such a name never repeats an effect.
        if (original_root_ && !keep_java_classes_ && path.back() == "retryable-exceptions" &&
            is_java_class(item.text) && !item.text.starts_with("${")) {
            warnings_.push_back({item.at, shown(item.text) + " is the name of a Java class and is ignored",
                                 "list the C++ types that your handlers throw"});
        } else if (unclear(item) || !expand(item, written)) {
            return;
        }
    }
    add(std::move(written));
}

void SourceMerger::unknown(const Node& key, const Slot& slot, const std::vector<std::string>& path) {
    const auto names = slot.names();
    std::string hint;
    if (const auto elsewhere = same_key_elsewhere(key.text);
        elsewhere && (path.empty() || slots().children.contains(path[0]))) {
        hint = "did you mean '" + std::string(*elsewhere) + "'";
    } else if (const auto near = nearest(key.text, names)) {
        hint = "did you mean '" + std::string(*near) + "'?";
    } else if (path.size() == 2 && path[0] == "operations" && slots().children.contains(key.text)) {
        hint = "it applies to the whole instance, not to one operation";
    } else {
        hint = "docs/reference/configuration.md lists every key";
    }
    blame(key.at, "unknown key " + shown(key.text) + (path.empty() ? "" : " under " + shown(dotted(path))), hint);
}

bool SourceMerger::good_name(const std::vector<std::string>& path, const std::string& name, const Location& at) {
    const auto section = dotted(path);
    std::optional<Complaint> complaint;
    if (section == "operations") {
        complaint = check_operation_name(name);
    } else if (section == "messages.overrides") {
        if (!telemetry::message_of(name)) {
            std::vector<std::string_view> ids;
            for (const auto& row : telemetry::message_table()) ids.push_back(row.id);
            const auto near = nearest(name, ids);
            complaint = Complaint{"is not a message id", near ? "did you mean '" + std::string(*near) + "'?"
                                                              : "docs/reference/configuration.md lists their ids"};
        }
    } else if (section == "token.keys" || section == "seal.keys") {
        complaint = check_plain_name(name);
        if (!complaint && (name.size() > 16 || name.find('.') != std::string::npos))
            complaint = Complaint{"is not a valid key id", ""};
        if (complaint) complaint->hint = "use 1 to 16 ASCII letters, digits, _ and -";
    } else {
        complaint = check_plain_name(name);
    }
    if (complaint) blame(at, shown(name) + " " + complaint->what, complaint->hint);
    return !complaint;
}

// ---- environment and flags

// Matches a part of a variable's name to a name that is already set or built in, ignoring case and punctuation. Returns
// `part` if no name matches, and nothing if several do.
std::optional<std::string> SourceMerger::known_name(const std::vector<std::string>& path, std::string_view part) const {
    std::vector<std::string> names;
    if (dotted(path) == "datasources") names.emplace_back("primary");
    if (dotted(path) == "messages.overrides") {
        for (const auto& row : telemetry::message_table()) names.emplace_back(row.id);
    }
    for (const auto& [text, written] : all_) {
        if (written.path.size() > path.size() && std::equal(path.begin(), path.end(), written.path.begin()))
            names.push_back(written.path[path.size()]);
    }
    std::ranges::sort(names);
    names.erase(std::unique(names.begin(), names.end()), names.end());
    if (std::ranges::find(names, part) != names.end()) return std::string(part);
    std::erase_if(names, [&](const std::string& name) { return environment_part(name) != environment_part(part); });
    if (names.size() == 1) return names[0];
    if (names.empty()) return std::string(part);
    return std::nullopt;
}

void SourceMerger::read_environment(const std::map<std::string, std::string>& environment) {
    for (const auto& [variable, value] : environment) {
        if (!variable.starts_with("NEBIS__")) continue;
        const Location at{.source = "environment variable " + variable.substr(0, 200)};
        const Slot* slot = &root_;
        std::vector<std::string> path;
        bool understood = variable.starts_with(environment_prefix) && variable.size() > environment_prefix.size();
        bool ambiguous = false;
        for (const auto& part : understood ? split(std::string_view(variable).substr(environment_prefix.size()), "__")
                                           : std::vector<std::string>{}) {
            const auto next = std::ranges::find_if(
                slot->children, [&](const auto& c) { return environment_part(c.first) == environment_part(part); });
            if (next != slot->children.end()) {
                path.push_back(next->first);
                slot = next->second.get();
            } else if (slot->named && !part.empty()) {
                const auto name = known_name(path, part);
                ambiguous = !name;
                if (!name || !good_name(path, *name, at)) {
                    slot = nullptr;
                    break;
                }
                path.push_back(*name);
                slot = slot->named.get();
            } else if (slot->driver && !part.empty()) {
                path.push_back(as_kebab(part));
                static const Slot drivers_key;
                slot = &drivers_key;
            } else {
                understood = false;
                break;
            }
        }
        if (ambiguous) {
            blame(at, "this name matches several configured names", "write the name in its exact case");
        } else if (!understood || (slot && !slot->row && (!slot->children.empty() || slot->named))) {
            std::vector<std::string> names;
            for (const Row* row : rows_below(root_)) names.push_back(environment_name(row->path));
            const std::vector<std::string_view> views(names.begin(), names.end());
            const auto near = nearest(variable, views);
            blame(at, "no setting has this name",
                  near ? "did you mean " + std::string(*near) + "?"
                       : "docs/reference/configuration.md lists every key, and says how to write it as a variable");
        } else if (slot) {
            text(slot->row, std::move(path), value, at, Source::environment);
        }
    }
}

void SourceMerger::read_sets(const std::vector<std::string>& sets) {
    for (const auto& set : sets) {
        const auto equals = set.find('=');
        std::string_view name = std::string_view(set).substr(0, equals);
        const Location at{.source = "--set " + std::string(name.substr(0, 200))};
        if (equals == std::string::npos) {
            blame(at, "a setting needs a value", "write --set lock-expire-millis=5000");
            continue;
        }
        for (const std::string_view root : {"nebis.idempotent.", "forgeadmin.idempotent."})
            if (name.starts_with(root)) name.remove_prefix(root.size());
        read_dotted(name, set.substr(equals + 1), at, Source::flag);
    }
}

void SourceMerger::read_property(const std::string& name, const std::string& value, const Location& at, bool expanded) {
    read_dotted(name, value, at, Source::file);
    if (const auto written = all_.find(name); written != all_.end()) written->second.expanded = expanded;
}

void SourceMerger::read_dotted(std::string_view name, const std::string& value, const Location& at, Source source) {
    std::vector<std::string> path;
    if (!split_dotted(root_, name, true, path)) {
        std::vector<std::string_view> names;
        for (const Row* row : rows_below(root_)) names.push_back(row->path);
        const auto near = nearest(name, names);
        blame(at, "no setting has this name",
              near ? "did you mean '" + std::string(*near) + "'?" : "docs/reference/configuration.md lists every name");
        return;
    }
    bool good = true;
    std::vector<std::string> before;
    const Slot* slot = &root_;
    for (const auto& part : path) {
        const auto found = slot->children.find(part);
        if (found == slot->children.end() && slot->named) good = good && good_name(before, part, at);
        slot = found != slot->children.end() ? found->second.get() : slot->named.get();
        before.push_back(part);
        if (!slot) break;
    }
    if (good) text(slot ? slot->row : nullptr, std::move(path), value, at, source);
}

void SourceMerger::text(const Row* row, std::vector<std::string> path, const std::string& text, Location at,
                        Source source) {
    Value value = row && row->kind == Kind::list ? Value(items_for(*row, text)) : Value(text);
    add({row, std::move(path), std::move(value), std::move(at), source});
}

void SourceMerger::add(Written written) {
    move_to_operation(written);
    if (written.row && written.row->adapter && written.row->kind == Kind::list && !written.value.list)
        written.value = items_for(*written.row, written.value.items[0]);
    auto path = dotted(written.path);
    if (written.row && !written.value.list)
        written.value.items[0] = standard_spelling(*written.row, written.value.items[0]);
    // The YAML reader reports a key that occurs twice in one map, but dotted keys can set one path from two maps.
    if (const auto first = all_.find(path);
        first != all_.end() && written.source == Source::file &&
        std::ranges::none_of(faults_, [&](const Diagnostic& fault) { return fault.at.line == written.at.line; }))
        blame(written.at, shown(path) + " is set twice",
              "the first one is on line " + std::to_string(first->second.at.line));
    if (written.row && !written.row->alternative.empty()) {
        for (auto other = all_.begin(); other != all_.end();) {
            const auto& [other_path, there] = *other;
            const bool same_value = there.row && there.row != written.row &&
                                    there.row->alternative == written.row->alternative &&
                                    there.path.size() == written.path.size() &&
                                    std::equal(there.path.begin(), there.path.end() - 1, written.path.begin());
            if (same_value && there.source == written.source) {
                blame(written.at, shown(path) + " and " + shown(other_path) + " set the same value",
                      "keep one of them; the other is at " + there.at.text());
            }
            other = same_value && there.source < written.source ? all_.erase(other) : std::next(other);
        }
    }
    all_.insert_or_assign(std::move(path), std::move(written));
}

}  // namespace nebis::config
