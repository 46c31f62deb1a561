// SPDX-License-Identifier: Apache-2.0
#include "schema.hpp"

#include "client/errors.hpp"
#include "schema/admin_schema.hpp"
#include "sql/archive_options.hpp"
#include "sql/lock_retry.hpp"
#include "sql/migrator.hpp"
#include "sql/schema_text.hpp"
#include "table_checks.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace nebis::postgres {

extern const char* const schema_text;  // schema.sql, embedded by CMake
extern const char* const archive_text;

namespace {

using driver::for_table;
using driver::schema_error;
using driver::template_table;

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

Result<void> verify_server(Connection& connection, Deadline deadline) {
    auto state = connection.query("SELECT current_setting('transaction_read_only')", deadline);
    if (!state) return std::move(state).error();
    if (state->bytes(0, 0) != "off") return error_of("25006", "transaction_read_only is on");
    auto clock = connection.query("SELECT (clock_timestamp() < '2020-01-01Z')::int", deadline);
    if (!clock) return std::move(clock).error();
    if (clock->bytes(0, 0) != "0") return driver::clock_not_set("the PostgreSQL server's", "postgres-clock");
    return {};
}

Result<void> verify_version(Connection& connection, const std::string& table, Deadline deadline) {
    auto versions = connection.query(
        "SELECT value FROM idempotent_meta WHERE name IN ('schema', '" + table + "/schema')", deadline);
    if (!versions) return std::move(versions).error();
    std::vector<std::string> all;
    all.reserve(static_cast<std::size_t>(versions->size()));
    for (int row = 0; row < versions->size(); ++row) all.emplace_back(versions->bytes(row, 0));
    return driver::check_versions(all, "postgres-schema-version");
}

Result<void> verify_columns(Connection& connection, const std::string& table, Deadline deadline) {
    auto found = Catalogue::read_columns(connection, table, deadline);
    if (!found) return std::move(found).error();
    if (found->empty()) return schema_error("the table " + table + " is missing", {}, "postgres-no-table");
    if (auto own = driver::check_columns(table, columns, *found, "postgres-column"); !own) return own;
    return driver::check_extra_columns(table, columns, *found, "postgres-column");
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
    if (found->size() == 0) return schema_error("the table " + table + " has no " + std::string(what), {}, word);
    return {};
}

/// Calls `try_lock` until it returns true.
template <class TryLock>
Result<void> await_schema_lock(Deadline until, TryLock try_lock) {
    constexpr std::chrono::milliseconds pause{20};
    bool waited = false;
    const auto locked = driver::poll_for_lock(until, pause, [&]() -> Result<bool> {
        Result<bool> taken = try_lock();
        // If the last try of a wait runs into the deadline, report the held lock instead of the timeout.
        if (std::exchange(waited, true) && !taken && std::chrono::steady_clock::now() + pause >= until) return false;
        return taken;
    });
    if (!locked) return surely_not_applied(locked.error());
    if (*locked) return {};
    return driver::schema_locked("pg_locks shows it as an advisory lock");
}

Result<std::string> statements_to_create(Connection& connection, const std::string& table,
                                         const ArchiveOptions& archive, Deadline deadline) {
    auto catalogue = Catalogue::read(connection, table, deadline);
    if (!catalogue) return std::move(catalogue).error();
    auto admin = admin_schema_of_new_tables(connection, *catalogue, admin_tables_of(table, archive), deadline);
    if (!admin) return admin;
    return missing_schema(*catalogue, table) + (archive.enabled && !catalogue->archive ? archive_sql(table) : "") +
           *admin;
}

Result<void> create_missing(Connection& connection, const std::string& table, const ArchiveOptions& archive,
                            Deadline deadline) {
    auto sql = statements_to_create(connection, table, archive, deadline);
    if (!sql) return std::move(sql).error();
    if (sql->empty()) return {};
    // Concurrent CREATE … IF NOT EXISTS statements can fail.
    auto locked =
        await_schema_lock(deadline, [&] { return try_transaction_lock(connection, schema_lock_key, deadline); });
    if (!locked) return locked;
    sql = statements_to_create(connection, table, archive, deadline);  // another instance may have created them
    if (!sql) return std::move(sql).error();
    if (auto made = connection.query(*sql + "COMMIT", deadline); !made) return std::move(made).error();
    return {};
}

}  // namespace

std::string schema_sql(std::string_view table) { return for_table(schema_text, table); }
std::string archive_sql(std::string_view table) { return for_table(archive_text, table); }

std::string schema_statements(std::string_view table, const std::string& prefix) {
    std::string all;
    for (const auto& one : driver::statements_in(schema_sql(table)))
        if (one.starts_with(prefix)) all.append(one).append(";\n");
    return all;
}

std::span<const ColumnRule> column_rules() noexcept { return columns; }

std::string missing_shared_tables(const Catalogue& catalogue) {
    std::string sql;
    if (!catalogue.key_rule) sql += schema_statements(template_table, "CREATE TABLE IF NOT EXISTS idempotent_key_rule");
    if (!catalogue.meta) sql += schema_statements(template_table, "CREATE TABLE IF NOT EXISTS idempotent_meta");
    return sql;
}

// IF NOT EXISTS is not enough: it checks only the first schema of the search path, needs the CREATE privilege, and
// locks the table for an index.
std::string missing_schema(const Catalogue& catalogue, const std::string& table) {
    std::string sql;
    if (catalogue.kind.empty()) sql += schema_statements(table, "CREATE TABLE IF NOT EXISTS \"");
    for (const auto& [suffix, column] : {std::pair("_lease", "lease_expire_time"), std::pair("_expire", "expire_time")})
        if (!catalogue.has_index(column, false) && !catalogue.index(table + suffix))
            sql += schema_statements(table, "CREATE INDEX IF NOT EXISTS \"" + table + suffix + '"');
    sql += missing_shared_tables(catalogue);
    if (catalogue.kind.empty() || !catalogue.version_recorded())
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

Result<void> create_schema(Connection& connection, const std::string& table, const ArchiveOptions& archive,
                           Deadline deadline) {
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
    // The protocol relies on a unique index on trace_id alone that is neither partial nor deferred.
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
