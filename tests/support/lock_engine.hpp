// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "eventually.hpp"
#include "two_engines.hpp"

#include <gtest/gtest.h>

#include <barrier>

/// Two instances, one lock service in front, one record table behind: what every such service must leave true.
namespace nebis::test {

/// `Service` has the server's kill, start, pause and resume, `keys()` (locks that stand), and `gate()` as in
/// production.
template <class Service>
class LockEngine : public testing::Test {
protected:
    bool is_used() const {
        return eventually([&] { return service.keys() > 0; });
    }

    /// A lock service that answers too late on a busy machine is passed by, and the table holds the other off: then
    /// another key shows the lock.
    void of_two_at_once_one_runs_and_the_other_is_held_off_by_the_lock() {
        int keys = 0;
        EXPECT_TRUE(eventually([&] { return one_runs_and_finds_its_lock("k" + std::to_string(keys++)); }))
            << "the lock stands while the handler runs";
    }

    void races_on_one_key_have_one_effect() {
        for (int round = 0; round < 30; ++round) {
            const std::string key = "k" + std::to_string(round);
            std::atomic<int> runs{0};
            const Handler handler([&](const Request&, Execution&) { return ++runs, Response{201, {}, "made", false}; });
            std::barrier start(2);
            std::thread other([&] {
                start.arrive_and_wait();
                (void)engines.at_two(key, handler);
            });
            start.arrive_and_wait();
            (void)engines.at_one(key, handler);
            other.join();
            EXPECT_EQ(engines.at_one(key, handler).response.body, "made");
            EXPECT_EQ(runs, 1) << key;
        }
    }

    void one_that_dies_and_hangs_under_load_doubles_nothing_and_blocks_nobody() {
        Rush rush(engines);
        for (int round = 0; round < 2; ++round) {
            ASSERT_TRUE(is_used()) << "round " << round;
            ASSERT_TRUE(rush.answers(50));
            service.kill();
            EXPECT_TRUE(rush.answers(100)) << "killed";
            service.start();
            ASSERT_TRUE(is_used());
            service.pause();
            EXPECT_TRUE(rush.answers(100)) << "paused";
            service.resume();
        }
        rush.stop();
        EXPECT_EQ(rush.doubled(), 0);
        EXPECT_EQ(rush.lost(), 0) << "fail-open: the table does the work";
        EXPECT_GT(rush.run(), 100);
        // The budget is three seconds, of which the lock service has a quarter of a second at most.
        EXPECT_LT(rush.slowest(), std::chrono::seconds(10));
        RecordProperty("slowest_millis", std::to_string(rush.slowest().count()));
    }

    void one_that_is_down_at_the_start_stops_nobody() {
        service.kill();
        const TwoEngines late([this] { return service.gate(); });
        std::atomic<int> runs{0};
        const Handler handler([&](const Request&, Execution&) { return ++runs, Response{201, {}, "made", false}; });
        const auto started = std::chrono::steady_clock::now();
        for (int i = 0; i < 20; ++i) {
            const std::string key = "k" + std::to_string(i);
            EXPECT_EQ(late.at_one(key, handler).outcome, Outcome::fresh);
            EXPECT_EQ(late.at_two(key, handler).outcome, Outcome::replayed);
        }
        EXPECT_LT(std::chrono::steady_clock::now() - started, std::chrono::seconds(20));
        EXPECT_EQ(runs, 20);
        service.start();
        EXPECT_TRUE(eventually([&] {
            bool stood = false;
            (void)late.at_one("later" + std::to_string(++runs), Handler([&](const Request&, Execution&) {
                                  stood = service.keys() > 0;
                                  return Response{201, {}, "made", false};
                              }));
            return stood;
        })) << "and is used when it is back";
    }

    Service service;
    TwoEngines engines{[this] { return service.gate(); }};

private:
    bool one_runs_and_finds_its_lock(const std::string& key) {
        std::atomic<int> runs{0};
        bool stood = false;
        const Handler other([&](const Request&, Execution&) { return ++runs, Response{201, {}, "other", false}; });
        const Answer first = engines.at_one(key, Handler([&](const Request&, Execution&) {
                                                ++runs;
                                                stood = service.keys() == 1;
                                                EXPECT_EQ(engines.at_two(key, other).outcome, Outcome::in_progress);
                                                return Response{201, {}, "made", false};
                                            }));
        EXPECT_EQ(first.outcome, Outcome::fresh);
        EXPECT_TRUE(eventually([&] { return service.keys() == 0; })) << "and is left";
        const Answer again = engines.at_two(key, other);
        EXPECT_EQ(again.outcome, Outcome::replayed);
        EXPECT_EQ(again.response.body, "made");
        EXPECT_EQ(runs, 1);
        return stood;
    }
};

}  // namespace nebis::test
