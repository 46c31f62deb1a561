// SPDX-License-Identifier: Apache-2.0
#include "failures.hpp"

#include "base/ascii.hpp"
#include "nebis/split.hpp"
#include "sql/schema_checks.hpp"

#include <algorithm>

namespace nebis::plain_sql {
namespace {

struct FailureRule {
    std::string_view code;
    ErrorKind kind;
    std::string_view mysql;   ///< error numbers of MySQL, MariaDB and TiDB
    std::string_view states;  ///< SQLSTATEs of PostgreSQL and H2, or their first characters
    const char* reason;
    const char* hint;
    bool names_only = false;  ///< the server's message names objects but no values
};

constexpr const char* compare_hint =
    "compare the table with schema.sql: remove any index, constraint or trigger that rejects records";

// The first matching rule applies.
constexpr FailureRule failure_rules[] = {
    {shard_moved, ErrorKind::overloaded, "30901", "NB001", "this key has moved to another shard",
     "list all `shards` of the operation in the configuration of every instance"},
    {shard_closed, ErrorKind::overloaded, "30902", "NB002", "this key is moving to another shard",
     "try again in a moment"},
    {"lock-timeout", ErrorKind::overloaded, "1205 3572", "55P03 HYT00 90131", "another transaction holds a lock",
     "keep transactions that touch records short"},
    {"deadlock", ErrorKind::overloaded, "1020 1213 1467 3101 8002 8022 8028 9007", "40001 40P01",
     "the transaction conflicted with another one", "try again"},
    {"duplicate", ErrorKind::misconfigured, "1062 1586", "23505", "a unique index rejected the row", compare_hint},
    {"guard", ErrorKind::misconfigured, "1048", "23502", "a column must not be null", compare_hint},
    {"constraint", ErrorKind::misconfigured, "1216 1364 1442 1452 1644 3819 4025", "23 38 P0",
     "an additional constraint or trigger rejected the row", compare_hint},
    {"toobig", ErrorKind::rejected_input, "1118 1153 8004 8025", "54", "the row is too large", "store smaller bodies"},
    {"data", ErrorKind::rejected_input, "1264 1292 1300 1366 1406 3988", "22", "a value cannot be stored",
     "operation and instance must be UTF-8 text of at most 255 characters, without zero bytes"},
    {"readonly", ErrorKind::misconfigured, "1290 1792 1836 3100", "25006 90097",
     "the server or the connection is read-only", "connect to the primary; a replica cannot store records"},
    {"full", ErrorKind::unavailable, "1021 1114", "53100", "the disk or the tablespace is full",
     "free space on the server's disk"},
    {"resources", ErrorKind::overloaded, "1206 1226", "53", "the server is out of a resource",
     "check the server's memory and limits"},
    {"permission", ErrorKind::misconfigured, "1044 1142 1143 1227 8121", "42501 90096", "a privilege is missing",
     "grant SELECT, INSERT, UPDATE and DELETE on the record table and its archive, and SELECT, INSERT and UPDATE on "
     "idempotent_key_rule and idempotent_meta; `create-schema` needs CREATE while a table is missing",
     true},
    {"no-table", ErrorKind::misconfigured, "1146", "42P01 42S02 42S03 42S04", "a table is missing",
     driver::migrate_hint, true},
    {"column", ErrorKind::misconfigured, "1054", "42703 42S22", "a column is missing", driver::migrate_hint, true},
    {"no-key", ErrorKind::misconfigured, "1176", "42P10", "an index is missing", driver::migrate_hint, true},
    {"database", ErrorKind::misconfigured, "1046 1049", "3D 3F", "the connection has no database or schema",
     "name an existing one in the URL", true},
    {"syntax", ErrorKind::misconfigured, "1064 1193 1235", "42 0A", "a statement is not supported",
     "compare the table with schema.sql, and bypass any proxy that rewrites SQL"},
    {"binlog", ErrorKind::misconfigured, "1665", "", "the server uses statement-based replication",
     "set `binlog_format` of the server to ROW or MIXED"},
    {"corrupt", ErrorKind::corrupt, "126 127 144 145 1034 1194 1195 1712 8133 8141", "XX001 XX002 90030",
     "the data is damaged", "stop the service, keep a copy of the data, and restore a backup"},
};

bool applies(const FailureRule& rule, const Dialect& dialect, const Failure& failure) {
    const bool by_number = dialect.mysql_family();
    for (std::string_view list = by_number ? rule.mysql : rule.states; !list.empty();) {
        const std::string_view item = base::next_piece(list, ' ');
        if (by_number ? item == std::to_string(failure.vendor_code) : failure.sqlstate.starts_with(item)) return true;
    }
    return false;
}

Error refusal(const Dialect& dialect, const FailureRule& rule, std::string detail = {}) {
    const bool of_split = rule.code == shard_moved || rule.code == shard_closed;
    return Error(rule.kind, dialect.title() + " refused: " + rule.reason, std::move(detail), rule.hint)
        .with_code(of_split ? std::string(rule.code) : dialect.code(rule.code));
}

const FailureRule& rule_with(std::string_view code) {
    return *std::ranges::find(failure_rules, code, &FailureRule::code);
}

bool code_ends_with(const Error& error, std::initializer_list<std::string_view> suffixes) noexcept {
    return std::ranges::any_of(suffixes, [&](std::string_view suffix) { return error.code().ends_with(suffix); });
}

}  // namespace

Error error_of(const Dialect& dialect, const Failure& failure) {
    // H2 and some JDBC drivers append the statement to the message.
    const std::string message = failure.message.substr(0, failure.message.find_first_of(";\n"));
    const std::string numbers = "error " + std::to_string(failure.vendor_code) + ", SQLSTATE " + failure.sqlstate;
    for (const FailureRule& rule : failure_rules)
        if (applies(rule, dialect, failure)) return refusal(dialect, rule, rule.names_only ? message : numbers);
    if (failure.sqlstate.empty() || failure.sqlstate.starts_with("08"))
        return Error(ErrorKind::maybe_applied, "the connection to " + dialect.title() + " failed or timed out", message)
            .with_code(dialect.code("lost"));
    return Error(ErrorKind::maybe_applied, dialect.title() + " did not complete a statement", numbers,
                 "check the server's log")
        .with_code(dialect.code("lost"));
}

Error unproven_commit(const Dialect& dialect) {
    return Error(ErrorKind::maybe_applied,
                 "the connection to " + dialect.title() + " failed or changed during a commit")
        .with_code(dialect.code("lost"));
}

Error unsynced_commit(const Dialect& dialect, const Failure& failure) {
    return Error(ErrorKind::maybe_applied, dialect.title() + " did not confirm that a commit is on disk",
                 "SQLSTATE " + failure.sqlstate, "check the disk, and that the user still has admin rights")
        .with_code(dialect.code("lost"));
}

Error too_big(const Dialect& dialect) { return refusal(dialect, rule_with("toobig"), "it exceeds max_allowed_packet"); }
Error read_only_server(const Dialect& dialect) { return refusal(dialect, rule_with("readonly")); }
Error locked_row(const Dialect& dialect) { return refusal(dialect, rule_with("lock-timeout")); }

bool is_locked(const Error& error) noexcept { return code_ends_with(error, {"-lock-timeout"}); }
bool lost_race(const Error& error) noexcept { return code_ends_with(error, {"-deadlock", "-duplicate", "-guard"}); }
bool is_too_big(const Error& error) noexcept { return code_ends_with(error, {"-toobig"}); }

bool perhaps_one_row(const Error& error) noexcept {
    return is_locked(error) || lost_race(error) || is_too_big(error) ||
           code_ends_with(error, {shard_moved, shard_closed, "-constraint", "-data"});
}

}  // namespace nebis::plain_sql
