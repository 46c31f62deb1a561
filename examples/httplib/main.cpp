// SPDX-License-Identifier: Apache-2.0
// cpp-httplib, libpqxx and SOCI. The program calls each operation twice. libpq's PG… variables name the database.
#include <nebis/httplib.hpp>
#include <nebis/pqxx.hpp>
#include <nebis/soci.hpp>
#include <soci/postgresql/soci-postgresql.h>

#include <iostream>

const char* const database = "dbname=postgres";

/// A real service would take the connection from its pool.
std::unique_ptr<pqxx::connection> borrow() { return std::make_unique<pqxx::connection>(database); }

// [handler]
void create_order(const httplib::Request& request, httplib::Response& response, pqxx::work& tx) {
    const auto rows = tx.exec("INSERT INTO orders (item) VALUES (" + tx.quote(request.body) + ") RETURNING id");
    response.status = 201;
    response.set_content("order " + rows[0][0].as<std::string>(), "text/plain");
}
// [/handler]

void order_twice(const nebis::Engine& engine) {
    httplib::Server server;
    // [route]
    const nebis::Policy policy{.operation = "createOrder", .key = nebis::header("Idempotency-Key")};
    server.Post("/orders", nebis::httplib::protect(engine, policy, nebis::pqxx::atomic(borrow, create_order)));
    // [/route]
    httplib::Client client("127.0.0.1", server.bind_to_any_port("127.0.0.1"));
    client.set_read_timeout(60);
    const std::jthread serving([&] { server.listen_after_bind(); });
    for (int i = 0; i < 2; ++i)
        if (const auto reply = client.Post("/orders", {{"Idempotency-Key", "tea-1"}}, "tea", "text/plain"))
            std::cout << reply->status << ' ' << reply->body << '\n';
    server.stop();
}

void pay_twice(const nebis::Engine& engine) {
    auto body = [](long order, pqxx::work& tx) {
        return tx.exec("UPDATE orders SET paid = paid + 1 WHERE id = " + tx.quote(order)).affected_rows();
    };
    auto pay = engine.idempotent({.operation = "pay", .key = "#order"}, nebis::args("order"),
                                 nebis::pqxx::atomic(borrow, body));
    pay(1);
    pay(1);
}

void ship_twice(const nebis::Engine& engine, soci::connection_pool& pool) {
    auto body = [](int order, soci::session& sql) {
        sql << "UPDATE orders SET shipped = shipped + 1 WHERE id = :id", soci::use(order);
    };
    auto ship = engine.idempotent({.operation = "ship", .key = "#order"}, nebis::args("order"),
                                  nebis::soci::atomic(pool, body));
    ship(1);
    ship(1);
}

int main() {
    soci::connection_pool pool(1);
    pool.at(0).open(soci::postgresql, database);
    soci::session(pool)
        << "CREATE TABLE IF NOT EXISTS orders (id serial, item text, paid int DEFAULT 0, shipped int DEFAULT 0)";
    const auto engine = nebis::Engine::open("nebis.yaml").value();
    order_twice(engine);
    pay_twice(engine);
    ship_twice(engine, pool);
    std::string counts;
    soci::session(pool)
        << "SELECT format('orders=%s paid=%s shipped=%s', count(*), sum(paid), sum(shipped)) FROM orders",
        soci::into(counts);
    std::cout << counts << '\n';
}
