// SPDX-License-Identifier: Apache-2.0
// A Kafka consumer with default settings, beside a hand-written one that commits a claim and a result for each message.
#include "plain_kafka.hpp"
#include "support/temporary_folder.hpp"

#include <libpq-fe.h>
#include <sqlite3.h>

#include <cstdio>
#include <iostream>

namespace nebis::bench {
namespace {

constexpr const char* inbox_schema =
    "CREATE TABLE inbox (id text PRIMARY KEY, status int, created timestamp DEFAULT CURRENT_TIMESTAMP);"
    "CREATE INDEX inbox_created ON inbox (created)";
constexpr const char* claim_sql = "INSERT INTO inbox (id, status) VALUES ($1, 0) ON CONFLICT DO NOTHING";
constexpr const char* finish_sql = "UPDATE inbox SET status = 1 WHERE id = $1";

void compare(const char* store, const std::string& source, Sizes sizes,
             const std::function<void(const char* id)>& claim_and_finish) {
    const std::string settings = "datasources: {primary: {create-schema: true, " + source + "}}, brokers: {test: {" +
                                 test::broker().settings() + "}}";
    const auto handle = [&](const rd_kafka_message_t& record) {
        rd_kafka_headers_t* headers = nullptr;
        const void* id = nullptr;
        std::size_t size = 0;
        if (rd_kafka_message_headers(&record, &headers) != 0 ||
            rd_kafka_header_get_last(headers, "message-id", &id, &size) != 0)
            throw std::runtime_error("a message has no id");
        claim_and_finish(static_cast<const char*>(id));
    };
    std::vector<double> ours, by_hand;
    for (std::size_t round = 0; round < sizes.rounds; ++round) {
        by_hand.push_back(consume_from_kafka(filled_route(sizes.count), sizes.count, handle));
        ours.push_back(kafka_adapter().with_nebis(engine_with(settings), sizes.count));
    }
    const double ratio = median(ours) / median(by_hand);
    std::printf("| %s | %.0f | %.0f | %.2f | %s |\n", store, median(ours), median(by_hand), ratio,
                ratio >= 1.5 ? "met" : "open");
    (void)std::fflush(stdout);
}

void compare_on_sqlite(Sizes sizes) {
    const test::TemporaryFolder folder;
    sqlite3* database = nullptr;
    sqlite3_open(folder.file("inbox.db").c_str(), &database);
    const std::shared_ptr<sqlite3> closing(database, sqlite3_close);
    for (const char* sql : {"PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL", inbox_schema})
        if (sqlite3_exec(database, sql, nullptr, nullptr, nullptr) != SQLITE_OK)
            throw std::runtime_error(sqlite3_errmsg(database));
    std::vector<std::shared_ptr<sqlite3_stmt>> statements;
    for (const char* sql : {claim_sql, finish_sql}) {
        sqlite3_stmt* statement = nullptr;
        sqlite3_prepare_v2(database, sql, -1, &statement, nullptr);
        statements.emplace_back(statement, sqlite3_finalize);
    }
    compare("SQLite", "driver: sqlite, path: " + folder.file("nebis.db"), sizes, [&](const char* id) {
        for (const auto& statement : statements) {
            sqlite3_bind_text(statement.get(), 1, id, -1, nullptr);
            if (sqlite3_step(statement.get()) != SQLITE_DONE) throw std::runtime_error(sqlite3_errmsg(database));
            sqlite3_reset(statement.get());
        }
    });
}

void compare_on_postgres(Sizes sizes) {
    const test::Server server("postgres");
    const std::string url = "postgresql://app:app-secret@" + server.address() + "/postgres";
    const std::shared_ptr<PGconn> connection(PQconnectdb(url.c_str()), PQfinish);
    const auto check = [&](PGresult* result) {
        const bool ok = PQresultStatus(result) == PGRES_COMMAND_OK;
        PQclear(result);
        if (!ok) throw std::runtime_error(PQerrorMessage(connection.get()));
    };
    check(PQexec(connection.get(), inbox_schema));
    check(PQprepare(connection.get(), "claim", claim_sql, 0, nullptr));
    check(PQprepare(connection.get(), "finish", finish_sql, 0, nullptr));
    compare("PostgreSQL", "url: '" + url + "'", sizes, [&](const char* id) {
        for (const char* name : {"claim", "finish"})
            check(PQexecPrepared(connection.get(), name, 1, &id, nullptr, nullptr, 0));
    });
}

}  // namespace
}  // namespace nebis::bench

int main(int argc, char** argv) try {
    const auto sizes = nebis::bench::read_sizes(argc, argv);
    std::cout << "\n| store | default consumer | by hand | ratio | aim 1.5 |\n| --- | ---: | ---: | ---: | --- |\n";
    nebis::bench::compare_on_sqlite(sizes);
    nebis::bench::compare_on_postgres(sizes);
    return 0;
} catch (const std::exception& failure) {
    std::cerr << failure.what() << '\n';
    return 2;
}
