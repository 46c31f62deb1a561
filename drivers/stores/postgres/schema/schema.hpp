// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "exclusive_lock.hpp"
#include "schema/introspection.hpp"

#include <span>
#include <string>
#include <string_view>

namespace nebis::postgres {

/// [a-z0-9_]{1,55}: a table name is part of a statement's text, so it can't be data (B104); its indexes and its
/// archive add to it.
bool good_table_name(std::string_view table) noexcept;
Error bad_table_name();

std::string schema_sql(std::string_view table);
std::string archive_sql(std::string_view table);

/// What schema.sql says about a column of the record table.
struct ColumnRule {
    std::string_view name, type;
    bool required;
    const char* fallback = nullptr;  ///< its default, as SQL
};
std::span<const ColumnRule> column_rules() noexcept;

/// The statements of schema.sql that make the shared tables which the catalogue lacks.
std::string missing_shared_tables(const Catalogue& catalogue);
/// The statements of schema.sql for all that the catalogue lacks; empty if that is nothing.
std::string missing_schema(const Catalogue& catalogue, const std::string& table);

/// The lock of whoever makes or changes tables, one for the whole database. Tries for at most `wait`; it never waits
/// inside the server, for whoever waits there holds a snapshot that CREATE INDEX CONCURRENTLY waits for.
/// **Errors**: `overloaded` "schema-lock".
Result<std::unique_ptr<ExclusiveLock>> lock_schema(const Options& options, Connection& connection,
                                                   std::chrono::milliseconds wait, Deadline deadline);

/// Makes what the search path lacks; changes nothing that is there. If nothing is missing, it only reads. Several
/// instances may do it at a time.
Result<void> create_schema(Connection& connection, const std::string& table, bool archive, Deadline deadline);

/// Checks the clock, that the server is writable, the role's rights, that the tables are logged, that columns, key and
/// indexes are as schema.sql makes them, and the schema's version.
Result<void> verify_schema(Connection& connection, const std::string& table, bool archive, Deadline deadline);

}  // namespace nebis::postgres
