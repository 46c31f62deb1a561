// SPDX-License-Identifier: Apache-2.0
// What a new request costs a C++ service whose handler does nothing.
#include "cases.hpp"
#include "engines.hpp"
#include "in_flight.hpp"
#include "sqlite_ours.hpp"

#include <libpq-fe.h>

#include <thread>

namespace nebis::bench {
namespace {

/// Search entries are written in the background, at most about five seconds apart.
constexpr std::chrono::seconds background_writes{6};
/// Redis remembers keys, so no other case may use the seeds from here on.
constexpr std::uint64_t cost_seed = 50'000;

struct PostgresUsage {
    double commits = 0;
    double bytes = 0;
};

PostgresUsage total_usage() {
    const std::string url = "postgresql://admin@" + postgres_server().address() + "/postgres";
    const std::unique_ptr<PGconn, void (*)(PGconn*)> connection(PQconnectdb(url.c_str()), PQfinish);
    const char* const query =
        "SELECT txid_snapshot_xmax(txid_current_snapshot()), sum(pg_total_relation_size(relid)) "
        "FROM pg_stat_user_tables";
    const std::unique_ptr<PGresult, void (*)(PGresult*)> row(PQexec(connection.get(), query), PQclear);
    if (PQresultStatus(row.get()) != PGRES_TUPLES_OK) give_up(PQerrorMessage(connection.get()));
    return {std::stod(PQgetvalue(row.get(), 0, 0)), std::stod(PQgetvalue(row.get(), 0, 1))};
}

/// Sends new requests one at a time.
double median_millis(const Engine& engine, const Operation& operation, Keys& keys, std::size_t requests) {
    std::vector<double> millis(requests);
    for (double& one : millis) {
        const Request request = order_request(keys.next());
        const auto start = Clock::now();
        expect(engine.run(operation, request, at_once()), Outcome::fresh);
        one = 1000 * seconds_since(start);
    }
    return median(std::move(millis));
}

void report_usage(Context& context, const Engine& engine, const Operation& operation) {
    Keys keys(cost_seed);
    median_millis(engine, operation, keys, 1);  // the tables exist after this request
    const std::size_t requests = context.count(5'000);
    const PostgresUsage before = total_usage();
    median_millis(engine, operation, keys, requests);
    std::this_thread::sleep_for(background_writes);
    const PostgresUsage after = total_usage();
    const auto divisor = static_cast<double>(requests);
    context.report_median("cpp-postgres-commits", {{}, "commits", {(after.commits - before.commits) / divisor}});
    context.report_median("cpp-postgres-bytes", {{}, "bytes", {(after.bytes - before.bytes) / divisor}});
}

void report_speed(Context& context, const std::string& name, const Engine& engine, const Operation& operation) {
    std::vector<Keys> keys;
    keys.reserve(in_flight);
    for (std::size_t i = 1; i <= in_flight; ++i) keys.emplace_back(cost_seed + i);
    const auto time = [&] { return median_millis(engine, operation, keys.front(), context.count(500)); };
    const auto rate = [&] { return thread_rate(engine, operation, keys, context.count(12'800)); };
    // Not in turns: the background writes after 64 callers would slow down the single one.
    context.report_median(name + "-added", context.interleave({{name + ", one caller", "ms", time}}).front());
    context.report_median(name + "-rate", context.interleave({{name + ", 64 threads", "req/s", rate}}).front());
}

}  // namespace

void request_cost(Context& context) {
    {
        const SqliteOurs service(context);
        report_speed(context, "cpp-sqlite", service.engine, service.operation);
    }
    const Insured service(postgres_table("cost_record"));
    report_usage(context, service.engine, service.operation);
    report_speed(context, "cpp-postgres", service.engine, service.operation);
}

}  // namespace nebis::bench
