// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "sql/schema_checks.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::mysql {

using driver::ColumnRule;

/// The columns of schema.sql. A column's type must start with the rule's `type`.
std::span<const ColumnRule> column_rules() noexcept;

/// What information_schema reports about one record table and the shared tables.
struct Catalogue : driver::SchemaFacts {
    struct Column : driver::FoundColumn {
        std::string kind;  ///< "varchar" where `type` is "varchar(128)"
        bool auto_increment = false;
        std::string collation;
    };
    struct Index {
        std::string name, columns;  ///< "status,expire_time"
        bool unique = false, whole = false;
    };

    static Result<Catalogue> read(Connection& connection, const std::string& table, Deadline deadline);

    const Column* column(std::string_view name) const;
    const Index* index(std::string_view name) const;
    /// The unique index on the whole of trace_id, under any name. Null if there is none.
    const Index* key() const;
    bool there() const { return !kind.empty(); }

    std::string kind;    ///< "BASE TABLE"; empty: no such table
    std::string engine;  ///< "InnoDB"
    std::vector<Column> columns;
    std::vector<Index> indexes;
    bool referred = false;              ///< a foreign key refers to or from this table
    std::vector<std::string> triggers;  ///< those on this table, and those that an adoption left on the old table
    bool copy = false;                  ///< the table `copy_of` exists
    bool before = false;                ///< the table `before_of` exists
};

/// The table that an adoption fills, and the name that it gives to the original table.
std::string copy_of(const std::string& table);
std::string before_of(const std::string& table);

struct SchemaFault {
    std::string message, detail;
    const char* word;
    bool in_rows;            ///< fixing it requires a new table; otherwise an index is enough
    std::string index = {};  ///< the missing index, for "mysql-no-index"
};
/// How the record table differs from schema.sql, most serious difference first.
std::vector<SchemaFault> faults_of(const Catalogue& catalogue, const std::string& table);

}  // namespace nebis::mysql
