// SPDX-License-Identifier: Apache-2.0
// drogon_server PORT STYLE CONNECTION, on one event loop. The style `callback` uses MariaDB, and `coroutine`
// PostgreSQL.
// The style `plugin` serves plugin_service.hpp instead, and CONNECTION is Drogon's configuration file.
#include "plugin_service.hpp"
#include "shop.hpp"

#include <drogon/HttpController.h>
#include <libpq-fe.h>
#include <nebis/crash_test.hpp>
#include <nebis/drogon.hpp>
#include <nebis/drogon_orm.hpp>
#include <nebis/postgres.hpp>

#include <future>

namespace {

using namespace drogon;
using nebis::drogon::Callback, nebis::drogon::protect, nebis::drogon::Transaction;

trantor::EventLoop* this_loop() { return trantor::EventLoop::getEventLoopOfCurrentThread(); }
const std::string& action_of(const HttpRequestPtr& in) { return in->getHeader("X-Request-Id"); }
const std::string& key_of(const HttpRequestPtr& in) { return in->getHeader("Idempotency-Key"); }

HttpResponsePtr response_for(const std::string& action, const std::string& receipt) {
    shop::throw_if_asked(action);
    const auto stream = [rest = std::string("streamed")](char* to, std::size_t size) mutable {
        return to ? std::exchange(rest, {}).copy(to, size) : 0;
    };
    auto out = action == "stream" ? HttpResponse::newStreamResponse(stream)
                                  : HttpResponse::newHttpJsonResponse(Json::Value(receipt));
    if (action != "no-status") out->setStatusCode(static_cast<HttpStatusCode>(shop::status_for(action)));
    if (out->statusCode() == 409) out->addHeader("Retry-After", "1");
    if (out->statusCode() == 410) out->addHeader("Idempotency-Outcome", "final");
    if (action == "swallow-and-say") out->addHeader("Idempotency-Outcome", "not-executed");
    if (action == "custom") out->setCustomStatusCode(460, "No stock");
    out->addHeader("X-Order-Id", receipt);
    out->addCookie("cart", "empty");
    return out;
}

void respond(const HttpRequestPtr& in, const Callback& send, const std::string& receipt) {
    if (shop::must_wait(action_of(in)))
        this_loop()->runAfter(0.02, [=] { respond(in, send, receipt); });
    else if (action_of(in) != "drop")
        send(response_for(action_of(in), receipt));
}

void by_callback(const HttpRequestPtr& in, Callback&& send) { respond(in, send, shop::note_run(key_of(in))); }

Task<HttpResponsePtr> by_coroutine(HttpRequestPtr in) {
    const std::string receipt = shop::note_run(key_of(in));
    do co_await sleepCoro(this_loop(), 0.02);
    while (shop::must_wait(action_of(in)));
    co_return response_for(action_of(in), receipt);
}

HttpResponsePtr by_blocking(const HttpRequestPtr& in) {
    const std::string receipt = shop::note_run(key_of(in));
    while (shop::must_wait(action_of(in))) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    shop::pause_if_slow(in->body());
    return response_for(action_of(in), receipt);
}

void pay_by_callback(const HttpRequestPtr& in, Callback&& send, const Transaction& tx) {
    tx->execSqlSync(shop::insert(key_of(in), action_of(in)));
    if (action_of(in) == "await-commit") return tx->setCommitCallback([send](bool) { send(response_for("", "")); });
    by_callback(in, std::move(send));
}

Task<HttpResponsePtr> pay_by_coroutine(HttpRequestPtr in, Transaction tx) {
    if (in->path() == "/serializable") co_await tx->execSqlCoro(shop::set_serializable);
    if (action_of(in) == "bad-commit") tx->setCommitCallback([](bool ok) { shop::note_run(ok ? "kept" : "undone"); });
    co_await tx->execSqlCoro(shop::insert(key_of(in), action_of(in)));
    if (action_of(in) == "tenant") co_await tx->execSqlCoro("SET LOCAL search_path = tenant");
    if (action_of(in) == "publish") tx->setCommitCallback([](bool) { shop::note_run("published"); });
    if (action_of(in) == "commit") co_await tx->execSqlCoro("COMMIT");
    try {
        if (action_of(in).starts_with("swallow")) co_await tx->execSqlCoro("SELECT * FROM nowhere");
    } catch (const std::exception&) {}
    co_return co_await by_coroutine(in);
}

HttpResponsePtr pay_by_libpq(const HttpRequestPtr& in, PGconn* tx) {
    PQclear(PQexec(tx, shop::insert(key_of(in), "").c_str()));
    return by_blocking(in);
}

/// Both routes block the only loop: one for a row that another request has locked, and one for a connection.
void add_blocking_routes(const nebis::Engine& engine, const orm::DbClientPtr& db) {
    const auto take = [](const HttpRequestPtr&, Callback&& send, const Transaction& tx) {
        tx->execSqlSync("UPDATE paid SET account = 1 WHERE id = 'stock'");
        send(response_for("", ""));
    };
    app().registerHandler("/stock", protect(engine, shop::by_header("stock"), nebis::drogon::atomic(db, take)), {Post});
    app().registerHandler("/login", [db](const HttpRequestPtr&, Callback&& send) {
        db->execSqlSync("SELECT 1");
        send(response_for("", ""));
    });
}

void add_routes(const nebis::Engine& engine, auto order, auto pay) {
    const auto user = [](const HttpRequestPtr& in) { return nebis::http::Principal{in->getHeader("X-Login")}; };
    app().registerHandlerViaRegex("/orders.*", protect(engine, shop::by_header("order"), order), {Post});
    app().registerHandler("/by-id", protect(engine, shop::by_content, order), {Post});
    app().registerHandler("/users", protect(engine, shop::by_header("user"), order, user), {Post});
    shop::add_sender_routes([&](const auto& path, const auto& policy) {
        app().registerHandler(path, protect(engine, policy, by_blocking, user), {Post});
    });
    app().registerHandler("/serializable", protect(engine, shop::by_header("strict"), pay), {Post});
    app().registerHandler("/pay", protect(engine, shop::by_header("pay"), pay), {Post});
}

/// Responds with the report of a crash test of a body that inserts a row and also has an effect outside the database.
void add_crash_test(const nebis::Engine& engine, const orm::DbClientPtr& db) {
    static std::atomic<int> charges = 0;
    const auto body = [](std::string key, Transaction tx) -> Task<> {
        co_await tx->execSqlCoro(shop::insert(key, ""));
        ++charges;
    };
    const auto pay =
        engine.idempotent({.operation = "tested", .key = "#key"}, nebis::args("key"), nebis::drogon::atomic(db, body));
    const auto request = [pay](const std::string& key) {
        const auto answered = std::make_shared<std::promise<void>>();
        app().getLoop()->queueInLoop([=] {
            pay.async(
                nebis::drogon::executor(), [answered](const auto&) { answered->set_value(); }, key);
        });
        answered->get_future().wait();
    };
    const auto rows = [db] { return db->execSqlSync("SELECT count(*) FROM paid")[0][0].as<double>(); };
    app().registerHandler("/crash-test", [=](const HttpRequestPtr&, Callback&& send) {
        std::thread([=] {
            nebis::CrashTest test(engine, request);
            const auto out = HttpResponse::newHttpResponse();
            out->setBody(test.effect("rows", rows).effect("charges", [] { return charges.load(); }).run().text());
            send(out);
        }).detach();
    });
}

Task<> buy_item(const HttpRequestPtr& in, Callback&& send, const long& item) {
    co_await sleepCoro(this_loop(), 0.001);
    send(response_for(action_of(in), std::to_string(item) + ":" + shop::note_run(key_of(in))));
}

}  // namespace

