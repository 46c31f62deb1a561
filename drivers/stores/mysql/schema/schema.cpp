// SPDX-License-Identifier: Apache-2.0
#include "schema.hpp"

#include "client/errors.hpp"
#include "client/server_checks.hpp"
#include "schema/admin_schema.hpp"
#include "schema/introspection.hpp"
#include "sql/archive_options.hpp"
#include "sql/schema_text.hpp"

namespace nebis::mysql {

extern const char* const schema_text;  // schema.sql, embedded by CMake
extern const char* const archive_text;

namespace {

constexpr std::int64_t year_2020 = 1577836800;

Error not_durable(const std::string& setting, std::string_view value) {
    return Error(ErrorKind::misconfigured, "the server can lose committed transactions in a crash",
                 setting + " is " + std::string(value),
                 "set it to 1, or set `require-durable-commits: false` if requests may run twice after a crash")
        .with_code("mysql-not-durable");
}

Result<void> verify_server(Connection& connection, const Options& options, Deadline deadline) {
    auto state = connection.query(
        "SELECT @@innodb_flush_log_at_trx_commit,@@log_bin AND "
        "@@binlog_format='STATEMENT',UNIX_TIMESTAMP(),IF(@@log_bin,@@sync_binlog,1)",
        deadline);
    if (!state) return std::move(state).error();
    if (options.require_durable_commits) {
        if (state->number(0, 0) != 1) return not_durable("innodb_flush_log_at_trx_commit", state->bytes(0, 0));
        // With a binary log, InnoDB flushes a transaction only as prepared. A crash undoes it unless that log has it.
        if (state->number(0, 3) != 1) return not_durable("sync_binlog", state->bytes(0, 3));
    }
    if (state->number(0, 1) != 0) return error_of(1665, {});
    if (state->number(0, 2) < year_2020) return driver::clock_not_set("the MySQL server's", "mysql-clock");
    return {};
}

Result<void> verify_version(Connection& connection, const std::string& table, Deadline deadline) {
    auto versions =
        connection.query("SELECT value FROM idempotent_meta WHERE name IN ('schema','" + table + "/schema')", deadline);
    if (!versions) return std::move(versions).error();
    std::vector<std::string> all;
    all.reserve(versions->size());
    for (std::size_t row = 0; row < versions->size(); ++row) all.emplace_back(versions->bytes(row, 0));
    return driver::check_versions(all, "mysql-schema-version");
}

std::vector<std::string> statements_for(const char* text, std::string_view table) {
    auto statements = driver::statements_in(driver::for_table(text, table));
    statements.front() = with_list_index(std::move(statements.front()));
    return statements;
}

/// Removes the statements whose table or rows exist.
Result<void> drop_what_exists(Connection& connection, const std::string& table, std::vector<std::string>& statements,
                              Deadline deadline) {
    constexpr std::int64_t version_rows = 3;  // the rows that schema.sql inserts into idempotent_meta
    auto tables = connection.query(
        "SELECT table_name FROM information_schema.tables WHERE table_schema=DATABASE() AND table_name IN ('" + table +
            "','" + driver::archive_of(table) + "','idempotent_key_rule','idempotent_meta')",
        deadline);
    if (!tables) return std::move(tables).error();
    const auto drop = [&](const std::string& start) {
        std::erase_if(statements, [&](const std::string& statement) { return statement.starts_with(start); });
    };
    for (std::size_t row = 0; row < tables->size(); ++row) {
        const std::string name(tables->bytes(row, 0));
        drop("CREATE TABLE IF NOT EXISTS `" + name + "`");
        drop("CREATE TABLE IF NOT EXISTS " + name + " ");
        if (name != "idempotent_meta") continue;
        auto versions = connection.query("SELECT COUNT(*) FROM idempotent_meta WHERE name IN ('schema','" + table +
                                             "/schema','" + table + "/schema/1')",
                                         deadline);
        if (!versions) return std::move(versions).error();
        if (versions->number(0, 0) == version_rows) drop("INSERT IGNORE INTO idempotent_meta");
    }
    return {};
}

}  // namespace

std::vector<std::string> schema_statements(std::string_view table) { return statements_for(schema_text, table); }
std::vector<std::string> archive_statements(std::string_view table) { return statements_for(archive_text, table); }

Result<void> create_schema(Connection& connection, const std::string& table, bool archive, Deadline deadline) {
    // Check first: CREATE TABLE IF NOT EXISTS needs the CREATE privilege and a metadata lock even if the table exists.
    auto statements = schema_statements(table);
    if (archive)
        for (auto& statement : archive_statements(table)) statements.push_back(std::move(statement));
    if (auto looked = drop_what_exists(connection, table, statements, deadline); !looked)
        return surely_not_applied(std::move(looked).error());
    if (statements.empty()) return {};
    Script script;
    for (const auto& statement : statements) script.statement(statement);
    auto made = connection.run(script, deadline);
    if (!made) return surely_not_applied(std::move(made).error());
    return {};
}

Result<void> verify_schema(Connection& connection, const Options& options, const std::string& table,
                           Deadline deadline) {
    if (auto server = verify_server(connection, options, deadline); !server) return server;
    if (auto version = verify_version(connection, table, deadline); !version) return version;
    auto catalogue = Catalogue::read(connection, table, deadline);
    if (!catalogue) return std::move(catalogue).error();
    for (auto& fault : faults_of(*catalogue, table))
        return driver::schema_error(std::move(fault.message), std::move(fault.detail), fault.word);
    if (auto extra = driver::check_extra_columns(table, column_rules(), catalogue->columns, "mysql-column"); !extra)
        return extra;
    if (options.archive.enabled) {
        auto archive = connection.query(
            "SELECT " + std::string(record_columns) + " FROM `" + driver::archive_of(table) + "` LIMIT 0", deadline);
        if (!archive) return std::move(archive).error();
    }
    auto rule = connection.query("SELECT operation,digest,update_time FROM idempotent_key_rule LIMIT 0", deadline);
    if (!rule) return std::move(rule).error();
    return verify_rights(connection, table, options.archive.enabled, deadline);
}

}  // namespace nebis::mysql
