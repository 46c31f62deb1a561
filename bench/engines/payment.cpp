// SPDX-License-Identifier: Apache-2.0
// An order that saves a row and charges a card: as a step inside its transaction, and as one `execute` handler.
#include "cases.hpp"
#include "engines.hpp"
#include "nebis/step.hpp"
#include "workload.hpp"

#include <libpq-fe.h>

namespace nebis::bench {
namespace {

/// Returns the first value that the statement selects, or 0.
double run_order_statement(PGconn* connection, const char* sql) {
    const std::unique_ptr<PGresult, void (*)(PGresult*)> rows(PQexec(connection, sql), PQclear);
    const ExecStatusType status = PQresultStatus(rows.get());
    if (status != PGRES_TUPLES_OK && status != PGRES_COMMAND_OK) give_up(PQerrorMessage(connection));
    return status == PGRES_TUPLES_OK ? std::stod(PQgetvalue(rows.get(), 0, 0)) : 0;
}

}  // namespace

void postgres_payment(Context& context) {
    const std::string url = "postgresql://admin@" + postgres_server().address() + "/postgres";
    const std::unique_ptr<PGconn, void (*)(PGconn*)> own(PQconnectdb(url.c_str()), PQfinish);
    run_order_statement(own.get(), "CREATE TABLE payment_orders (cents int8); GRANT ALL ON payment_orders TO PUBLIC");
    constexpr const char* save = "INSERT INTO payment_orders VALUES (990)";

    const Engine engine = open_engine(postgres_table("payment_record"));
    const Operation plain = engine.operation(order_policy()).value();
    const Handler executes([&](const Request&, Execution&) {
        for (const char* sql : {"BEGIN", save, "COMMIT"}) run_order_statement(own.get(), sql);
        return order_answer();
    });

    Policy policy = order_policy();
    policy.operation = "place";
    policy.steps = {"charge"};
    const Operation charge =
        engine.operation({.operation = "place.charge", .step_of = std::make_shared<Policy>(policy)}).value();
    const Handler provider([](const Request&, Execution&) { return order_answer(); });
    const Handler calls_step = Handler::atomic(
        postgres::runner(postgres::Database(postgres_options())), [&](const Request&, void* tx, Execution& execution) {
            run_order_statement(static_cast<PGconn*>(tx), save);
            expect(engine.run(charge, step_request(execution), provider), Outcome::fresh);
            return order_answer();
        });
    const Operation place = engine.operation(policy, calls_step).value();

    Keys keys(910);
    const std::size_t total = context.count(300);
    const auto order = [&](const Operation& operation, const Handler& handler) {
        expect(engine.run(operation, order_request(keys.next()), handler), Outcome::fresh);
    };
    const auto rate_of = [&](const Operation& operation, const Handler& handler) {
        const auto start = Clock::now();
        for (std::size_t n = 0; n < total; ++n) order(operation, handler);
        return static_cast<double>(total) / seconds_since(start);
    };
    // The server counts them. The median leaves out its background writes.
    const auto commits_for = [&](const Operation& operation, const Handler& handler) {
        constexpr const char* next_id = "SELECT txid_snapshot_xmax(txid_current_snapshot())";
        std::vector<double> commits(total);
        for (double& one : commits) {
            const double before = run_order_statement(own.get(), next_id);
            order(operation, handler);
            one = run_order_statement(own.get(), next_id) - before;
        }
        return median(std::move(commits));
    };
    const auto figures = context.interleave({
        {"a step inside the transaction", "req/s", [&] { return rate_of(place, calls_step); }},
        {"an `execute` handler", "req/s", [&] { return rate_of(plain, executes); }},
    });
    context.at_least("payment-to-execute", ratio(figures[0], figures[1]), {.aim = 0.6});
    context.at_most("payment-commits", commits_for(place, calls_step), {.count = 4, .aim = 4});
    context.at_most("payment-execute-commits", commits_for(plain, executes), {.count = 3, .aim = 3});
}

}  // namespace nebis::bench