class Items : public HttpController<Items, false> {
public:
    METHOD_LIST_BEGIN
    ADD_METHOD_TO(Items::buy, "/items/{id}", Post);
    METHOD_LIST_END

    explicit Items(const nebis::Engine& engine) : buy_(protect(engine, {.operation = "buy"}, buy_item)) {}

    Task<HttpResponsePtr> buy(HttpRequestPtr request, long id) { return buy_.task(request, id); }

private:
    nebis::drogon::Protected<long> buy_;
};

int main(int, char** argv) {
    app().addListener("127.0.0.1", static_cast<std::uint16_t>(std::stoi(argv[1]))).setThreadNum(1);
    app().registerHandler("/quit", [](const HttpRequestPtr&, Callback&&) { app().quit(); });
    if (std::string_view(argv[2]) == "plugin") return service::run(argv[3]);
    if (std::filesystem::exists("relaunch")) app().enableRelaunchOnError();
    const auto engine = nebis::Engine::open("nebis.yaml").value();
    const bool callbacks = std::string_view(argv[2]) == "callback";
    const auto db = callbacks ? orm::DbClient::newMysqlClient(argv[3], 2) : orm::DbClient::newPgClient(argv[3], 2);
    if (callbacks)
        add_routes(engine, by_callback, nebis::drogon::atomic(db, pay_by_callback));
    else
        add_routes(engine, by_coroutine, nebis::drogon::atomic(db, pay_by_coroutine));
    app().registerHandler("/blocking", protect(engine, shop::by_header("blocking"), by_blocking), {Post});
    if (!callbacks) {
        const auto pay = nebis::postgres::atomic(nebis::postgres::Database::open(engine).value(), pay_by_libpq);
        app().registerHandler("/libpq", protect(engine, shop::by_header("libpq"), pay), {Post});
    }
    add_blocking_routes(engine, db);
    add_crash_test(engine, db);
    app().registerController(std::make_shared<Items>(engine));

    const auto insert = [](std::string key, Transaction tx) -> Task<> {
        co_await tx->execSqlCoro(shop::insert(key, ""));
    };
    const auto book = engine.step(shop::checkout, {.operation = "book"}, nebis::drogon::atomic(db, insert));
    const auto checkout = [book](HttpRequestPtr in, nebis::Execution& request) -> Task<HttpResponsePtr> {
        co_await book.of(request).awaitable(nebis::drogon::executor(), key_of(in));
        co_return co_await by_coroutine(in);
    };
    app().registerHandler("/checkout", protect(engine, shop::checkout, checkout), {Post});
    const auto watch = shop::resume_checkouts(engine, [book](nebis::Execution& request, const std::string& key) {
        std::promise<nebis::Called<void>> called;
        book.of(request).async(
            nebis::drogon::executor(), [&](nebis::Called<void> one) { called.set_value(std::move(one)); }, key);
        decltype(book)::Call::unwrap(called.get_future().get());
    });
    const auto inner = engine.idempotent({.operation = "inner", .key = "#key"}, nebis::args("key"), shop::note_run);
    const auto nested = [inner](HttpRequestPtr in) -> Task<HttpResponsePtr> {
        const auto response = co_await by_coroutine(in);
        co_await inner.awaitable(nebis::drogon::executor(), key_of(in));
        co_return response;
    };
    app().registerHandler("/nested", protect(engine, shop::by_header("nested"), nested), {Post});
    nebis::drogon::run(engine);
}
