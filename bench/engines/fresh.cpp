// SPDX-License-Identifier: Apache-2.0
#include "cases.hpp"
#include "engines.hpp"
#include "in_flight.hpp"
#include "interceptor.hpp"
#include "redis_floor.hpp"
#include "table_floor.hpp"

#include <array>
#include <deque>
#include <memory>
#include <string>
#include <thread>
#include <vector>

/// Fresh requests through Redis and a database with durable commits: what 64 of them at a time reach, and what a lone
/// one waits.
namespace nebis::bench {
namespace {

/// The database behind Redis.
struct Behind {
    std::string name;
    std::uint64_t seed;  ///< of keys that no other case uses: Redis remembers them
    std::shared_ptr<Store> (*table)(const std::string& name);
    std::unique_ptr<TableFloor> (*floor)();
    std::unique_ptr<HandWrittenTable> (*by_hand)();
};
const Behind on_postgres{"postgres", 0, postgres_table, postgres_floor, postgres_by_hand};
const Behind on_mariadb{"mariadb", 10'000, mariadb_table, mariadb_floor, mariadb_by_hand};

/// Both servers by one connection each, 64 requests in lock-step: enter, begin, finish, leave.
class Floor {
public:
    Floor(const Behind& behind, std::uint64_t seed) : table_(behind.floor()), generator_(behind.seed + seed) {}
    double rate(std::size_t total) {
        const auto start = Clock::now();
        for (std::size_t n = 0; n < total; n += in_flight) step();
        return static_cast<double>(total) / seconds_since(start);
    }
    void step(std::size_t requests = in_flight) {
        for (std::size_t i = 0; i < requests; ++i) generator_.next(keys_[i]);
        const std::span keys(keys_.data(), requests);
        redis_.enter(keys);
        table_->insert(keys);
        table_->update(keys);
        redis_.leave(keys);
    }

private:
    RedisFloor redis_{redis_server().port()};
    std::unique_ptr<TableFloor> table_;
    Keys generator_;
    std::array<std::string, in_flight> keys_;
};

class ByHand {
public:
    ByHand(const Behind& behind, std::size_t seed) {
        for (std::size_t i = 0; i < in_flight; ++i) {
            each_.emplace_back(redis_server().port(), behind.by_hand());
            keys_.emplace_back(behind.seed + seed + i);
        }
    }
    double rate(std::size_t total) {
        const std::size_t share = total / in_flight;
        const auto start = Clock::now();
        {
            std::vector<std::jthread> threads;
            for (std::size_t i = 0; i < in_flight; ++i)
                threads.emplace_back([&, i] {
                    for (std::size_t n = 0; n < share; ++n) each_[i].run(keys_[i].next());
                });
        }
        return static_cast<double>(share * in_flight) / seconds_since(start);
    }

private:
    std::deque<Interceptor> each_;
    std::vector<Keys> keys_;
};

std::vector<Keys> many_keys(std::size_t seed) {
    std::vector<Keys> keys;
    for (std::size_t i = 0; i < in_flight; ++i) keys.emplace_back(seed + i);
    return keys;
}

/// What 64 at a time should reach at least: of the floor, and compared with the interceptor by hand.
struct Wanted {
    Limits callbacks, threads;
    double to_by_hand = 0;
};

void fresh(Context& context, const Behind& behind, const Wanted& wanted) {
    const std::size_t total = context.count(25'600) / in_flight * in_flight;
    Floor floor(behind, 2);
    ByHand by_hand(behind, 300);
    const Insured callbacks(behind.table("callback_record")), threads(behind.table("thread_record"));
    auto callback_keys = many_keys(behind.seed + 100), thread_keys = many_keys(behind.seed + 200);
    std::vector<double> latencies, spread;
    const auto figures = context.interleave({
        {"floor: 1 connection each, 64 in lock-step", "req/s", [&] { return floor.rate(total); }},
        {"64 in flight from callbacks", "req/s",
         [&] {
             latencies.clear();
             const double rate = callback_rate(callbacks.engine, callbacks.operation, callback_keys, total, &latencies);
             spread.push_back(quantile(latencies, 0.99) / quantile(latencies, 0.5));
             return rate;
         }},
        {"64 in flight from 64 threads", "req/s",
         [&] { return thread_rate(threads.engine, threads.operation, thread_keys, total); }},
        {"by hand, a commit for each, 64 threads", "req/s", [&] { return by_hand.rate(total / 4); }},
    });
    context.figure({"p99 to p50 from callbacks", "x", spread});
    context.figure({"the floor, to by hand", "x", ratios(figures[0], figures[3])});
    const std::string name = "redis-" + behind.name;
    context.at_least(name + "-callbacks", ratio(figures[1], figures[0]), wanted.callbacks);
    context.at_least(name + "-threads", ratio(figures[2], figures[0]), wanted.threads);
    const Limits to_by_hand{.aim = wanted.to_by_hand};
    context.at_least(name + "-callbacks-to-by-hand", ratio(figures[1], figures[3]), to_by_hand);
    context.at_least(name + "-threads-to-by-hand", ratio(figures[2], figures[3]), to_by_hand);
    context.at_most(name + "-p99-to-p50", median(spread), {.aim = 2.76});
}

}  // namespace

void redis_postgres_fresh(Context& context) {
    fresh(context, on_postgres,
          {.callbacks = {.guarded = true, .aim = 0.85}, .threads = {.guarded = true, .aim = 0.70}, .to_by_hand = 1.7});
}
void redis_mariadb_fresh(Context& context) {
    fresh(context, on_mariadb,
          {.callbacks = {.guarded = true, .aim = 0.80}, .threads = {.guarded = true, .aim = 0.65}, .to_by_hand = 1.4});
}

void redis_postgres_lone(Context& context) {
    const std::size_t total = context.count(2'000);
    Floor floor(on_postgres, 4);
    const Insured ours(postgres_table("lone_record"));
    Keys keys(3);
    Request request = order_request(keys.next());
    std::vector<double> samples;
    const auto p50 = [&](auto once) {
        samples.clear();
        for (std::size_t n = 0; n < total; ++n) {
            const auto start = Clock::now();
            once();
            samples.push_back(seconds_since(start) * 1e6);
        }
        return quantile(samples, 0.5);
    };
    const auto figures = context.interleave({
        {"floor: one thread, four round trips; p50", "us", [&] { return p50([&] { floor.step(1); }); }},
        {"one blocking caller; p50", "us",
         [&] {
             return p50([&] {
                 keys.next(key_of(request));
                 expect(ours.engine.run(ours.operation, request, at_once()), Outcome::fresh);
             });
         }},
    });
    context.at_most("redis-postgres-lone-p50", ratio(figures[1], figures[0]), {.guarded = true, .aim = 1.15});
}

}  // namespace nebis::bench
