// SPDX-License-Identifier: Apache-2.0
#include "base/ascii.hpp"
#include "errors.hpp"
#include "server_checks.hpp"
#include "sql/archive_options.hpp"

namespace nebis::mysql {
namespace {

/// Statements that need SELECT, INSERT and UPDATE on these columns.
void write_probes(Script& script, const std::string& table, std::string_view columns) {
    script.open("INSERT INTO `").sql(table).sql("` (").sql(columns).sql(") SELECT ").sql(columns);
    script.sql(" FROM `").sql(table).sql("` WHERE FALSE").close();
    script.open("UPDATE `").sql(table).sql("` SET ");
    for (std::string_view rest = columns; !rest.empty();) {
        const std::string_view column = base::next_piece(rest, ',');
        script.sql(column).sql("=").sql(column).sql(rest.empty() ? "" : ",");
    }
    script.sql(" WHERE FALSE").close();
}

void write_record_probes(Script& script, const std::string& table) {
    write_probes(script, table, record_columns);
    script.open("DELETE FROM `").sql(table).sql("` WHERE FALSE").close();
}

}  // namespace

Result<void> verify_rights(Connection& connection, const std::string& table, bool archive, Deadline deadline) {
    Script script;
    write_record_probes(script, table);
    if (archive) write_record_probes(script, driver::archive_of(table));
    write_probes(script, "idempotent_key_rule", "operation,digest,update_time");
    write_probes(script, "idempotent_meta", "name,value");
    auto probed = connection.run(script, deadline);
    // A lock that a backup or an ALTER TABLE holds says nothing about privileges.
    if (probed || is_lock_fault(probed.error())) return {};
    return std::move(probed).error();
}

}  // namespace nebis::mysql
