// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "schema/introspection.hpp"
#include "sql/admin/schema.hpp"

#include <string>

/// The objects of admin.sql.
namespace nebis::postgres {

/// The record table, and its archive if that is enabled.
driver::AdminTables admin_tables_of(const std::string& table, const ArchiveOptions& archive);

/// An interrupted CREATE INDEX CONCURRENTLY leaves an `unusable` index.
enum class ListIndex : std::uint8_t { missing, unusable, usable };
Result<ListIndex> read_list_index(Connection& connection, const driver::ListedTable& table, Deadline deadline);
Result<driver::AdminFacts> read_admin_facts(Connection& connection, Deadline deadline);

/// Adds what is missing to the plan. Earlier steps create the tables that `catalogue` lacks.
Result<void> plan_admin_schema(driver::SchemaPlan& plan, Connection& connection, const Catalogue& catalogue,
                               const driver::AdminTables& tables, Deadline deadline);

/// The statements that `create-schema` runs in the transaction that creates the tables which `catalogue` lacks.
Result<std::string> admin_schema_of_new_tables(Connection& connection, const Catalogue& catalogue,
                                               const driver::AdminTables& tables, Deadline deadline);

/// For `create-schema` on existing tables: adds the admin objects that it can create without a long wait. It uses
/// `connection` only for reads. `migrate status` reports what it skipped.
void try_create_admin_schema(const Options& options, Connection& connection, const std::string& table,
                             Deadline deadline);

}  // namespace nebis::postgres
