// SPDX-License-Identifier: Apache-2.0
#include "sql/server_errors.hpp"

#include "base/ascii.hpp"
#include "base/number.hpp"
#include "nebis/split.hpp"
#include "sql/schema_checks.hpp"

#include <utility>

namespace nebis::driver {
namespace {

using sql_trait::conflict;
using sql_trait::refusal;
using sql_trait::session_fault;
using sql_trait::transient;

constexpr const char* remove_constraint_hint =
    "compare the table with schema.sql: remove any index, constraint or trigger that rejects records";
constexpr const char* server_log_hint = "check the server's log";

// clang-format off
// Numbers from 3000 to 3999 are MySQL's, from 8000 to 9999 TiDB's, and 309xx are those of a split's triggers. States that
// start with 90 are H2's. A store takes the first row that applies, so a state stands above its class.
constexpr ServerError server_errors[] = {
    {.numbers = "30901", .states = "NB001", .code = shard_moved, .kind = ErrorKind::overloaded,
     .reason = "this key has moved to another shard",
     .hint = "list all `shards` of the operation in the configuration of every instance"},
    {.numbers = "30902", .states = "NB002", .code = shard_closed, .kind = ErrorKind::overloaded,
     .reason = "this key is moving to another shard", .hint = "try again in a moment"},

    // Other transactions
    {.numbers = "1205 3572", .states = "55P03 HYT00 90131", .traits = transient | conflict, .code = "lock-timeout",
     .kind = ErrorKind::overloaded, .reason = "another transaction holds a lock on the row",
     .hint = "keep transactions that touch records short; information_schema.innodb_trx or pg_stat_activity shows the "
             "holder"},
    {.numbers = "1213 1614", .states = "40P01", .traits = transient | conflict, .code = "deadlock",
     .kind = ErrorKind::overloaded,
     .reason = "the transaction deadlocked with another one, or conflicted with one on another cluster node",
     .hint = "other programs must lock records in key order, or not lock them"},
    {.numbers = "1467", .code = "auto-increment", .plain_code = "deadlock", .kind = ErrorKind::overloaded,
     .reason = "the server could not allocate an AUTO_INCREMENT `id`",
     .hint = "an INSERT … SELECT or LOAD DATA into the table blocks all other inserts, unless "
             "`innodb_autoinc_lock_mode` is 2; otherwise check whether `id` has reached its maximum"},
    {.numbers = "3101", .traits = transient | conflict, .code = "certification", .plain_code = "deadlock",
     .kind = ErrorKind::overloaded, .reason = "the transaction conflicted with one on another member of the group",
     .hint = "try again; conflicts are rarer when all instances use the same member"},
    {.states = "40003", .traits = session_fault, .code = "lost", .kind = ErrorKind::maybe_applied,
     .reason = "the server does not know whether the statement completed"},
    {.numbers = "1020 8002 8022 8028 9007", .states = "40", .traits = transient | conflict, .code = "serialization",
     .plain_code = "deadlock", .kind = ErrorKind::overloaded, .reason = "the transaction conflicted with another one",
     .hint = "keep other transactions on the record table short"},
    {.numbers = "1397 1402 1613", .code = "rolled-back", .kind = ErrorKind::overloaded,
     .reason = "the server rolled the transaction back", .hint = "keep transactions short; check the server's log",
     .interrupts = true},

    // The session and the server
    {.numbers = "1969 3024", .states = "57014", .traits = transient | conflict, .code = "statement-timeout",
     .reason = "the statement timed out",
     .hint = "check for a slow disk, bloat or a lock; `statement-timeout-millis` sets the limit of a native driver",
     .interrupts = true},
    {.numbers = "1317", .traits = transient | conflict, .code = "killed",
     .reason = "another session killed the statement", .interrupts = true},
    {.numbers = "1053 1927 4031", .states = "57P", .traits = transient | session_fault, .code = "shutdown",
     .plain_code = {}, .reason = "the server is starting or stopping, or it ended the session"},
    {.states = "25P03", .code = "idle", .plain_code = {}, .reason = "the server ended an idle transaction"},
    {.states = "08", .traits = transient | session_fault, .code = "connection", .plain_code = {},
     .reason = "the connection failed"},
    {.numbers = "1180 1401", .code = "lost", .kind = ErrorKind::maybe_applied, .reason = "the commit failed partway",
     .hint = server_log_hint, .names_only = true},
    {.numbers = "1290 1792 1836 3100", .states = "25006 90097", .traits = transient, .code = "readonly",
     .kind = ErrorKind::misconfigured, .reason = "the server is read-only",
     .hint = "point `address` or the URL at the primary; a replica or standby cannot store records"},
    {.numbers = "1047", .traits = transient, .code = "cluster", .reason = "this node of the cluster is not ready",
     .hint = "list several nodes in `address` or the URL, or wait until this one has joined", .interrupts = true},
    {.numbers = "1021 1114", .states = "53100", .traits = transient, .code = "full",
     .reason = "the disk or the tablespace is full", .hint = "free space on the server's disk"},
    {.numbers = "3 5 28 1026 1030", .states = "58", .traits = transient | session_fault, .code = "io",
     .reason = "the server reported a disk I/O error", .hint = server_log_hint, .interrupts = true},
    {.numbers = "1040 1203 1226", .states = "53300", .traits = transient, .code = "connections",
     .plain_code = "resources", .kind = ErrorKind::overloaded, .reason = "too many connections",
     .hint = "raise `max_connections` of the server or of the user, or run fewer instances: each opens three"},
    {.numbers = "1206", .states = "53", .traits = transient | session_fault, .code = "resources",
     .kind = ErrorKind::overloaded, .reason = "the server is out of a resource",
     .hint = "check the server's memory, and on PostgreSQL `max_locks_per_transaction`"},
    {.numbers = "1037 1038 1041 1135", .traits = transient, .code = "resources", .kind = ErrorKind::overloaded,
     .reason = "the server is out of a resource", .hint = "check the server's memory", .interrupts = true},
    {.numbers = "126 127 144 145 1034 1035 1194 1195 1712 8133 8141", .states = "XX001 90030", .code = "corrupt",
     .kind = ErrorKind::corrupt, .reason = "the data is damaged",
     .hint = "stop the service, keep a copy of the data, and restore a backup"},
    {.states = "XX002", .code = "corrupt", .kind = ErrorKind::corrupt, .reason = "an index is damaged",
     .hint = "REINDEX the record table"},

    // The row
    {.numbers = "1118 1153 8004 8025", .states = "54", .code = "toobig", .kind = ErrorKind::rejected_input,
     .reason = "the row is too large", .hint = "store smaller bodies, or on MySQL raise `max_allowed_packet`"},
    {.numbers = "1264 1292 1300 1366 1406 3988", .states = "22", .traits = refusal, .code = "data",
     .kind = ErrorKind::rejected_input, .reason = "a value cannot be stored",
     .hint = "operation and instance must be UTF-8 text of at most 255 characters, without zero bytes"},
    {.numbers = "1062 1586", .states = "23505", .traits = refusal, .code = "duplicate", .postgres_code = {},
     .kind = ErrorKind::misconfigured, .reason = "an additional unique index rejected the row",
     .hint = remove_constraint_hint},
    {.numbers = "1048", .states = "23502", .traits = refusal, .code = "guard", .postgres_code = {},
     .kind = ErrorKind::misconfigured, .reason = "a column must not be null", .hint = remove_constraint_hint},
    {.numbers = "1216 1364 1442 1452 1644 3819 4025", .states = "23 38 P0", .code = "constraint",
     .kind = ErrorKind::misconfigured, .reason = "an additional constraint or trigger rejected the row",
     .hint = remove_constraint_hint},

    // The set-up
    {.numbers = "1044 1142 1143 1227 1370 1419 8121", .states = "42501 90096", .code = "permission",
     .kind = ErrorKind::misconfigured, .reason = "a privilege is missing",
     .hint = "grant SELECT, INSERT, UPDATE and DELETE on the record table and its archive, and SELECT, INSERT and "
             "UPDATE on idempotent_key_rule and idempotent_meta; `create-schema` needs CREATE while a table is missing",
     .names_only = true},
    {.numbers = "1146", .states = "42P01 42S02 42S03 42S04", .code = "no-table", .kind = ErrorKind::misconfigured,
     .reason = "a table is missing", .hint = migrate_hint, .names_only = true},
    {.numbers = "1054", .states = "42703 42S22", .code = "column", .kind = ErrorKind::misconfigured,
     .reason = "a column is missing", .hint = migrate_hint, .names_only = true},
    {.numbers = "1176", .states = "42P10", .code = "no-key", .postgres_code = {}, .kind = ErrorKind::misconfigured,
     .reason = "an index is missing", .hint = migrate_hint, .names_only = true},
    {.states = "42", .code = "schema", .plain_code = {}, .kind = ErrorKind::misconfigured,
     .reason = "the table does not match schema.sql", .hint = migrate_hint},
    {.numbers = "1064 1193 1235", .states = "42 0A", .plain_code = "syntax", .kind = ErrorKind::misconfigured,
     .reason = "a statement is not supported",
     .hint = "compare the table with schema.sql, and bypass any proxy that rewrites SQL"},
    {.states = "3F", .code = "schema", .plain_code = "database", .kind = ErrorKind::misconfigured,
     .reason = "the search path contains no existing schema",
     .hint = "set the user's search_path to a schema that exists", .names_only = true},
    {.numbers = "1046 1049", .states = "3D", .code = "database", .kind = ErrorKind::misconfigured,
     .reason = "the database does not exist", .hint = "check `database`, or the database in the URL",
     .names_only = true},
    {.numbers = "1045 1130 1698 1820 1862 2059 2060 3118 3159 4151", .code = "login", .plain_code = {},
     .kind = ErrorKind::misconfigured, .reason = "the login was refused",
     .hint = "check `username`, `password` or `password-file`, `tls`, and the server's users", .names_only = true},
    {.states = "28", .code = "login", .plain_code = {}, .kind = ErrorKind::misconfigured,
     .reason = "the login was refused",
     .hint = "check `username`, `password` or `password-file`, and the server's pg_hba.conf"},
    {.numbers = "1665", .code = "binlog", .kind = ErrorKind::misconfigured,
     .reason = "the server uses statement-based replication",
     .hint = "set `binlog_format` of the server to ROW or MIXED"},

    // Further traits of the application's statements. A refusal can free a key, so it lists only what is certain.
    // Invalid data, a constraint, syntax or rights, a trigger's error, a deadlock, a lock, or a read-only server:
    {.numbers = "1205 1265 1290 1364 3572 3819", .states = "21 23 42 45 P0001 40001 40P01 55P03 25006",
     .traits = refusal},
    // A routine's SIGNAL with any state, a cursor without a row, and a CASE without a branch:
    {.numbers = "1329 1339 1643 1644", .traits = refusal},
    {.states = "25P03 25P04", .traits = transient | session_fault},
    {.states = "XX", .traits = session_fault},
    {.states = "57 HYT01 90067 90121", .traits = transient},
    {.states = "70100", .traits = transient | conflict},
};
// clang-format on

template <class Matches>
bool has_item(std::string_view list, Matches matches) {
    while (!list.empty())
        if (matches(base::next_piece(list, ' '))) return true;
    return false;
}

bool has_number(const ServerError& error, int number) {
    return has_item(error.numbers, [&](std::string_view item) { return base::parse_number<int>(item) == number; });
}

bool has_state(const ServerError& error, std::string_view sqlstate) {
    return has_item(error.states, [&](std::string_view item) { return sqlstate.starts_with(item); });
}

}  // namespace

std::string_view ServerError::code_for(ErrorReader reader) const noexcept {
    if (reader == ErrorReader::plain_sql) return plain_code;
    return reader == ErrorReader::native_postgres ? postgres_code : code;
}

Error ServerError::to_error(ErrorReader reader, std::string_view server, std::string_view prefix,
                            std::string detail) const {
    // The native drivers know which statement of a message has failed.
    const bool is_in_doubt = interrupts && reader == ErrorReader::plain_sql;
    const bool is_of_split = code == shard_moved || code == shard_closed;
    return Error(is_in_doubt ? ErrorKind::maybe_applied : kind, std::string(server) + " refused: " + reason,
                 std::move(detail), hint)
        .with_code(std::string(is_of_split ? "" : prefix).append(code_for(reader)));
}

const ServerError* find_error_by_number(ErrorReader reader, int number) noexcept {
    for (const ServerError& error : server_errors)
        if (!error.code_for(reader).empty() && has_number(error, number)) return &error;
    return nullptr;
}

const ServerError* find_error_by_state(ErrorReader reader, std::string_view sqlstate) noexcept {
    for (const ServerError& error : server_errors)
        if (!error.code_for(reader).empty() && has_state(error, sqlstate)) return &error;
    return nullptr;
}

unsigned sql_error_traits(std::string_view sqlstate, int mysql_number) noexcept {
    unsigned traits = 0;
    for (const ServerError& error : server_errors)
        if (has_state(error, sqlstate) || has_number(error, mysql_number)) traits |= error.traits;
    return traits;
}

}  // namespace nebis::driver
