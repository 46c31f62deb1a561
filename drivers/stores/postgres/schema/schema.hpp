// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "exclusive_lock.hpp"
#include "schema/introspection.hpp"

#include <span>
#include <string>
#include <string_view>

namespace nebis::postgres {

using driver::ColumnRule;

inline constexpr driver::TableNameRule table_names{55, "pg_", true};
inline bool good_table_name(std::string_view table) noexcept { return table_names.allows(table); }
inline Error bad_table_name() { return table_names.error(); }

std::string schema_sql(std::string_view table);
std::string archive_sql(std::string_view table);
/// The statements of schema.sql that start with `prefix`, one per line.
std::string schema_statements(std::string_view table, const std::string& prefix);

/// The columns of schema.sql.
std::span<const ColumnRule> column_rules() noexcept;

/// The statements of schema.sql that create the missing shared tables.
std::string missing_shared_tables(const Catalogue& catalogue);
/// The statements of schema.sql for everything that is missing; empty if nothing is.
std::string missing_schema(const Catalogue& catalogue, const std::string& table);

/// The arguments of the advisory lock for schema changes.
inline constexpr const char* schema_lock_key = "(hashtextextended('nebis schema', 0))";

/// Takes the database-wide lock for schema changes, polling for at most `wait`. It does not wait inside the server,
/// because a waiting session holds a snapshot, which blocks CREATE INDEX CONCURRENTLY.
/// **Errors**: `overloaded` "schema-lock".
Result<std::unique_ptr<ExclusiveLock>> lock_schema(const Options& options, Connection& connection,
                                                   std::chrono::milliseconds wait, Deadline deadline);

/// Creates what the search path lacks and changes nothing that exists. If nothing is missing, it only reads. Several
/// instances may call it at the same time.
Result<void> create_schema(Connection& connection, const std::string& table, const ArchiveOptions& archive,
                           Deadline deadline);

/// Checks the clock, that the server is writable, the role's privileges, that the tables are logged, that columns, key
/// and indexes match schema.sql, and the schema's version.
Result<void> verify_schema(Connection& connection, const std::string& table, bool archive, Deadline deadline);

}  // namespace nebis::postgres
