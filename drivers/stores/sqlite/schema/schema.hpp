// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connection.hpp"
#include "sql/schema_checks.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::sqlite {

using driver::ColumnRule;

inline constexpr driver::TableNameRule table_names{63, "sqlite_", false};
inline bool good_table_name(std::string_view table) noexcept { return table_names.allows(table); }
inline Error bad_table_name() { return table_names.error(); }

/// The text of schema.sql for this table.
std::string schema_sql(std::string_view table);

/// The columns of schema.sql.
std::span<const ColumnRule> column_rules() noexcept;

/// All rows of a query as text; NULL is the empty text.
Result<std::vector<std::vector<std::string>>> query(Connection& connection, const std::string& sql,
                                                    std::string_view bound = {});

/// Returns the name of the unique index on trace_id alone that is not partial and compares bytes.
Result<std::string> find_key(Connection& connection, const std::string& table);

/// **Errors**: `misconfigured` "sqlite-no-index" if no index starts with `column`.
Result<void> verify_index(Connection& connection, const std::string& table, std::string_view column);

/// Creates what is missing and changes nothing that exists.
Result<void> create_schema(Connection& connection, const std::string& table);

/// Checks the clock, that the file is writable and uses write-ahead logging, the schema's version, and that columns,
/// key and indexes match schema.sql.
Result<void> verify_schema(Connection& connection, const std::string& table, StoreMillis now);

}  // namespace nebis::sqlite
