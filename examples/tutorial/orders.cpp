// SPDX-License-Identifier: Apache-2.0
#include <libpq-fe.h>
#include <nebis/http.hpp>
#include <nebis/nebis.hpp>
#include <nebis/postgres.hpp>

#include <memory>
#include <stdexcept>
#include <string>

nebis::http::Reply create_order(const nebis::Request& request, PGconn* tx) {
    const auto item = request.text("/item");
    if (!item) throw nebis::Rejected("an order needs an item");

    const char* sql = "INSERT INTO orders (item) VALUES ($1) RETURNING id";
    const char* values[] = {item->c_str()};
    const std::unique_ptr<PGresult, decltype(&PQclear)> row(
        PQexecParams(tx, sql, 1, nullptr, values, nullptr, nullptr, 0), &PQclear);
    if (PQresultStatus(row.get()) != PGRES_TUPLES_OK) throw std::runtime_error(PQerrorMessage(tx));
    return {201, "order " + std::string(PQgetvalue(row.get(), 0, 0)) + ": " + *item};
}

int main() {
    auto engine = nebis::Engine::open("postgres.yaml").value();
    auto db = nebis::postgres::Database::open(engine).value();

    nebis::http::Server web(engine);
    web.post("/orders", {.operation = "createOrder", .key = nebis::header("Idempotency-Key")},
             nebis::postgres::atomic(db, &create_order));
    web.run();
}
