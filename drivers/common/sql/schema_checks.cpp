// SPDX-License-Identifier: Apache-2.0
#include "sql/schema_checks.hpp"

#include "sql/archive_options.hpp"
#include "sql/schema_text.hpp"

#include <charconv>
#include <utility>

namespace nebis::driver {

Error schema_error(std::string message, std::string detail, const char* code, const char* hint) {
    return Error(ErrorKind::misconfigured, std::move(message), std::move(detail), hint).with_code(code);
}

Error clock_not_set(std::string_view whose, const char* code) {
    return schema_error(std::string(whose) + " clock is set to a date before 2020", {}, code,
                        "correct the clock and enable NTP");
}

bool TableNameRule::allows(std::string_view table) const noexcept {
    const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
    return !table.empty() && table.size() <= longest && !is_digit(table.front()) &&
           std::ranges::all_of(table, [&](char c) { return (c >= 'a' && c <= 'z') || is_digit(c) || c == '_'; }) &&
           (reserved_prefix.empty() || !table.starts_with(reserved_prefix)) &&
           !(has_archive && table.ends_with(archive_suffix));
}

Error TableNameRule::error() const {
    std::string hint = "use [a-z0-9_], at most " + std::to_string(longest) + " characters, not starting with a digit";
    if (!reserved_prefix.empty()) hint.append(" or ").append(reserved_prefix);
    if (has_archive) hint.append(", not ending in ").append(archive_suffix);
    return schema_error("not a table name", {}, "table-name", hint.c_str());
}

void SchemaFacts::add_meta_row(const std::string& table, std::string_view name, std::int64_t value) {
    const std::string own = table + "/schema";
    if (name == own + "/" + std::to_string(newest_schema)) checksum = value;
    if (name != "schema" && name != own) return;
    version = std::max(version, static_cast<int>(value));
    table_version_ |= name == own;
    older_version_ |= value < newest_schema;
}

std::optional<SchemaState> SchemaFacts::foreign_state(std::string_view schema_text) const {
    if (version > newest_schema) return SchemaState::newer;
    if (checksum != 0 && checksum != schema_checksum(schema_text)) return SchemaState::altered;
    return std::nullopt;
}

Result<void> check_versions(std::span<const std::string> versions, const char* code) {
    if (versions.empty()) return schema_error("the schema has no version", {}, code);
    const std::string newest = std::to_string(newest_schema);
    for (const std::string& text : versions) {
        if (text == newest) continue;
        std::int64_t version = newest_schema;
        std::from_chars(text.data(), text.data() + text.size(), version);
        return schema_error("the schema has version " + text + ", but this program needs version " + newest, {}, code,
                            version < newest_schema ? migrate_hint : "use the release that created the schema");
    }
    return {};
}

Result<void> check_columns(const std::string& table, std::span<const ColumnRule> rules,
                           std::span<const FoundColumn> columns, const char* code) {
    for (const ColumnRule& rule : rules) {
        const std::string name = "the column " + table + "." + std::string(rule.name);
        const auto found = std::ranges::find(columns, rule.name, &FoundColumn::name);
        if (found == columns.end()) return schema_error(name + " is missing", {}, code);
        if (found->type != rule.type)
            return schema_error(name + " must be " + std::string(rule.type), "it is '" + found->type + "'", code);
        if (rule.required && !found->required) return schema_error(name + " must be NOT NULL", {}, code);
    }
    return {};
}

std::string extra_column_message(const std::string& column) {
    return column + " must have a value, but Nebis does not write it";
}

}  // namespace nebis::driver
