// SPDX-License-Identifier: Apache-2.0
#include "nebis/redis_store.hpp"

#include "cases.hpp"
#include "engines.hpp"
#include "in_flight.hpp"
#include "redis_store_floor.hpp"
#include "rival.hpp"

#include <algorithm>
#include <ctime>
#include <functional>
#include <string>
#include <vector>

/// Redis as the only store: fresh requests, 64 in flight, each record on the disk before it counts.
namespace nebis::bench {

void redis_store_fresh(Context& context) {
    const std::size_t total = context.count(51'200) / in_flight * in_flight;
    const std::uint16_t port = redis_store_server().port();
    redis::StoreOptions options;
    options.servers.addresses = {redis_store_server().address()};
    const Engine engine = open_engine(redis::store(options).value());
    const Operation operation = engine.operation(order_policy()).value();
    std::vector<Keys> keys;
    for (std::size_t i = 0; i < in_flight; ++i) keys.emplace_back(700 + i);
    RedisStoreFloor floor(port);
    Keys generator(800);
    std::vector<std::string> batch(in_flight);
    Rival powertools = Rival::powertools(port), idemkit = Rival::idemkit(port);
    const auto figures = context.interleave({
        {"floor: the same scripts, 64 in lock-step", "req/s",
         [&] {
             const auto start = Clock::now();
             for (std::size_t n = 0; n < total; n += in_flight) {
                 for (auto& key : batch) generator.next(key);
                 floor.run(batch);
             }
             return static_cast<double>(total) / seconds_since(start);
         }},
        {"Redis as the store, 64 in flight", "req/s", [&] { return callback_rate(engine, operation, keys, total); }},
        {"Powertools for TypeScript", "req/s", [&] { return powertools.fresh(total / 2, in_flight); }},
        {"idemkit", "req/s", [&] { return idemkit.fresh(total / 16, in_flight); }},
    });
    context.figure({"the floor, to Powertools", "x", ratios(figures[0], figures[2])});
    context.at_least("redis-store", ratio(figures[1], figures[0]), {.guarded = true, .aim = 0.85});
    context.at_least("redis-store-to-rivals", std::min(ratio(figures[1], figures[2]), ratio(figures[1], figures[3])),
                     {.guarded = true, .aim = 2});
}

/// One caller, and no flushes, which would hide the scripts' cost. The time includes the writes to the search index.
void redis_store_cpu(Context& context) {
    const std::size_t total = context.count(10'000);
    const test::Server server("redis", /*quick=*/true);
    clockid_t clock{};
    if (::clock_getcpuclockid(server.pid(), &clock) != 0) give_up("the CPU time of Redis cannot be read");
    const auto micros_per_request = [&](const std::function<void()>& work) {
        timespec before{}, after{};
        ::clock_gettime(clock, &before);
        work();
        ::clock_gettime(clock, &after);
        const auto nanos = (after.tv_sec - before.tv_sec) * 1'000'000'000 + after.tv_nsec - before.tv_nsec;
        return static_cast<double>(nanos) / 1e3 / static_cast<double>(total);
    };
    redis::StoreOptions options;
    options.servers.addresses = {server.address()};
    std::vector<Keys> keys;
    keys.emplace_back(900);
    // Each run has its own engine, so that none of its background work counts for Powertools.
    const auto ours = [&] {
        const Engine engine = open_engine(redis::store(options).value());
        thread_rate(engine, engine.operation(order_policy()).value(), keys, total);
    };
    Rival powertools = Rival::powertools(server.port());
    const auto figures = context.interleave({
        {"Redis's CPU time: Nebis", "us", [&] { return micros_per_request(ours); }},
        {"Redis's CPU time: Powertools", "us", [&] { return micros_per_request([&] { powertools.fresh(total, 1); }); }},
    });
    context.at_most("redis-store-cpu-to-powertools", ratio(figures[0], figures[1]), {.aim = 2});
}

}  // namespace nebis::bench
