// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connection.hpp"
#include "nebis/migrate.hpp"

#include <string>
#include <vector>

/// Adopts a record table that does not match schema.sql: one created from the DDL of the original design, or an
/// incomplete one. SQLite cannot alter a column, so the rows are copied into a new table and the old one stays as
/// `<table>_before`.
namespace nebis::sqlite {

class TableAdoption {
public:
    /// Reads the table's columns and its key.
    static Result<TableAdoption> look(Connection& connection, const std::string& table);

    bool there() const noexcept { return !columns_.empty(); }
    bool needs_copy() const noexcept { return !wrong_.empty(); }
    /// One sentence for each difference from schema.sql.
    const std::vector<std::string>& wrong() const noexcept { return wrong_; }
    /// Returns what prevents the adoption. Scans the whole table if it must be copied.
    Result<std::vector<SchemaObstacle>> obstacles(Connection& connection) const;

    std::string before() const { return table_ + "_before"; }
    SchemaStep set_aside() const;
    SchemaStep copy() const;

    /// Registers the SQL functions that `copy` calls.
    static int add_functions(Connection& connection);

private:
    struct Column {
        std::string name, type;
        bool required = false;
    };
    const Column* column(std::string_view name) const;
    std::string value_of(std::string_view name) const;
    std::string millis_of(std::string_view name) const;
    std::string key() const;

    std::string table_;
    std::vector<Column> columns_;
    std::vector<std::string> wrong_;
    bool ours_ = false;  ///< trace_id is a BLOB: the table already has the Nebis format
};

}  // namespace nebis::sqlite
