// SPDX-License-Identifier: Apache-2.0
#include "schema.hpp"

#include "errors.hpp"
#include "schema/admin_schema.hpp"
#include "sql/schema_text.hpp"

#include <array>
#include <optional>
#include <vector>

namespace nebis::sqlite {

extern const char* const schema_text;  // schema.sql, embedded by CMake

namespace {

using driver::schema_error;

constexpr std::array columns{
    ColumnRule{"trace_id", "BLOB", true},       ColumnRule{"biz_type", "TEXT", true},
    ColumnRule{"status", "INTEGER", true},      ColumnRule{"version", "INTEGER", true},
    ColumnRule{"owner", "BLOB", true},          ColumnRule{"attempts", "INTEGER", true},
    ColumnRule{"request_hash", "BLOB", true},   ColumnRule{"lease_expire_time", "INTEGER", true},
    ColumnRule{"expire_time", "INTEGER", true}, ColumnRule{"create_time", "INTEGER", true},
    ColumnRule{"update_time", "INTEGER", true}, ColumnRule{"instance", "TEXT", true},
    ColumnRule{"outcome_ref", "TEXT", true},    ColumnRule{"request_body", "BLOB", false},
    ColumnRule{"response_body", "BLOB", false},
};

Result<void> verify_file(Connection& connection) {
    auto mode = query(connection, "PRAGMA journal_mode");
    if (!mode) return std::move(mode).error();
    if (mode->empty() || mode->front().front() != "wal")
        return schema_error("the SQLite file does not use write-ahead logging",
                            mode->empty() ? "" : mode->front().front(), "sqlite-not-wal",
                            "run `nebis migrate up`, or `PRAGMA journal_mode = WAL` on the file once");
    // Only taking the write lock shows reliably whether the file is writable. Nothing is written.
    if (connection.begin_immediate() != SQLITE_OK) return error_of(connection.get(), "write to the database file");
    if (sqlite3_db_readonly(connection.get(), "main") == 1) {
        connection.rollback();
        return error_of(SQLITE_READONLY, "write to the database file", "opened read-only");
    }
    connection.rollback();
    return {};
}

Result<void> verify_table_exists(Connection& connection, const std::string& table) {
    auto found = query(connection, "SELECT 1 FROM pragma_table_info(?1)", table);
    if (!found) return std::move(found).error();
    if (!found->empty()) return {};
    return schema_error("the table " + table + " is missing", {}, "sqlite-no-table",
                        "run `nebis migrate up` or set `create-schema: true`");
}

Result<void> verify_version(Connection& connection, const std::string& table) {
    auto versions =
        query(connection, "SELECT value FROM idempotent_meta WHERE name IN ('schema', '" + table + "/schema')");
    if (!versions) return std::move(versions).error();
    std::vector<std::string> all;
    for (auto& row : *versions) all.push_back(std::move(row.front()));
    return driver::check_versions(all, "sqlite-schema-version");
}

Result<std::vector<driver::FoundColumn>> read_columns(Connection& connection, const std::string& table) {
    auto found =
        query(connection, "SELECT name, type, \"notnull\", dflt_value IS NOT NULL OR pk > 0 FROM pragma_table_info(?1)",
              table);
    if (!found) return std::move(found).error();
    std::vector<driver::FoundColumn> all;
    for (const auto& row : *found) all.push_back({row[0], row[1], row[2] == "1", row[3] == "1"});
    return all;
}

}  // namespace

Result<void> verify_index(Connection& connection, const std::string& table, std::string_view column) {
    auto found = query(connection,
                       "SELECT 1 FROM pragma_index_list(?1) AS list, pragma_index_info(list.name) AS part WHERE "
                       "part.seqno = 0 AND part.name = '" +
                           std::string(column) + "'",
                       table);
    if (!found) return std::move(found).error();
    if (found->empty())
        return schema_error("the index of " + table + " on " + std::string(column) + " is missing", {},
                            "sqlite-no-index");
    return {};
}

std::span<const ColumnRule> column_rules() noexcept { return columns; }

Result<std::vector<std::vector<std::string>>> query(Connection& connection, const std::string& sql,
                                                    std::string_view bound) {
    Statement statement;
    if (statement.prepare(connection.get(), sql) != SQLITE_OK) return error_of(connection.get(), "read the schema");
    if (!bound.empty()) statement.bind_text(1, bound);
    std::vector<std::vector<std::string>> rows;
    int code = SQLITE_OK;
    while ((code = statement.step()) == SQLITE_ROW) {
        const int width = statement.width();
        auto& row = rows.emplace_back();
        for (int column = 0; column < width; ++column) row.emplace_back(statement.bytes(column));
    }
    if (code != SQLITE_DONE) return error_of(connection.get(), "read the schema");
    return rows;
}

Result<std::string> find_key(Connection& connection, const std::string& table) {
    auto indexes =
        query(connection, "SELECT name FROM pragma_index_list(?1) WHERE \"unique\" = 1 AND partial = 0", table);
    if (!indexes) return std::move(indexes).error();
    std::optional<std::string> collation;
    for (const auto& index : *indexes) {
        auto parts = query(connection, "SELECT name, coll FROM pragma_index_xinfo(?1) WHERE key = 1 ORDER BY seqno",
                           index.front());
        if (!parts) return std::move(parts).error();
        if (parts->size() != 1 || parts->front()[0] != "trace_id") continue;
        if (parts->front()[1] == "BINARY") return index.front();
        collation = parts->front()[1];
    }
    if (collation)
        return schema_error("the key of " + table + " must compare bytes", "its collation is " + *collation,
                            "sqlite-key-collation");
    return schema_error("the table " + table + " has no unique key on trace_id", {}, "sqlite-no-key");
}

std::string schema_sql(std::string_view table) { return driver::for_table(schema_text, table); }

Result<void> create_schema(Connection& connection, const std::string& table) {
    // The journal mode cannot change inside a transaction. The tables are created in one.
    if (connection.switch_to_write_ahead_log() != SQLITE_OK)
        return error_of(connection.get(), "switch the file to write-ahead logging");
    if (connection.begin_immediate() != SQLITE_OK) return error_of(connection.get(), "create the tables");
    const bool created = connection.run(schema_sql(table).c_str()) == SQLITE_OK;
    if (created) try_create_admin_schema(connection, table);
    if (!created || connection.commit() != SQLITE_OK) {
        Error error = error_of(connection.get(), "create the tables");
        connection.rollback();
        return error;
    }
    return {};
}

Result<void> verify_schema(Connection& connection, const std::string& table, StoreMillis now) {
    constexpr StoreMillis year_2020 = 1'577'836'800'000;
    if (now < year_2020) return driver::clock_not_set("this machine's", "sqlite-clock");
    if (auto records = verify_table_exists(connection, table); !records) return records;
    if (auto file = verify_file(connection); !file) return file;
    if (auto meta = verify_table_exists(connection, "idempotent_meta"); !meta) return meta;
    if (auto version = verify_version(connection, table); !version) return version;
    auto found = read_columns(connection, table);
    if (!found) return std::move(found).error();
    if (auto own = driver::check_columns(table, columns, *found, "sqlite-column"); !own) return own;
    if (auto key = find_key(connection, table); !key) return std::move(key).error();
    if (auto extra = driver::check_extra_columns(table, columns, *found, "sqlite-column"); !extra) return extra;
    if (auto lease = verify_index(connection, table, "lease_expire_time"); !lease) return lease;
    if (auto expire = verify_index(connection, table, "expire_time"); !expire) return expire;
    if (auto rule = query(connection, "SELECT operation, digest, update_time FROM idempotent_key_rule LIMIT 0"); !rule)
        return schema_error("the table idempotent_key_rule is missing or does not match schema.sql",
                            rule.error().detail(), "sqlite-no-table");
    return {};
}

}  // namespace nebis::sqlite
