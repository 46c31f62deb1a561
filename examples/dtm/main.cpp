// SPDX-License-Identifier: Apache-2.0
// A checkout that reserves stock in a TCC transaction of dtm. To stay small, one program serves both sides.
#include <nebis/dtm.hpp>
#include <nebis/http_branch.hpp>
#include <nebis/sqlite.hpp>

#include <iostream>
#include <stdexcept>
#include <string>

namespace {

/// Runs a statement whose parameter ?1 is the branch's payload, and returns the number of changed rows.
int update(sqlite3* tx, const char* sql, const nebis::Request& request) {
    sqlite3_stmt* statement = nullptr;
    sqlite3_prepare_v2(tx, sql, -1, &statement, nullptr);
    sqlite3_bind_text(statement, 1, request.body.c_str(), -1, SQLITE_STATIC);
    const int result = sqlite3_step(statement);
    sqlite3_finalize(statement);
    if (result != SQLITE_DONE) throw std::runtime_error(sqlite3_errmsg(tx));
    return sqlite3_changes(tx);
}

void create_stock(const nebis::sqlite::Database& db) {
    const auto connection = db.borrow(nebis::Deadline::clock::now() + std::chrono::seconds(5)).value();
    sqlite3_exec(connection.get(), "CREATE TABLE IF NOT EXISTS stock AS SELECT 5 AS free, 0 AS held", nullptr, nullptr,
                 nullptr);
}

void serve() {
    const auto engine = nebis::Engine::open("nebis.yaml").value();
    const auto db = nebis::sqlite::Database::open(engine).value();
    create_stock(db);
    nebis::http::Server web(engine, {.listen = "127.0.0.1:0"});
    std::string stock_url;

    auto reserve = [](const nebis::Request& request, sqlite3* tx) {
        const char* sql = "UPDATE stock SET free = free - (?1->>'n'), held = held + (?1->>'n') WHERE free >= ?1->>'n'";
        if (update(tx, sql, request) == 0) throw nebis::Rejected("out of stock");
    };
    auto ship = [](const nebis::Request& request, sqlite3* tx) {
        update(tx, "UPDATE stock SET held = held - (?1->>'n')", request);
    };
    auto release = [](const nebis::Request& request, sqlite3* tx) {
        update(tx, "UPDATE stock SET free = free + (?1->>'n'), held = held - (?1->>'n')", request);
    };
    // [branch]
    const auto stock = nebis::Branch::open(engine, {.policy = {.operation = "stock"},
                                                    .on_try = nebis::sqlite::atomic(db, reserve),
                                                    .on_confirm = nebis::sqlite::atomic(db, ship),
                                                    .on_cancel = nebis::sqlite::atomic(db, release)});
    nebis::http::serve_branch(web, "/stock", nebis::http::BranchProtocol::dtm, stock.value());
    // [/branch]

    // [tcc]
    const auto dtm = nebis::dtm::Client::open(engine, "main").value();
    web.post("/checkout", {.operation = "checkout", .key = nebis::header("Idempotency-Key")},
             [&](const nebis::Request& request, nebis::Execution& execution) {
                 dtm.try_branch(execution, {.name = "stock", .url = stock_url, .payload = request.body});
                 return nebis::http::Reply{201, "ordered"};
             });
    // [/tcc]

    web.start().value();
    const std::string url = "http://127.0.0.1:" + std::to_string(web.port());
    stock_url = url + "/stock";
    std::cout << url << std::endl;
    web.run();
}

}  // namespace

int main() try { serve(); } catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
