// SPDX-License-Identifier: Apache-2.0
#include "cases.hpp"
#include "engines.hpp"
#include "in_flight.hpp"
#include "support/metric.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <string>
#include <thread>
#include <vector>

/// Redis dies under load, or hangs: how long the requests after it take. PostgreSQL goes on protecting them.
namespace nebis::bench {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t callers = 16;

class Outages {
public:
    Outages() {
        for (std::size_t i = 0; i < callers; ++i) keys_.emplace_back(900 + i);
    }

    /// Load, an end, and more load. What the requests felt that began after it: the slowest, and how long 90 % of those
    /// took at most that began once the breaker was open; in milliseconds.
    double feel(const std::function<void()>& ends, const std::function<void()>& comes_back, std::vector<double>& p90) {
        struct Sample {
            Clock::time_point start;
            double millis;
        };
        std::vector<std::vector<Sample>> samples(callers);
        std::atomic<bool> over{false};
        Watch watch(Outcome::fresh);
        std::vector<std::jthread> threads;
        for (std::size_t i = 0; i < callers; ++i)
            threads.emplace_back([&, i] {
                while (!over) {
                    const auto start = Clock::now();
                    watch.look(service_.engine.run(service_.operation, order_request(keys_[i].next()), at_once()));
                    samples[i].push_back({start, seconds_since(start) * 1e3});
                }
            });
        std::this_thread::sleep_for(milliseconds(300));
        const auto ended = Clock::now();
        ends();
        await_breaker(true);
        const auto open = Clock::now();
        std::this_thread::sleep_for(milliseconds(1'500));
        over = true;
        threads.clear();
        comes_back();
        await_breaker(false);
        watch.check();
        double slowest = 0;
        std::vector<double> behind;
        for (const auto& each : samples)
            for (const auto& one : each) {
                if (one.start >= ended) slowest = std::max(slowest, one.millis);
                if (one.start >= open) behind.push_back(one.millis);
            }
        p90.push_back(quantile(behind, 0.9));
        return slowest;
    }
    double feel_death(std::vector<double>& p90) {
        return feel([this] { redis_.kill(); }, [this] { redis_.start(); }, p90);
    }
    double feel_hanging(std::vector<double>& p90) {
        return feel([this] { redis_.pause(); }, [this] { redis_.resume(); }, p90);
    }

private:
    /// A request now and then, because the breaker goes by what requests see.
    void await_breaker(bool open) {
        const auto until = Clock::now() + std::chrono::seconds(20);
        while ((test::metric(service_.engine.metrics(), R"(nebis_breaker_state{store="lock"})") != 0) != open) {
            if (Clock::now() > until) give_up(open ? "the breaker doesn't open" : "the breaker doesn't close");
            if (!open) service_.engine.run(service_.operation, order_request(keys_[0].next()), at_once());
            std::this_thread::sleep_for(milliseconds(1));
        }
    }

    test::Server redis_{"redis", true};
    Insured service_{postgres_table("outage_record"), {}, redis_};
    std::vector<Keys> keys_;
};

}  // namespace

void redis_dies(Context& context) {
    Outages outages;
    std::vector<double> dead_p90, hanging_p90;
    const auto figures = context.interleave({
        {"Redis is killed: slowest request after it", "ms", [&] { return outages.feel_death(dead_p90); }},
        {"Redis hangs: slowest request after it", "ms", [&] { return outages.feel_hanging(hanging_p90); }},
    });
    const Figure killed{"killed: 90 % behind the open breaker", "ms", dead_p90};
    const Figure hanging{"hanging: 90 % behind the open breaker", "ms", hanging_p90};
    context.figure(killed);
    context.figure(hanging);
    context.report_median("redis-killed-slowest", figures[0]);
    context.report_median("redis-hanging-slowest", figures[1]);
    context.report_median("redis-killed-p90", killed);
    context.report_median("redis-hanging-p90", hanging);
}

}  // namespace nebis::bench
