// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "schema/introspection.hpp"
#include "sql/admin/schema.hpp"

#include <string>
#include <vector>

/// The objects of admin.sql.
namespace nebis::mysql {

/// The record table, and its archive if that is enabled.
driver::AdminTables admin_tables_of(const std::string& table, const ArchiveOptions& archive);

/// Adds the list index to the CREATE TABLE of a record table or archive, so that a new table needs no ALTER privilege.
std::string with_list_index(std::string create_table);

Result<bool> has_list_index(Connection& connection, const driver::ListedTable& table, Deadline deadline);
/// The server hides a table on which the user has no privilege. It counts as existing if idempotent_meta records it.
Result<driver::AdminFacts> read_admin_facts(Connection& connection, Deadline deadline);

/// Adds what is missing to the plan. `rebuilt` says that earlier steps create the record table; they also create an
/// archive that `catalogue` lacks.
Result<void> plan_admin_schema(driver::SchemaPlan& plan, Connection& connection, const Catalogue& catalogue,
                               const driver::AdminTables& tables, bool rebuilt, Deadline deadline);

/// For `create-schema`: adds what it can without waiting. It only reads on `connection`. `migrate status` reports what
/// it leaves out.
void try_create_admin_schema(const Options& options, Connection& connection, const std::string& table,
                             Deadline deadline);

}  // namespace nebis::mysql
