// SPDX-License-Identifier: Apache-2.0
#include "errors.hpp"

#include "nebis/split.hpp"
#include "sql/schema_checks.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace nebis::postgres {
namespace {

/// A SQLSTATE or, with two characters, its class. The first matching rule applies.
struct Rule {
    std::string_view state;
    ErrorKind kind;
    const char* word;
    const char* why;
    const char* hint;
};

constexpr std::array rules{
    Rule{"NB001", ErrorKind::overloaded, shard_moved, "this key has moved to another shard",
         "list all `shards` of the operation in the configuration of every instance"},
    Rule{"NB002", ErrorKind::overloaded, shard_closed, "this key is moving to another shard", "try again in a moment"},
    Rule{"40P01", ErrorKind::overloaded, "postgres-deadlock", "the transaction deadlocked with another one",
         "other programs must lock records in key order, or not lock them"},
    Rule{"40003", ErrorKind::maybe_applied, "postgres-lost", "the server does not know whether the statement completed",
         ""},
    Rule{"40", ErrorKind::overloaded, "postgres-serialization", "the transaction conflicted with another one",
         "keep other transactions on the record table short"},
    Rule{"55P03", ErrorKind::overloaded, "postgres-lock-timeout", "another transaction holds a lock on the row",
         "keep transactions that touch records short; pg_stat_activity shows the holder"},
    Rule{"57014", ErrorKind::unavailable, "postgres-statement-timeout", "the statement timed out",
         "check for a slow disk, bloat or a lock; `statement-timeout-millis` sets the limit"},
    Rule{"57P", ErrorKind::unavailable, "postgres-shutdown",
         "the server is starting or stopping, or it closed the connection", ""},
    Rule{"25006", ErrorKind::misconfigured, "postgres-readonly", "the server is read-only",
         "point `address` at the primary; a standby cannot store records"},
    Rule{"25P03", ErrorKind::unavailable, "postgres-idle", "the server ended an idle transaction", ""},
    Rule{"53100", ErrorKind::unavailable, "postgres-full", "the disk is full", "free space on the server's disk"},
    Rule{"53300", ErrorKind::overloaded, "postgres-connections", "too many connections",
         "raise `max_connections` of the server, or run fewer instances: each opens three"},
    Rule{"53", ErrorKind::overloaded, "postgres-resources", "the server is out of a resource",
         "check the server's memory and `max_locks_per_transaction`"},
    Rule{"54", ErrorKind::rejected_input, "postgres-toobig", "the row is too large", ""},
    Rule{"22", ErrorKind::rejected_input, "postgres-data", "a value cannot be stored",
         "operation and instance must be UTF-8 text without zero bytes"},
    Rule{"23", ErrorKind::misconfigured, "postgres-constraint", "an additional constraint rejected the row",
         "compare the table with schema.sql: remove any constraint, index or trigger that rejects records"},
    Rule{"P0", ErrorKind::misconfigured, "postgres-constraint", "an additional trigger rejected the row",
         "compare the table with schema.sql: remove any constraint, index or trigger that rejects records"},
    Rule{"38", ErrorKind::misconfigured, "postgres-constraint", "an additional trigger failed",
         "compare the table with schema.sql: remove any constraint, index or trigger that rejects records"},
    Rule{"42501", ErrorKind::misconfigured, "postgres-permission", "a privilege is missing",
         "grant SELECT, INSERT, UPDATE and DELETE on the three tables, or create them as this role"},
    Rule{"42P01", ErrorKind::misconfigured, "postgres-no-table", "a table is missing", driver::migrate_hint},
    Rule{"42703", ErrorKind::misconfigured, "postgres-column", "a column is missing", driver::migrate_hint},
    Rule{"42", ErrorKind::misconfigured, "postgres-schema", "the table does not match schema.sql",
         driver::migrate_hint},
    Rule{"3F", ErrorKind::misconfigured, "postgres-schema", "the search path contains no existing schema",
         "set the user's search_path to a schema that exists"},
    Rule{"28", ErrorKind::misconfigured, "postgres-login", "the login was refused",
         "check `username`, `password` or `password-file`, and the server's pg_hba.conf"},
    Rule{"3D", ErrorKind::misconfigured, "postgres-database", "the database does not exist", "check `database`"},
    Rule{"08", ErrorKind::unavailable, "postgres-connection", "the connection failed", ""},
    Rule{"58", ErrorKind::unavailable, "postgres-io", "the server reported a disk I/O error", "check the server's log"},
    Rule{"XX001", ErrorKind::corrupt, "postgres-corrupt", "the data is damaged",
         "stop the service, keep a copy of the data, and restore a backup"},
    Rule{"XX002", ErrorKind::corrupt, "postgres-corrupt", "an index is damaged", "REINDEX the record table"},
};

Error made(const Rule& rule, std::string detail) {
    return Error(rule.kind, "PostgreSQL refused: " + std::string(rule.why), std::move(detail), rule.hint)
        .with_code(rule.word);
}

const Rule& rule_of(std::string_view state) {
    return *std::find_if(rules.begin(), rules.end(), [&](const Rule& rule) { return rule.state == state; });
}

}  // namespace

