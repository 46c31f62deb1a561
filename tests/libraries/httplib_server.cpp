// SPDX-License-Identifier: Apache-2.0
// httplib_server PORT LIBRARY CONNECTION, where LIBRARY is pqxx, or SOCI's backend.
#include "shop.hpp"

#include <nebis/httplib.hpp>
#include <nebis/pqxx.hpp>
#include <nebis/soci.hpp>

#include <csignal>

// Their headers would need those of both database clients.
extern "C" const soci::backend_factory* factory_mysql();
extern "C" const soci::backend_factory* factory_postgresql();

namespace {

using httplib::Request, httplib::Response, nebis::httplib::protect;

void order(const Request& in, Response& out) {
    const std::string action = in.get_header_value("X-Request-Id");
    const std::string receipt = shop::note_run(in.get_header_value("Idempotency-Key"));
    while (shop::must_wait(action)) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    shop::pause_if_slow(in.body);
    shop::throw_if_asked(action);
    if (action != "no-status") out.status = shop::status_for(action);
    if (out.status == 409) out.set_header("Retry-After", "1");
    if (out.status == 410) out.set_header("Idempotency-Outcome", "final");
    out.set_header("X-Seen", out.get_header_value("X-Preset"));
    out.set_header("X-Order-Id", receipt);
    out.set_header("Set-Cookie", "cart=empty");
    if (action != "stream") return out.set_content('"' + receipt + '"', "application/json");
    out.set_content_provider(
        8, "text/plain", [](std::size_t, std::size_t, httplib::DataSink& sink) { return sink.write("streamed", 8); });
}

void execute(pqxx::transaction_base& tx, const std::string& sql) { tx.exec(sql); }
void execute(soci::session& tx, const std::string& sql) { tx << sql; }

/// Writes as a helper does that heals a lost connection.
void write_anyway(soci::session& tx, const std::string& sql) {
    if (!tx.is_connected()) tx.reconnect();
    tx << sql;
}
void write_anyway(pqxx::transaction_base& tx, const std::string& sql) {
    try {
        tx.exec("SELECT * FROM nowhere");
    } catch (const std::exception&) {}
#if PQXX_VERSION_MAJOR < 7
    tx.conn().prepare("write", sql);
    try {
        tx.exec_prepared("write");
    } catch (const pqxx::broken_connection&) {
        tx.exec_prepared("write");  // the library reconnects now
    }
#else
    tx.exec(sql, pqxx::params());
#endif
}

template <class Tx>
void pay(const Request& in, Response& out, Tx& tx) {
    const std::string action = in.get_header_value("X-Request-Id");
    if (action == "escape") execute(tx, "ROLLBACK");
    if (action == "isolate") execute(tx, shop::set_serializable);
    execute(tx, shop::insert(in.get_header_value("Idempotency-Key"), action));
    if (action == "tenant") execute(tx, "SET LOCAL search_path = tenant");
    if (action == "commit") tx.commit();
    try {
        if (action.starts_with("swallow")) execute(tx, "SELECT * FROM nowhere");
    } catch (const std::exception&) {}
    if (action == "swallow-and-say") out.set_header("Idempotency-Outcome", "not-executed");
    if (in.has_param("first"))
        execute(tx, "UPDATE stock SET taken = taken + 1 WHERE id = " + in.get_param_value("first"));
    order(in, out);
    if (in.has_param("second"))
        execute(tx, "UPDATE stock SET taken = taken + 1 WHERE id = " + in.get_param_value("second"));
    if (in.has_param("anyway")) write_anyway(tx, shop::insert(in.get_header_value("Idempotency-Key"), ""));
}

template <class Tx>
void add_payments(httplib::Server& server, const nebis::Engine& engine, auto& watch, const auto& atomic) {
    server.Post("/pay", protect(engine, shop::by_header("pay"), atomic(&pay<Tx>)));
    const auto book = engine.step(shop::checkout, {.operation = "book"},
                                  atomic([](const std::string& key, Tx& tx) { execute(tx, shop::insert(key, "")); }));
    server.Post("/checkout",
                protect(engine, shop::checkout, [book](const Request& in, Response& out, nebis::Execution& request) {
                    book(request, in.get_header_value("Idempotency-Key"));
                    order(in, out);
                }));
    watch = shop::resume_checkouts(engine, book);
}

}  // namespace

int main(int, char** argv) {
    const auto engine = nebis::Engine::open("nebis.yaml").value();
    const std::string library = argv[2], url = argv[3];
    soci::connection_pool pool(2);
    httplib::Server server;
    std::optional<nebis::AbandonedWatch> watch;
    server.set_default_headers({{"X-Preset", "a"}, {"X-Request-Id", "own"}, {"Content-Type", "text/html"}});
    server.Post("/orders.*", protect(engine, shop::by_header("order"), order));
    server.Post("/by-id", protect(engine, shop::by_content, [](const auto& in, auto& out) { order(in, out); }));
    const auto user = [](const Request& in) { return in.get_header_value("X-Login"); };
    const auto user_with_response = [user](const Request& in, const Response&) { return user(in); };
    server.Post("/users", protect(engine, shop::by_header("user"), order, user_with_response));
    server.set_exception_handler([](const Request&, Response& out, const auto&) { out.status = 418; });
    shop::add_sender_routes(
        [&](const auto& path, const auto& policy) { server.Post(path, protect(engine, policy, order, user)); });
    if (library == "pqxx") {
        const auto connect = [url] { return std::make_unique<pqxx::connection>(url); };
        add_payments<pqxx::transaction_base>(server, engine, watch,
                                             [&](auto body) { return nebis::pqxx::atomic(connect, body); });
        server.Post("/serializable",
                    protect(engine, shop::by_header("strict"),
                            nebis::pqxx::atomic(connect, &pay<pqxx::work>, nebis::Isolation::serializable)));
    } else {
        for (const std::size_t i : {0, 1})
            pool.at(i).open(library == "mysql" ? *factory_mysql() : *factory_postgresql(), url);
        add_payments<soci::session>(server, engine, watch, [&](auto body) { return nebis::soci::atomic(pool, body); });
        server.Post("/serializable", protect(engine, shop::by_header("strict"),
                                             nebis::soci::atomic(pool, &pay<soci::session>,
                                                                 {.isolation = nebis::Isolation::serializable})));
    }
    soci::connection_pool tenant_pool(1);
    if (library == "postgresql") {
        const auto set_up = [](soci::session& sql) { sql << "SET search_path = tenant, public"; };
        tenant_pool.at(0).open(*factory_postgresql(), url + " application_name=tenant");
        set_up(tenant_pool.at(0));
        const auto policy = shop::by_header("tenant");
        server.Post("/tenant", protect(engine, policy, nebis::soci::atomic(tenant_pool, &pay<soci::session>)));
        server.Post("/set-up",
                    protect(engine, policy, nebis::soci::atomic(tenant_pool, &pay<soci::session>, {.set_up = set_up})));
    }
    static httplib::Server* const running = &server;
    std::signal(SIGTERM, [](int) { running->stop(); });
    server.set_socket_options([](int socket) {
        const int on = 1;
        setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    });
    return server.listen("127.0.0.1", std::stoi(argv[1])) ? 0 : 1;
}
