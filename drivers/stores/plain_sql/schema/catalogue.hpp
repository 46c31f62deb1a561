// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "sql/admin/schema.hpp"
#include "transaction.hpp"

#include <set>

/// Reads which tables, columns and indexes exist, and compares them with the schema files.
namespace nebis::plain_sql {

struct SchemaFiles {
    const char *schema, *archive, *admin;
};
const SchemaFiles& schema_files(const Dialect& dialect);

driver::AdminTables admin_tables_of(const Database& database, const Dialect& dialect);

struct Catalogue : driver::SchemaFacts {
    std::set<std::string, std::less<>> tables;  ///< those that this store uses
    std::vector<std::string> versions;          ///< for `driver::check_versions`
    driver::AdminFacts admin;
};
Catalogue read_catalogue(Transaction& transaction);

bool has_list_index(Transaction& transaction, const driver::ListedTable& table);

/// Returns the first difference between the record table, which must exist, and schema.sql.
std::optional<Error> first_difference(Transaction& transaction);

}  // namespace nebis::plain_sql