Error error_of(std::string_view sqlstate, std::string message) {
    for (const Rule& rule : rules)
        if (sqlstate.starts_with(rule.state)) return made(rule, std::move(message));
    return Error(ErrorKind::internal, "PostgreSQL returned an unexpected error", std::move(message))
        .with_code("postgres-" + std::string(sqlstate));
}

Error connect_error(std::string message) {
    while (message.ends_with('\n')) message.pop_back();
    const auto says = [&](std::string_view words) { return message.find(words) != std::string::npos; };
    if (says("too many clients") || says("connection slots") || says("too many connections") ||
        says("no more connections allowed"))
        return made(rule_of("53300"), std::move(message));
    if (says("authentication") || says("no password") || says("pg_hba.conf") || says("role \""))
        return made(rule_of("28"), std::move(message));
    if ((says("database \"") && says("does not exist")) || says("no such database"))
        return made(rule_of("3D"), std::move(message));
    if (says("session is read-only") || says("hot standby")) return made(rule_of("25006"), std::move(message));
    if (says("certificate") || says("does not support SSL"))
        return Error(
                   ErrorKind::misconfigured, "TLS with PostgreSQL failed", std::move(message),
                   "the certificate must name the host of `address`, and `tls-ca-file` must hold its authority; check "
                   "`sslmode`, `tls-cert-file` and `tls-key-file` as well")
            .with_code("postgres-tls");
    return unreachable(std::move(message));
}

Error unreachable(std::string detail) {
    return Error(ErrorKind::unavailable, "PostgreSQL cannot be reached", std::move(detail),
                 "check that the server is running and that `address` is correct")
        .with_code("postgres-connection");
}

Error unreplicated() {
    return Error(ErrorKind::maybe_applied, "PostgreSQL committed, but its wait for a synchronous standby was canceled",
                 {}, "check the standby in pg_stat_replication; a failover before it catches up loses this commit")
        .with_code("postgres-unreplicated");
}

bool is_unreplicated(const Error& error) noexcept { return error.code() == "postgres-unreplicated"; }

Error lost(std::string message) {
    // After the first line, libpq may include the statement's parameters (`log_parameter_max_length_on_error`).
    message.resize(std::min(message.find('\n'), message.size()));
    return Error(ErrorKind::maybe_applied, "the reply from PostgreSQL was lost", std::move(message))
        .with_code("postgres-lost");
}

bool is_lock_fault(const Error& error) noexcept {
    const std::string_view code = error.code();
    return code == "postgres-lock-timeout" || code == "postgres-deadlock" || code == "postgres-serialization";
}

bool perhaps_one_row(const Error& error) noexcept {
    const std::string_view code = error.code();
    return is_lock_fault(error) || code == shard_moved || code == shard_closed || code == "postgres-constraint" ||
           code == "postgres-data" || code == "postgres-toobig";
}

bool connection_is_spent(const Error& error) noexcept {
    const std::string_view code = error.code();
    return code == "postgres-readonly" || code == "postgres-schema" || code == "postgres-no-table" ||
           code == "postgres-column" || code == "postgres-0A000" || code == "postgres-26000";
}

}  // namespace nebis::postgres
