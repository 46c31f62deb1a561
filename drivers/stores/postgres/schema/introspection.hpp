// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "sql/schema_checks.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::postgres {

/// What the system catalogue reports about one record table and the shared tables.
struct Catalogue : driver::SchemaFacts {
    using Column = driver::FoundColumn;
    struct Index {
        std::string name, first_column;
        bool unique_alone = false;  ///< unique on that column alone, neither partial nor deferred
        bool usable = false, primary = false;
    };

    static Result<Catalogue> read(Connection& connection, const std::string& table, Deadline deadline);
    /// Empty if the table does not exist.
    static Result<std::vector<Column>> read_columns(Connection& connection, const std::string& table,
                                                    Deadline deadline);

    const Column* column(std::string_view name) const;
    bool has_index(std::string_view column, bool unique) const;
    const Index* index(std::string_view name) const;

    std::string kind;  ///< pg_class.relkind; empty: no such table
    std::vector<Column> columns;
    std::vector<Index> indexes;
    std::string time_zone;  ///< the server's default time zone for this role
    bool checking = false;  ///< the check constraint of an adoption exists
};

}  // namespace nebis::postgres
