// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/migrate.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Checks of table names, versions and columns. Each SQL store runs its own queries and passes the results here.
/// Every error is `misconfigured`; `code` is the driver's error code.
namespace nebis::driver {

inline constexpr const char* migrate_hint = "run `nebis migrate up`; `nebis migrate plan` shows what it would do";

Error schema_error(std::string message, std::string detail, const char* code, const char* hint = migrate_hint);

/// Leases and retention periods are measured with this clock. `whose` is, for example, "the MySQL server's".
Error clock_not_set(std::string_view whose, const char* code);

/// A table name becomes part of SQL text, so it is restricted to [a-z0-9_] and may not start with a digit.
struct TableNameRule {
    std::size_t longest;               ///< leaves room for the suffixes of indexes, triggers and derived tables
    std::string_view reserved_prefix;  ///< empty if the database reserves none
    bool has_archive;                  ///< the name may not end in `archive_suffix`

    bool allows(std::string_view table) const noexcept;
    Error error() const;
};

/// Which tables exist besides the record table, and what idempotent_meta records about it.
class SchemaFacts {
public:
    /// Takes one row of idempotent_meta. Ignores rows that do not concern the schema of `table`.
    void add_meta_row(const std::string& table, std::string_view name, std::int64_t value);
    /// True if the newest version is recorded for this table and for the shared tables, with a checksum.
    bool version_recorded() const noexcept { return table_version_ && !older_version_ && checksum != 0; }
    /// `newer` or `altered` if another release created the schema. `schema_text` is the store's schema.sql.
    std::optional<SchemaState> foreign_state(std::string_view schema_text) const;

    bool key_rule = false, meta = false, archive = false;
    int version = 0;            ///< the highest that is recorded
    std::int64_t checksum = 0;  ///< 0 if none is recorded

private:
    bool table_version_ = false, older_version_ = false;
};

/// `versions` are the values of 'schema' and '<table>/schema' in idempotent_meta.
Result<void> check_versions(std::span<const std::string> versions, const char* code);

/// A column of the record table as schema.sql defines it.
struct ColumnRule {
    std::string_view name, type;
    bool required;
    const char* fallback = nullptr;  ///< its default, as SQL
};

/// A column as the database reports it.
struct FoundColumn {
    std::string name, type;
    bool required = false, has_default = false;
};

/// Fails on the first column that is missing, has another type or lacks NOT NULL.
Result<void> check_columns(const std::string& table, std::span<const ColumnRule> rules,
                           std::span<const FoundColumn> columns, const char* code);

/// True for an additional NOT NULL column without a default, which would make every insert fail.
inline bool blocks_inserts(const FoundColumn& column, std::span<const ColumnRule> rules) {
    return column.required && !column.has_default &&
           std::ranges::find(rules, column.name, &ColumnRule::name) == rules.end();
}

inline constexpr const char* extra_column_hint = "give it a default, or drop it";
/// `column` is, for example, "the column t.c".
std::string extra_column_message(const std::string& column);

template <class Columns>
Result<void> check_extra_columns(const std::string& table, std::span<const ColumnRule> rules, const Columns& columns,
                                 const char* code) {
    for (const FoundColumn& column : columns)
        if (blocks_inserts(column, rules))
            return schema_error(extra_column_message("the column " + table + "." + column.name), {}, code,
                                extra_column_hint);
    return {};
}

}  // namespace nebis::driver
