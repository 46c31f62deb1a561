// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connection.hpp"
#include "sql/admin/schema.hpp"

#include <string>

/// The objects of admin.sql.
namespace nebis::sqlite {

inline driver::ListedTable listed(const std::string& table) { return {table, table + "_listing"}; }

Result<driver::AdminFacts> read_admin_facts(Connection& connection);
Result<bool> has_list_index(Connection& connection, const std::string& table);

/// Adds what is missing to the plan. `connection` is null while the file does not exist. Set `rebuilt` if earlier steps
/// of the plan create the record table.
Result<void> plan_admin_schema(driver::SchemaPlan& plan, Connection* connection, const std::string& table,
                               bool rebuilt);

/// For `create-schema`, inside its write transaction. It changes nothing if it fails; `migrate status` reports that.
void try_create_admin_schema(Connection& connection, const std::string& table);

}  // namespace nebis::sqlite
