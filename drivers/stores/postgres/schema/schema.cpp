// SPDX-License-Identifier: Apache-2.0
#include "schema.hpp"

#include "client/errors.hpp"
#include "nebis/migrate.hpp"
#include "sql/archive_options.hpp"
#include "sql/schema_text.hpp"
#include "table_checks.hpp"

#include <algorithm>
#include <array>
#include <thread>

namespace nebis::postgres {

extern const char* const schema_text;  // schema.sql, put in by CMake
extern const char* const archive_text;

namespace {

constexpr std::string_view default_table = "idempotent_record";
constexpr std::size_t longest_name = 55;

constexpr std::array columns{
    ColumnRule{"trace_id", "bytea", true},
    ColumnRule{"biz_type", "text", true},
    ColumnRule{"status", "smallint", true},
    ColumnRule{"version", "bigint", true},
    ColumnRule{"owner", "bytea", true},
    ColumnRule{"attempts", "bigint", true},
    ColumnRule{"request_hash", "bytea", true},
    ColumnRule{"lease_expire_time", "bigint", true},
    ColumnRule{"expire_time", "bigint", true},
    ColumnRule{"create_time", "bigint", true},
    ColumnRule{"update_time", "bigint", true},
    ColumnRule{"instance", "text", true, "''"},
    ColumnRule{"outcome_ref", "text", true, "''"},
    ColumnRule{"request_body", "bytea", false},
    ColumnRule{"response_body", "bytea", false},
};

Error wrong(std::string message, std::string detail, const char* word) {
    return Error(ErrorKind::misconfigured, std::move(message), std::move(detail),
                 "run `nebis migrate up`; `nebis migrate plan` shows what it would do")
        .with_code(word);
}

Result<void> verify_server(Connection& connection, Deadline deadline) {
    auto state = connection.query("SELECT current_setting('transaction_read_only')", deadline);
    if (!state) return std::move(state).error();
    if (state->bytes(0, 0) != "off") return error_of("25006", "transaction_read_only is on");
    // Leases and retentions are told by it.
    auto clock = connection.query("SELECT (clock_timestamp() < '2020-01-01Z')::int", deadline);
    if (!clock) return std::move(clock).error();
    if (clock->bytes(0, 0) != "0")
        return Error(ErrorKind::misconfigured, "the clock of the PostgreSQL server stands before 2020", {},
                     "set it; let NTP keep it")
            .with_code("postgres-clock");
    return {};
}

Result<void> verify_version(Connection& connection, const std::string& table, Deadline deadline) {
    // Of the shared tables, and of this one.
    auto versions = connection.query("SELECT value, (value < " + std::to_string(newest_schema) +
                                         ")::int FROM idempotent_meta WHERE name IN ('schema', '" + table + "/schema')",
                                     deadline);
    if (!versions) return std::move(versions).error();
    if (versions->size() == 0) return wrong("the schema has no version", {}, "postgres-schema-version");
    for (int at = 0; at < versions->size(); ++at) {
        const std::string text(versions->bytes(at, 0));
        if (text == std::to_string(newest_schema)) continue;
        Error other =
            wrong("the schema is of version " + text + ", this program knows version " + std::to_string(newest_schema),
                  {}, "postgres-schema-version");
        if (versions->bytes(at, 1) == "1") return other;
        return std::move(other).with_hint("run the version of the program that made it");
    }
    return {};
}

Result<void> verify_columns(Connection& connection, const std::string& table, Deadline deadline) {
    auto found = connection.query(
        "SELECT attname, format_type(atttypid, NULL), attnotnull::int, (atthasdef OR attidentity <> '' OR attgenerated "
        "<> '')::int FROM pg_attribute WHERE attrelid = "
        "to_regclass('\"" +
            table + "\"') AND attnum > 0 AND NOT attisdropped",
        deadline);
    if (!found) return std::move(found).error();
    if (found->size() == 0) return wrong("the table " + table + " is missing", {}, "postgres-no-table");
    for (const ColumnRule& rule : columns) {
        const std::string name = table + "." + std::string(rule.name);
        int at = 0;
        while (at < found->size() && found->bytes(at, 0) != rule.name) ++at;
        if (at == found->size()) return wrong("the column " + name + " is missing", {}, "postgres-column");
        if (found->bytes(at, 1) != rule.type)
            return wrong("the column " + name + " must be " + std::string(rule.type),
                         "it is '" + std::string(found->bytes(at, 1)) + "'", "postgres-column");
        if (rule.required && found->bytes(at, 2) != "1")
            return wrong("the column " + name + " must be NOT NULL", {}, "postgres-column");
    }
    // A column of somebody else's that must have a value would refuse every record.
    for (int at = 0; at < found->size(); ++at)
        if (found->bytes(at, 2) == "1" && found->bytes(at, 3) != "1" &&
            std::ranges::find(columns, found->bytes(at, 0), &ColumnRule::name) == columns.end())
            return Error(ErrorKind::misconfigured,
                         "the column " + table + "." + std::string(found->bytes(at, 0)) +
                             " must have a value, and Nebis has none for it",
                         {}, "give it a default, or drop it")
                .with_code("postgres-column");
    return {};
}

Result<void> verify_index(Connection& connection, const std::string& table, std::string_view column,
                          std::string_view more, const char* word, std::string_view what, Deadline deadline) {
    auto found = connection.query(
        "SELECT 1 FROM pg_index i JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = "
        "i.indkey[0] WHERE i.indrelid = to_regclass('\"" +
            table + "\"') AND a.attname = '" + std::string(column) + "' AND i.indisvalid AND i.indisready" +
            std::string(more),
        deadline);
    if (!found) return std::move(found).error();
    if (found->size() == 0) return wrong("the table " + table + " has no " + std::string(what), {}, word);
    return {};
}

}  // namespace

bool good_table_name(std::string_view table) noexcept {
    return !table.empty() && table.size() <= longest_name &&
           std::all_of(table.begin(), table.end(),
                       [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_'; }) &&
           !(table.front() >= '0' && table.front() <= '9') && !table.starts_with("pg_") &&
           !table.ends_with(driver::archive_suffix);
}

Error bad_table_name() {
    return Error(ErrorKind::misconfigured, "not a table name", {},
                 "use [a-z0-9_], at most 55 characters, not starting with a digit or pg_, not ending in _archive")
        .with_code("table-name");
}

namespace {

std::string for_table(std::string sql, std::string_view table) {
    for (std::size_t at = 0; (at = sql.find(default_table, at)) != std::string::npos; at += table.size())
        sql.replace(at, default_table.size(), table);
    return sql;
}

/// The statements of schema.sql that begin so.
std::string schema_statements(std::string_view table, const std::string& beginning) {
    std::string all;
    for (const auto& one : driver::statements_in(for_table(schema_text, table)))
        if (one.starts_with(beginning)) all.append(one).append(";\n");
    return all;
}

constexpr const char* schema_lock_key = "(hashtextextended('nebis schema', 0))";

/// Calls `try_lock` until it returns true.
template <class TryLock>
Result<void> await_schema_lock(Deadline until, TryLock try_lock) {
    constexpr auto step = std::chrono::milliseconds(20);
    for (bool held = false;; held = true) {
        Result<bool> mine = try_lock();
        if (mine && *mine) return {};
        // Who has waited for somebody until the last moment is told so, not that the last question came too late.
        const bool too_late = std::chrono::steady_clock::now() + step >= until;
        if (!mine && !(held && too_late)) return surely_not_applied(std::move(mine).error());
        if (too_late)
            return Error(ErrorKind::overloaded, "another program is changing the schema of this database", {},
                         "wait until it has ended; pg_locks shows it as an advisory lock")
                .with_code("schema-lock");
        std::this_thread::sleep_for(step);
    }
}

Result<std::string> statements_to_create(Connection& connection, const std::string& table, bool archive,
                                         Deadline deadline) {
    auto catalogue = Catalogue::read(connection, table, deadline);
    if (!catalogue) return std::move(catalogue).error();
    return missing_schema(*catalogue, table) + (archive && !catalogue->archive ? archive_sql(table) : std::string());
}

Result<void> create_missing(Connection& connection, const std::string& table, bool archive, Deadline deadline) {
    auto sql = statements_to_create(connection, table, archive, deadline);
    if (!sql) return std::move(sql).error();
    if (sql->empty()) return {};
    // Two CREATE … IF NOT EXISTS at a time may fail on each other.
    auto locked =
        await_schema_lock(deadline, [&] { return try_transaction_lock(connection, schema_lock_key, deadline); });
    if (!locked) return locked;
    sql = statements_to_create(connection, table, archive, deadline);  // another instance may have been first
    if (!sql) return std::move(sql).error();
    if (auto made = connection.query(*sql + "COMMIT", deadline); !made) return std::move(made).error();
    return {};
}

}  // namespace

std::string schema_sql(std::string_view table) { return for_table(schema_text, table); }
std::string archive_sql(std::string_view table) { return for_table(archive_text, table); }

std::span<const ColumnRule> column_rules() noexcept { return columns; }

std::string missing_shared_tables(const Catalogue& catalogue) {
    std::string sql;
    if (!catalogue.key_rule) sql += schema_statements(default_table, "CREATE TABLE IF NOT EXISTS idempotent_key_rule");
    if (!catalogue.meta) sql += schema_statements(default_table, "CREATE TABLE IF NOT EXISTS idempotent_meta");
    return sql;
}

// IF NOT EXISTS isn't enough: it looks only into the first schema of the search path, needs the right to create, and
// for an index locks the table.
std::string missing_schema(const Catalogue& catalogue, const std::string& table) {
    std::string sql;
    if (catalogue.kind.empty()) sql += schema_statements(table, "CREATE TABLE IF NOT EXISTS \"");
    for (const auto& [suffix, column] : {std::pair("_lease", "lease_expire_time"), std::pair("_expire", "expire_time")})
        if (!catalogue.has_index(column, false) && !catalogue.index(table + suffix))
            sql += schema_statements(table, "CREATE INDEX IF NOT EXISTS \"" + table + suffix + '"');
    sql += missing_shared_tables(catalogue);
    if (catalogue.kind.empty() || !catalogue.recorded || catalogue.checksum == 0)
        sql += schema_statements(table, "INSERT INTO idempotent_meta");
    return sql;
}

Result<std::unique_ptr<ExclusiveLock>> lock_schema(const Options& options, Connection& connection,
                                                   std::chrono::milliseconds wait, Deadline deadline) {
    auto lock = std::make_unique<ExclusiveLock>(options, schema_lock_key);
    auto locked = await_schema_lock(std::min(deadline, std::chrono::steady_clock::now() + wait),
                                    [&] { return lock->try_take(connection, deadline); });
    if (!locked) return std::move(locked).error();
    return lock;
}

Result<void> create_schema(Connection& connection, const std::string& table, bool archive, Deadline deadline) {
    auto made = create_missing(connection, table, archive, deadline);
    if (made) return {};
    connection.spend();  // it may be inside the failed transaction
    Error error = surely_not_applied(std::move(made).error());
    if (error.code() != "postgres-permission") return error;
    return std::move(error).with_hint(
        "`create-schema` needs SELECT on idempotent_meta, and CREATE on the schema for a missing table; grant them, or "
        "run `nebis migrate up` as the tables' owner");
}

Result<void> verify_schema(Connection& connection, const std::string& table, bool archive, Deadline deadline) {
    if (auto server = verify_server(connection, deadline); !server) return server;
    if (auto rights = verify_rights(connection, table, archive, deadline); !rights) return rights;
    if (auto logged = verify_logged(connection, table, deadline); !logged) return logged;
    if (auto version = verify_version(connection, table, deadline); !version) return version;
    if (auto found = verify_columns(connection, table, deadline); !found) return found;
    // The protocol's one arbiter: unique, whole, at once, on trace_id alone.
    if (auto key = verify_index(connection, table, "trace_id",
                                " AND i.indisunique AND i.indimmediate AND i.indnkeyatts = 1 AND i.indpred IS NULL",
                                "postgres-no-key", "unique key on trace_id", deadline);
        !key)
        return key;
    for (const std::string_view column : {"lease_expire_time", "expire_time"})
        if (auto index = verify_index(connection, table, column, "", "postgres-no-index",
                                      "index on " + std::string(column), deadline);
            !index)
            return index;
    auto rule = connection.query("SELECT operation, digest, update_time FROM idempotent_key_rule LIMIT 0", deadline);
    if (!rule) return std::move(rule).error();
    return {};
}

}  // namespace nebis::postgres
