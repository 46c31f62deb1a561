// SPDX-License-Identifier: Apache-2.0
#include "incomplete_rollback.hpp"

namespace nebis::mysql {
namespace {

/// MariaDB gives the same warning for a temporary table that a transaction created or changed.
bool created_temporary_table(Connection& connection, Deadline deadline) {
    const auto counter = connection.query("SHOW SESSION STATUS LIKE 'Com_create_temporary_table'", deadline);
    return counter && counter->size() == 1 && counter->number(0, 1) != 0;
}

}  // namespace

std::optional<Error> explain_incomplete_rollback(Connection& connection, Deadline deadline) {
    const auto tables = connection.query(
        "SELECT table_schema,table_name,engine FROM information_schema.tables WHERE table_schema NOT IN "
        "('mysql','sys','information_schema','performance_schema') AND engine IN (SELECT engine FROM "
        "information_schema.engines WHERE transactions<>'YES') ORDER BY update_time DESC LIMIT 5",
        deadline);
    if (tables && tables->size() == 0 && created_temporary_table(connection, deadline)) return std::nullopt;
    std::string suspects;
    for (std::size_t row = 0; tables && row < tables->size(); ++row) {
        suspects.append(row == 0 ? "" : ", ").append(tables->bytes(row, 2)).append(" table ");
        suspects.append(tables->bytes(row, 0)).append(".").append(tables->bytes(row, 1));
    }
    if (suspects.empty()) suspects = "a table in an engine such as MyISAM, Aria or MEMORY";
    return Error(ErrorKind::maybe_applied,
                 "the rollback was incomplete: the `atomic` handler wrote a table without transactions (" + suspects +
                     ")",
                 {}, "check the effect and settle the record; convert the table with ALTER TABLE … ENGINE=InnoDB")
        .with_code("mysql-incomplete-rollback");
}

}  // namespace nebis::mysql
