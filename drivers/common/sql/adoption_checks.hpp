// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/trace_id.hpp"
#include "sql/schema_checks.hpp"

#include <string>
#include <utility>
#include <vector>

/// Reasons why `nebis migrate up` cannot adopt an existing table. Each store supplies the SQL that detects them.
namespace nebis::driver {

/// Reports the missing columns among those whose values an adoption cannot derive.
template <class HasColumn>
void require_core_columns(std::vector<SchemaObstacle>& found, HasColumn has_column) {
    for (const char* const name : {"trace_id", "biz_type", "status", "expire_time"})
        if (!has_column(name))
            found.push_back({"it has no column " + std::string(name),
                             "if this table has another purpose, name a different one with `--table`"});
}

inline SchemaObstacle extra_column(const FoundColumn& column) {
    return {extra_column_message("its column " + column.name), extra_column_hint};
}

inline SchemaObstacle inconvertible_column(const FoundColumn& column, const ColumnRule& rule) {
    return {
        "its column " + column.name + " of type '" + column.type + "' cannot be converted to " + std::string(rule.type),
        "rename that column, or name another table with `--table`"};
}

inline SchemaObstacle table_in_the_way(const std::string& name) {
    return {"the table " + name + " already exists", "rename it, or drop it"};
}

/// A query that counts the rows with one defect.
struct RowCheck {
    std::string sql, what;
    std::string hint = "correct or delete these rows, or wait until they have expired";

    static RowCheck no_key(std::string sql) { return {std::move(sql), "rows have no trace_id or no biz_type"}; }
    static RowCheck long_key(std::string sql) {
        return {std::move(sql),
                "rows have a trace_id longer than " + std::to_string(identify::max_trace_id) + " bytes"};
    }
    static RowCheck duplicate_key(std::string sql) {
        return {std::move(sql), "keys have more than one row", "for each key, keep only the row with the true outcome"};
    }
    static RowCheck bad_status(std::string sql, const std::string& highest) {
        return {std::move(sql), "rows have a status other than 0 to " + highest};
    }
    static RowCheck future_time(std::string sql, const std::string& column, const std::string& zone) {
        return {std::move(sql), "rows have a " + column + " in the future if it is read as " + zone,
                "give the time zone of the table's times with `--time-zone`"};
    }
};

/// Adds an obstacle to `found` for each check that counts a row. `count` runs a query and returns its result as text.
template <class Count>
Result<std::vector<SchemaObstacle>> run_row_checks(std::vector<SchemaObstacle> found,
                                                   const std::vector<RowCheck>& checks, Count count) {
    for (const auto& [sql, what, hint] : checks) {
        const Result<std::string> rows = count(sql);
        if (!rows) return rows.error();
        if (*rows != "0") found.push_back({*rows + " " + what, hint});
    }
    return found;
}

}  // namespace nebis::driver
