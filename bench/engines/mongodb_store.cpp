// SPDX-License-Identifier: Apache-2.0
#include "cases.hpp"
#include "in_flight.hpp"
#include "mongodb/table.hpp"
#include "support/mongodb.hpp"

/// MongoDB as the only store: fresh requests, 64 in flight, on a replica set of one member.
namespace nebis::bench {
namespace {

std::shared_ptr<Store> mongodb_table(const std::string& url, const std::string& table) {
    auto store = mongodb::store({.url = url, .table = table}).value();
    store->create_schema(test::mongo::soon()).value();
    return store;
}

/// The store's commands for a batch of begins and one of finishes, without the engine and the record rules.
void send_mongodb_commands(mongodb::Connection& connection, const std::vector<std::string>& keys) {
    const std::vector<std::string_view> trace_ids(keys.begin(), keys.end());
    Record record;
    record.operation = "createOrder";
    record.instance = "bench-host-1-4242";
    for (const RecordStatus status : {RecordStatus::processing, RecordStatus::success}) {
        const auto seen = read_snapshot(connection, trace_ids, mongodb::Freshness::recent, test::mongo::soon()).value();
        record.status = status;
        record.update_time = record.lease_expire_time = seen.now;
        record.expire_time = seen.now + 86'400'000;
        if (status == RecordStatus::success)
            record.response = order_answer();
        else
            record.create_time = seen.now;
        mongodb::Docs statements;
        for (const std::string& key : keys) {
            record.trace_id = key;
            statements.push_back(swap_statement(seen, record));
        }
        connection.write(mongodb::Write::update, connection.table(), statements, test::mongo::soon()).value();
    }
}

}  // namespace

void mongodb_store_fresh(Context& context) {
    const std::size_t total = std::max<std::size_t>(1, context.count(6'400) / in_flight) * in_flight;
    const test::Server server("mongodb");
    const std::string url = test::mongo::admin_url(server);
    const Engine engine = open_engine(mongodb_table(url, "idempotent_record"));
    const Operation operation = engine.operation(order_policy()).value();
    std::vector<Keys> keys;
    keys.reserve(in_flight);
    for (std::size_t i = 0; i < in_flight; ++i) keys.emplace_back(900 + i);
    mongodb_table(url, "floor_record");
    test::mongo::Client floor(url, "floor_record");
    Keys generator(1000);
    const auto figures = context.interleave({
        {"floor: the same commands, 64 in lock-step", "req/s",
         [&] {
             const auto start = Clock::now();
             for (std::size_t n = 0; n < total; n += in_flight) {
                 std::vector<std::string> batch(in_flight);
                 for (auto& key : batch) {
                     generator.next(key);
                     key.insert(0, "shop-7|createOrder|");
                 }
                 send_mongodb_commands(floor, batch);
             }
             return static_cast<double>(total) / seconds_since(start);
         }},
        {"MongoDB as the store, 64 in flight", "req/s", [&] { return callback_rate(engine, operation, keys, total); }},
    });
    context.at_least("mongodb-store", ratio(figures[1], figures[0]), {.aim = 0.7});
}

}  // namespace nebis::bench
