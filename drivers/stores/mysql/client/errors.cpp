// SPDX-License-Identifier: Apache-2.0
#include "errors.hpp"

#include "nebis/split.hpp"
#include "sql/schema_checks.hpp"

#include <algorithm>
#include <initializer_list>
#include <utility>

namespace nebis::mysql {
namespace {

struct Rule {
    std::initializer_list<unsigned> numbers;
    ErrorKind kind;
    const char* word;
    const char* why;
    const char* hint;
    bool says = false;  ///< the server's message names objects but no values, so it may be shown
};

// Error numbers of both servers. 3000 to 3999 are MySQL's; from 4000 they may be either's. 309xx are the split's own.
const Rule numbered[] = {
    {{30901},
     ErrorKind::overloaded,
     shard_moved,
     "this key has moved to another shard",
     "list all `shards` of the operation in the configuration of every instance"},
    {{30902}, ErrorKind::overloaded, shard_closed, "this key is moving to another shard", "try again in a moment"},
    {{1205, 3572},
     ErrorKind::overloaded,
     "mysql-lock-timeout",
     "another transaction holds a lock on the row",
     "keep transactions that touch records short; information_schema.innodb_trx shows the holder"},
    {{1467},
     ErrorKind::overloaded,
     "mysql-auto-increment",
     "the server could not allocate an AUTO_INCREMENT `id`",
     "an INSERT … SELECT or LOAD DATA into the table blocks all other inserts, unless `innodb_autoinc_lock_mode` is "
     "2; otherwise check whether `id` has reached its maximum"},
    {{1213, 1614},
     ErrorKind::overloaded,
     "mysql-deadlock",
     "the transaction deadlocked with another one, or conflicted with one on another cluster node",
     "other programs must lock records in key order, or not lock them"},
    {{3101},
     ErrorKind::overloaded,
     "mysql-certification",
     "the transaction conflicted with one on another member of the group",
     "try again; conflicts are rarer when all instances use the same member"},
    {{1020},
     ErrorKind::overloaded,
     "mysql-serialization",
     "the transaction conflicted with another one",
     "keep other transactions on the record table short"},
    {{1969, 3024},
     ErrorKind::unavailable,
     "mysql-statement-timeout",
     "the statement timed out",
     "check for a slow disk or a lock; `statement-timeout-millis` sets the limit"},
    {{1317}, ErrorKind::unavailable, "mysql-killed", "another session killed the statement", ""},
    {{1397, 1402, 1613},
     ErrorKind::overloaded,
     "mysql-rolled-back",
     "the server rolled the transaction back",
     "keep transactions short; check the server's log"},
    {{1180, 1401}, ErrorKind::maybe_applied, "mysql-lost", "the commit failed partway", "check the server's log", true},
    {{1290, 1792, 1836, 3100},
     ErrorKind::misconfigured,
     "mysql-readonly",
     "the server is read-only",
     "point `address` at the primary; a replica cannot store records"},
    {{1047},
     ErrorKind::unavailable,
     "mysql-cluster",
     "this node of the cluster is not ready",
     "list several nodes in `address`, or wait until this one has joined"},
    {{1021, 1114},
     ErrorKind::unavailable,
     "mysql-full",
     "the disk or the tablespace is full",
     "free space on the server's disk"},
    {{3, 5, 28, 1026, 1030},
     ErrorKind::unavailable,
     "mysql-io",
     "the server reported a disk I/O error",
     "check the server's log"},
    {{1040, 1203, 1226},
     ErrorKind::overloaded,
     "mysql-connections",
     "too many connections",
     "raise `max_connections` of the server or of the user, or run fewer instances: each opens three"},
    {{1037, 1038, 1041, 1135, 1206},
     ErrorKind::overloaded,
     "mysql-resources",
     "the server is out of a resource",
     "check the server's memory"},
    {{1118, 1153},
     ErrorKind::rejected_input,
     "mysql-toobig",
     "the row is too large",
     "raise `max_allowed_packet` of the server, or store smaller bodies"},
    {{1264, 1292, 1366, 1406, 3988},
     ErrorKind::rejected_input,
     "mysql-data",
     "a value cannot be stored",
     "operation and instance must be UTF-8 text of at most 255 characters"},
    {{1062, 1586},
     ErrorKind::misconfigured,
     "mysql-duplicate",
     "an additional unique index rejected the row",
     "compare the table with schema.sql: remove any unique index that rejects records"},
    {{1048}, ErrorKind::misconfigured, "mysql-guard", "a column must not be null", "compare the table with schema.sql"},
    {{1216, 1364, 1442, 1452, 1644, 3819, 4025},
     ErrorKind::misconfigured,
     "mysql-constraint",
     "an additional constraint or trigger rejected the row",
     "compare the table with schema.sql: remove any constraint or trigger that rejects records"},
    {{1044, 1142, 1143, 1227, 1370, 1419},
     ErrorKind::misconfigured,
     "mysql-permission",
     "a privilege is missing",
     "grant SELECT, INSERT, UPDATE and DELETE on the record table and its archive, and SELECT, INSERT and UPDATE on "
     "idempotent_key_rule and idempotent_meta; `create-schema` needs CREATE while a table is missing",
     true},
    {{1146}, ErrorKind::misconfigured, "mysql-no-table", "a table is missing", driver::migrate_hint, true},
    {{1054}, ErrorKind::misconfigured, "mysql-column", "a column is missing", driver::migrate_hint, true},
    {{1176}, ErrorKind::misconfigured, "mysql-no-key", "an index is missing", driver::migrate_hint, true},
    {{1045, 1130, 1698, 1820, 1862, 2059, 2060, 3118, 3159, 4151},
     ErrorKind::misconfigured,
     "mysql-login",
     "the login was refused",
     "check `username`, `password` or `password-file`, `tls`, and the server's users",
     true},
    {{1049, 1046}, ErrorKind::misconfigured, "mysql-database", "the database does not exist", "check `database`", true},
    {{1665},
     ErrorKind::misconfigured,
     "mysql-binlog",
     "the server uses statement-based replication",
     "set `binlog_format` of the server to ROW or MIXED"},
    {{126, 127, 144, 145, 1034, 1035, 1194, 1195, 1712},
     ErrorKind::corrupt,
     "mysql-corrupt",
     "the data is damaged",
     "stop the service, keep a copy of the data, and restore a backup"},
    {{1053, 1927, 4031}, ErrorKind::unavailable, "mysql-shutdown", "the server is stopping or ended the session", ""},
};

const Rule* rule_of(unsigned number) {
    const auto* const at = std::find_if(std::begin(numbered), std::end(numbered), [&](const Rule& rule) {
        return std::find(rule.numbers.begin(), rule.numbers.end(), number) != rule.numbers.end();
    });
    return at == std::end(numbered) ? nullptr : at;
}

Error made(const Rule& rule, unsigned number, std::string_view message) {
    return Error(rule.kind, "MySQL refused: " + std::string(rule.why),
                 rule.says ? std::string(message) : "error " + std::to_string(number), rule.hint)
        .with_code(rule.word);
}

bool has_code(const Error& error, std::initializer_list<std::string_view> codes) {
    return std::find(codes.begin(), codes.end(), error.code()) != codes.end();
}

constexpr unsigned tls_failed = 2026, wrong_value_for_variable = 1231, error_during_commit = 1180, deadlock = 1213;

}  // namespace

Error error_of(unsigned number, std::string_view message) {
    const auto mentions = [&](std::string_view text) { return message.find(text) != std::string_view::npos; };
    // See `only_if_writable`.
    if (number == wrong_value_for_variable && mentions("'unique_checks'")) return read_only("read_only is ON");
    // A cluster's applier has rolled the transaction back during its COMMIT; 149 is the storage engine's deadlock.
    if (number == error_during_commit && mentions(" 149 ")) number = deadlock;
    if (const Rule* const rule = rule_of(number)) return made(*rule, number, message);
    return Error(ErrorKind::internal, "MySQL returned an unexpected error", "error " + std::to_string(number))
        .with_code("mysql-" + std::to_string(number));
}

Error connect_error(unsigned number, std::string message) {
    if (number == tls_failed)
        return Error(ErrorKind::misconfigured, "TLS with MySQL failed", std::move(message),
                     "the server must offer TLS, `tls-ca-file` must hold the authority of its certificate, and the "
                     "certificate must name the host of `address` or `tls-server-name`; `ssl-mode: verify-ca` skips "
                     "the name; check `tls-cert-file` and `tls-key-file` as well")
            .with_code("mysql-tls");
    if (const Rule* const rule = rule_of(number)) return made(*rule, number, message);
    return Error(ErrorKind::unavailable, "MySQL cannot be reached", std::move(message),
                 "check that the server is running and that `address` is correct")
        .with_code("mysql-connection");
}

Error lost(std::string message) {
    return Error(ErrorKind::maybe_applied, "the reply from MySQL was lost", std::move(message)).with_code("mysql-lost");
}

Error too_late() {
    return Error(ErrorKind::unavailable, "MySQL did not reply before the caller's deadline").with_code("mysql-slow");
}

Error too_big() { return made(*rule_of(1153), 1153, {}); }

Error read_only(std::string reason) {
    const Error refusal = error_of(1290, {});
    return Error(refusal.kind(), refusal.message(), std::move(reason), refusal.hint()).with_code(refusal.code());
}

Error node_not_ready() { return error_of(1047, {}); }

Error rolled_back_by_server() { return error_of(1402, {}); }

bool is_too_big(const Error& error) noexcept { return has_code(error, {"mysql-toobig"}); }

bool is_farewell(unsigned number) noexcept { return number == 1053 || number == 1927 || number == 4031; }

bool is_guard(const Error& error) noexcept { return has_code(error, {"mysql-guard"}); }

bool is_lock_fault(const Error& error) noexcept {
    return has_code(error, {"mysql-lock-timeout", "mysql-deadlock", "mysql-serialization", "mysql-certification"});
}

bool is_duplicate(const Error& error) noexcept { return has_code(error, {"mysql-duplicate"}); }

bool perhaps_one_row(const Error& error) noexcept {
    return is_lock_fault(error) || is_duplicate(error) || is_guard(error) ||
           has_code(error, {shard_moved, shard_closed, "mysql-constraint", "mysql-data", "mysql-toobig"});
}

bool connection_is_spent(const Error& error) noexcept { return has_code(error, {"mysql-readonly", "mysql-cluster"}); }

}  // namespace nebis::mysql
