// SPDX-License-Identifier: Apache-2.0
#include "base/digest.hpp"
#include "cases.hpp"
#include "engines.hpp"
#include "links.hpp"
#include "payload/response_format.hpp"
#include "workload.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

/// `atomic` with one business insert on eight connections: what the record adds to a transaction that happens anyway.
namespace nebis::bench {
namespace {

constexpr std::size_t connections = 8;

struct Database {
    std::string name;
    const char* table;
    const char* bytes;  ///< what stands before hexadecimal digits
    /// Of a statement whose one parameter, `?`, is a key.
    std::string (*prepare)(const std::string& name, std::string sql);
    std::string (*execute)(const std::string& name, const std::string& key);
    std::function<std::unique_ptr<Link>()> link;
    void (*run)(void* transaction, const char* sql);
    std::function<std::shared_ptr<Store>(const std::string& table)> store;
    std::shared_ptr<TransactionRunner> runner;
};

/// The insert of one order, as the text that a service would send.
const std::string& insert_order() {
    static const std::string sql =
        "INSERT INTO orders (customer, amount, note) VALUES (7, '129.90', '" + order_body() + "')";
    return sql;
}

std::string hex(std::string_view bytes) {
    return base::to_hex(std::span(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size()));
}

/// So many at a time, each from a thread of its own, until `total` are done.
double rate_of(std::size_t total, const std::function<void(std::size_t thread, std::size_t count)>& work) {
    const std::size_t share = total / connections;
    const auto start = Clock::now();
    {
        std::vector<std::jthread> threads;
        for (std::size_t thread = 0; thread < connections; ++thread)
            threads.emplace_back([&, thread] { work(thread, share); });
    }
    return static_cast<double>(share * connections) / seconds_since(start);
}

/// What the client library alone writes beside the business' insert, in the round trips of BEGIN and COMMIT and by
/// prepared statements. No key is looked for or locked, no request read or hashed, no clock asked, no body guarded.
enum class Beside {
    nothing,
    row,       ///< the finished record, as if the answer were known before the insert
    protocol,  ///< the least that `claim: inside` is: the claim, a savepoint, its release, the finish
};

class Business {
public:
    Business(const Database& database, Beside beside) : database_(database), beside_(beside) {
        const std::string table = beside == Beside::row ? "bare_record" : "least_record";
        const auto now =
            std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch())
                .count();
        const std::string ms = std::to_string(now), later = std::to_string(now + 86'400'000);
        const std::string response = database.bytes + hex(payload::encode_response(order_answer())) + "'";
        const std::string claim = "INSERT INTO " + table +
                                  " (trace_id, biz_type, version, owner, attempts, request_hash, lease_expire_time, "
                                  "expire_time, create_time, "
                                  "update_time, instance, status, response_body) VALUES (?, 'createOrder', " +
                                  ms + "000, '" + std::string(16, 'o') + "', 1, '" + std::string(33, 'h') + "', " + ms +
                                  ", " + later + ", " + ms + ", " + ms + ", 'bench-host-1-4242', " +
                                  (beside == Beside::row ? "1, " + response : "0, NULL") + ")";
        const std::string finish =
            "UPDATE " + table + " SET status = 1, response_body = " + response + " WHERE trace_id = ?";
        database.store(table)->create_schema(Clock::now() + std::chrono::seconds(30)).value();
        for (std::size_t i = 0; i < connections; ++i) {
            links_.push_back(database.link());
            links_.back()->run((database.prepare("claim", claim) + ";" + database.prepare("finish", finish)).c_str());
            keys_.emplace_back(700 + i);
        }
    }
    double rate(std::size_t total) {
        return rate_of(total, [this](std::size_t thread, std::size_t count) {
            for (std::size_t n = 0; n < count; ++n) run(*links_[thread], "shop-7|createOrder|" + keys_[thread].next());
        });
    }

private:
    void run(Link& link, const std::string& key) const {
        std::string before = "BEGIN", after = "COMMIT";
        if (beside_ != Beside::nothing) before += ";" + database_.execute("claim", key);
        if (beside_ == Beside::protocol) {
            before += ";SAVEPOINT body";
            after = "RELEASE SAVEPOINT body;" + database_.execute("finish", key) + ";COMMIT";
        }
        link.run(before.c_str());
        link.run(insert_order().c_str());
        link.run(after.c_str());
    }

