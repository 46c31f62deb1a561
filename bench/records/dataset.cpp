// SPDX-License-Identifier: Apache-2.0
// Fills a database with INSERT … SELECT, and builds the secondary indexes afterwards.
#include "dataset.hpp"

#include "nebis/configuration.hpp"
#include "nebis/migrate.hpp"
#include "nebis/postgres.hpp"
#include "nebis/sqlite.hpp"
#include "runtime/reporting/record_notes.hpp"
#include "support/servers.hpp"

#include <libpq-fe.h>

#include <fstream>
#include <functional>
#include <sstream>

namespace nebis::bench {
namespace {

constexpr std::int64_t day_millis = 86'400'000, rows_per_statement = 250'000;
/// Spreads the keys, so that their order differs from that of the records.
constexpr std::int64_t key_factor = 2'654'435'761, key_modulus = std::int64_t{1} << 32;

/// How one database spells the statements that fill it.
struct Filler {
    std::string driver;
    std::map<std::string, std::string> settings;
    std::function<void(const std::string& sql)> run;
    std::function<std::string(std::int64_t first, std::int64_t last)> numbers;  ///< a table with the column `i`
    std::function<std::string(const std::string&text)> bytes, tag;
    std::string before_fill, after_fill, after_indexes;
};

std::string text_of_source(const std::string& path) {
    std::ostringstream text;
    text << std::ifstream(NEBIS_SOURCE_DIR "/" + path).rdbuf();
    return text.str();
}

void insert_rows(const Filler& sql, const Dataset& data, std::int64_t first, std::int64_t last) {
    const auto number = [](std::int64_t value) { return std::to_string(value); };
    const auto every = [&](std::int64_t count, int offset) {
        return "i % " + number(data.size / count) + " = " + number(offset);
    };
    const std::string rows = " FROM (SELECT i, CASE WHEN " + every(100, 1) +
                             " THEN 'refund' ELSE 'pay' || (i % 8) END AS operation, 'key-' || (i * " +
                             number(key_factor) + " % " + number(key_modulus) + ") AS request_key, " +
                             number(data.end - day_millis) + " + i * " + number(day_millis) + " / " +
                             number(data.size) + " AS created FROM " + sql.numbers(first, last) + ") AS made";
    const std::string trace_id = "'|shop|' || operation || '|' || request_key",
                      expires = "created + " + number(2 * day_millis);
    sql.run(
        "INSERT INTO idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, "
        "lease_expire_time, expire_time, create_time, update_time, instance, request_body) SELECT " +
        sql.bytes(trace_id) + ", operation, CASE WHEN " + every(200, 2) + " THEN 4 WHEN " + every(50, 3) +
        " THEN 0 WHEN " + every(100, 4) + " THEN 3 WHEN i % 100 = 5 THEN 2 ELSE 1 END, created * 1000, " +
        sql.bytes("'0123456789abcdef'") + ", 1, " + sql.bytes("'" + std::string(33, 'h') + "'") + ", created, " +
        expires + ", created, created, 'bench-host-1-4242', " + sql.bytes("'" + std::string(200, 'b') + "'") + rows);
    sql.run("INSERT INTO idempotent_search (trace_id, id_tag, key_tag, request_tag, expire_time) SELECT " +
            sql.bytes(trace_id) + ", " + sql.tag(trace_id) + ", " + sql.tag("request_key") + ", " +
            sql.tag("'request-' || i") + ", " + expires + rows);
}

FilledDatabase fill(const Context& context, const Filler& sql, std::int64_t size) {
    Drivers drivers;
    sqlite::add_to(drivers);
    postgres::add_to(drivers);
    const DriverSettings settings{"primary", "idempotent_record", {sql.settings.begin(), sql.settings.end()}};
    const auto migrations = drivers.migrations.at(sql.driver)(settings).value();
    const auto migrate = [&] { migrations->up({}, Clock::now() + std::chrono::hours(1)).value(); };
    migrate();
    for (const std::string index : {"record_listing", "record_expire", "search_id", "search_key", "search_request"})
        sql.run("DROP INDEX idempotent_" + index);
    sql.run(sql.before_fill);
    const Dataset data{size, runtime::wall_clock()};
    for (std::int64_t first = 1; first <= size; first += rows_per_statement) {
        const std::int64_t last = std::min(size, first + rows_per_statement - 1);
        insert_rows(sql, data, first, last);
        context.say(sql.driver + ": " + std::to_string(last) + " of " + std::to_string(size) + " records");
    }
    context.say(sql.driver + ": building the indexes");
    sql.run(sql.after_fill);
    sql.run(text_of_source("drivers/stores/" + sql.driver + "/schema.sql"));
    const auto start = Clock::now();
    migrate();
    const double index_seconds = seconds_since(start);
    sql.run(text_of_source("drivers/stores/" + sql.driver + "/admin.sql"));
    sql.run(sql.after_indexes);

    OpenOptions options;
    options.use_environment = false;
    options.sets = {"lock.driver=none", "datasources.primary.driver=" + sql.driver};
    for (const auto& [name, value] : sql.settings)
        options.sets.push_back(std::string("datasources.primary.").append(name).append("=").append(value));
    return {data,
            Admin::open(Configuration::load({}, drivers, options).value(), drivers, [](const std::string&) {}).value(),
            drivers.stores.at(sql.driver)(settings).value(), index_seconds};
}

void sqlite_search_tag(sqlite3_context* context, int, sqlite3_value** values) {
    sqlite3_result_int64(context, runtime::search_tag(reinterpret_cast<const char*>(sqlite3_value_text(values[0]))));
}

std::function<void(const std::string&)> postgres_link(const test::Server& server, const std::string& user,
                                                      const std::string& database) {
    const std::string words = "host=" + std::string(test::Server::host()) + " port=" + std::to_string(server.port()) +
                              " user=" + user + " dbname=" + database + " options='-c client_min_messages=warning'";
    const std::shared_ptr<PGconn> connection(PQconnectdb(words.c_str()), PQfinish);
    return [connection](const std::string& sql) {
        const std::unique_ptr<PGresult, void (*)(PGresult*)> result(PQexec(connection.get(), sql.c_str()), PQclear);
        if (PQresultStatus(result.get()) != PGRES_COMMAND_OK) give_up(PQerrorMessage(connection.get()));
    };
}

}  // namespace

std::string Dataset::key(std::int64_t number) { return "key-" + std::to_string(number * key_factor % key_modulus); }

std::string Dataset::trace_id(std::int64_t number) const {
    return "|shop|" + (number % (size / 100) == 1 ? "refund" : "pay" + std::to_string(number % 8)) + "|" + key(number);
}

std::string Dataset::request_id(std::int64_t number) { return "request-" + std::to_string(number); }

StoreMillis Dataset::create_time(std::int64_t number) const { return end - day_millis + number * day_millis / size; }

FilledDatabase fill_sqlite(const Context& context, const Folder& folder, std::int64_t size) {
    const std::string path = folder.file(std::to_string(size) + ".db");
    sqlite3* handle = nullptr;
    sqlite3_open(path.c_str(), &handle);
    const std::unique_ptr<sqlite3, int (*)(sqlite3*)> connection(handle, sqlite3_close);
    sqlite3_create_function(handle, "search_tag", 1, SQLITE_UTF8, nullptr, sqlite_search_tag, nullptr, nullptr);
    const Filler sql{.driver = "sqlite",
                     .settings = {{"path", path}},
                     .run =
                         [&](const std::string& statement) {
                             if (sqlite3_exec(handle, statement.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK)
                                 give_up(sqlite3_errmsg(handle));
                         },
                     .numbers =
                         [](std::int64_t first, std::int64_t last) {
                             return "(WITH RECURSIVE n (i) AS (SELECT " + std::to_string(first) +
                                    " UNION ALL SELECT i + 1 FROM n WHERE i < " + std::to_string(last) +
                                    ") SELECT i FROM n)";
                         },
                     .bytes = [](const std::string& text) { return "CAST(" + text + " AS BLOB)"; },
                     .tag = [](const std::string& text) { return "search_tag(" + text + ")"; },
                     .before_fill = "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA cache_size = -1000000",
                     .after_fill = "PRAGMA journal_mode = WAL",
                     .after_indexes = "PRAGMA wal_checkpoint(TRUNCATE)"};
    return fill(context, sql, size);
}

FilledDatabase fill_postgres(const Context& context, test::Server& server, std::int64_t size) {
    const std::string database = "records_" + std::to_string(size);
    postgres_link(server, "admin", "postgres")("CREATE DATABASE " + database + " OWNER app");
    const Filler sql{
        .driver = "postgres",
        .settings = {{"address", server.address()}, {"username", "app"}, {"database", database}},
        .run = postgres_link(server, "app", database),
        .numbers =
            [](std::int64_t first, std::int64_t last) {
                return "generate_series(" + std::to_string(first) + "::int8, " + std::to_string(last) + ") AS i";
            },
        .bytes = [](const std::string& text) { return "(" + text + ")::bytea"; },
        .tag =
            [](const std::string& text) {
                return "('x' || encode(substr(sha256((" + text + ")::bytea), 1, 8), 'hex'))::bit(64)::int8 | 1";
            },
        .before_fill =
            "SET maintenance_work_mem = '512MB'; ALTER TABLE idempotent_record DROP CONSTRAINT idempotent_record_pkey",
        .after_fill = "ALTER TABLE idempotent_record ADD PRIMARY KEY (trace_id)",
        .after_indexes = "VACUUM (ANALYZE) idempotent_record, idempotent_search"};
    return fill(context, sql, size);
}

}  // namespace nebis::bench