    const Database& database_;
    const Beside beside_;
    std::vector<std::unique_ptr<Link>> links_;
    std::vector<Keys> keys_;
};

class Claimed {
public:
    Claimed(const Database& database, const std::string& table, Claim claim)
        : database_(database), engine_(open_engine(database.store(table))), operation_(operation(engine_, claim)) {
        for (std::size_t i = 0; i < connections; ++i) keys_.emplace_back(500 + i + (claim == Claim::inside ? 100 : 0));
    }
    double rate(std::size_t total) {
        const Handler handler =
            Handler::atomic(database_.runner, [run = database_.run](const Request&, void* transaction, Execution&) {
                run(transaction, insert_order().c_str());
                return order_answer();
            });
        Watch watch(Outcome::fresh);
        const double rate = rate_of(total, [&](std::size_t thread, std::size_t count) {
            Request request = order_request(keys_[thread].next());
            for (std::size_t n = 0; n < count; ++n) {
                keys_[thread].next(key_of(request));
                watch.look(engine_.run(operation_, request, handler));
            }
        });
        watch.check();
        return rate;
    }

private:
    static Operation operation(const Engine& engine, Claim claim) {
        Policy policy = order_policy();
        policy.mode = Mode::atomic;
        policy.claim = claim;
        return engine.operation(policy).value();
    }

    const Database& database_;
    Engine engine_;
    Operation operation_;
    std::vector<Keys> keys_;
};

void claims_on(Context& context, const Database& database) {
    const std::size_t total = context.count(6'400);
    database.link()->run(database.table);
    Business business(database, Beside::nothing), recorded(database, Beside::row), least(database, Beside::protocol);
    Claimed inside(database, "inside_record", Claim::inside), before(database, "before_record", Claim::before);
    const auto figures = context.interleave({
        {database.name + ": the business transaction alone", "tx/s", [&] { return business.rate(total); }},
        {database.name + ": the same and the bare record row", "tx/s", [&] { return recorded.rate(total); }},
        {database.name + ": claim: inside", "req/s", [&] { return inside.rate(total); }},
        {database.name + ": claim: before", "req/s", [&] { return before.rate(total); }},
        {database.name + ": the protocol's bare statements", "tx/s", [&] { return least.rate(total); }},
    });
    context.at_least(database.name + "-claim-inside-to-before", ratio(figures[2], figures[3]),
                     {.guarded = true, .aim = 1.5});
    context.at_least(database.name + "-claim-inside-to-business", ratio(figures[2], figures[0]),
                     {.guarded = true, .aim = 0.60});
    context.at_least(database.name + "-claim-inside-to-statements", ratio(figures[2], figures[4]),
                     {.guarded = true, .aim = 0.70});
    context.figure(
        {database.name + ": the bare record row, to the business alone", "x", ratios(figures[1], figures[0])});
    context.figure(
        {database.name + ": the bare statements, to the business alone", "x", ratios(figures[4], figures[0])});
    context.figure({database.name + ": claim: inside, to the bare statements", "x", ratios(figures[2], figures[4])});
}

}  // namespace

void postgres_claims(Context& context) {
    auto options = postgres_options();
    options.create_schema = true;
    claims_on(
        context,
        {"postgres", "CREATE TABLE orders (id bigserial PRIMARY KEY, customer bigint, amount text, note text)", "'\\x",
         [](const std::string& name, std::string sql) {
             return "PREPARE " + name + " AS " + sql.replace(sql.find('?'), 1, "$1");
         },
         [](const std::string& name, const std::string& key) { return "EXECUTE " + name + "('" + key + "')"; },
         postgres_link, run_on_postgres,
         [options](const std::string& table) { return postgres::store(options, table); },
         postgres::runner(postgres::Database(options))});
}

void mariadb_claims(Context& context) {
    auto options = mariadb_options();
    options.create_schema = true;
    claims_on(
        context,
        {"mariadb",
         "CREATE TABLE orders (id BIGINT AUTO_INCREMENT PRIMARY KEY, customer BIGINT, amount TEXT, note "
         "TEXT)",
         "x'", [](const std::string& name, std::string sql) { return "PREPARE " + name + " FROM \"" + sql + '"'; },
         [](const std::string& name, const std::string& key) { return "EXECUTE " + name + " USING '" + key + "'"; },
         mariadb_link, run_on_mariadb, [options](const std::string& table) { return mysql::store(options, table); },
         mysql::runner(mysql::Database(options))});
}

}  // namespace nebis::bench
