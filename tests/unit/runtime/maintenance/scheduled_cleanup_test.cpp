// SPDX-License-Identifier: Apache-2.0
#include "nebis/testing.hpp"
#include "support/eventually.hpp"
#include "support/planted.hpp"
#include "unit/runtime/faulty_store.hpp"
#include "unit/runtime/scrape.hpp"
#include "unit/runtime/support.hpp"

#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <atomic>
#include <chrono>

/// S21: an engine cleans when `scheduler-cron` says so. A schedule is of the wall clock, so this program has one of its
/// own, which goes on from where a test sets it; the monotonic clock is the machine's.
namespace {
std::atomic<std::chrono::nanoseconds> ahead{};
}

extern "C" int clock_gettime(clockid_t clock, timespec* now) noexcept {
    const auto failed = static_cast<int>(syscall(SYS_clock_gettime, clock, now));
    if (failed != 0 || clock != CLOCK_REALTIME) return failed;
    const auto shown = std::chrono::seconds(now->tv_sec) + std::chrono::nanoseconds(now->tv_nsec) + ahead.load();
    *now = {shown / std::chrono::seconds(1), (shown % std::chrono::seconds(1)).count()};
    return 0;
}

namespace nebis {
namespace {

using namespace testkit;
using namespace std::chrono_literals;
using nebis::test::eventually;
using std::chrono::system_clock;

// In the past, because a libstdc++ without pthread_cond_clockwait passes this clock's times to the kernel.
constexpr std::chrono::sys_seconds midnight = std::chrono::sys_days(std::chrono::year(2021) / 5 / 6);
constexpr std::chrono::sys_seconds due = midnight + 3h + 15min + 30s;

void set_clock(system_clock::time_point to) { ahead = ahead.load() + (to - system_clock::now()); }

class ScheduledCleanup : public testing::Test {
protected:
    ScheduledCleanup() { ::setenv("TZ", "UTC", 1); }
    ~ScheduledCleanup() override { ahead = 0ns; }

    /// With a record whose retention is over.
    Engine started_at(std::chrono::sys_seconds time, bool background, std::vector<std::string> sets = {},
                      std::shared_ptr<Store> store = {}) {
        set_clock(time);
        Engine::Parts parts;
        parts.store = store ? std::move(store) : new_store();
        parts.configuration =
            "nebis: {idempotent: {scheduler-cron: \"30 15 3 * * ?\", scheduler-interval-millis: 100}}";
        parts.options.use_environment = false;
        parts.options.background = background;
        parts.options.sets = std::move(sets);
        parts.log = test::quiet_log;
        Engine engine = Engine::make(std::move(parts)).value();
        Policy policy = policy_of("order");
        policy.retention = 1h;
        engine.run(engine.operation(policy).value(), request_with("k"), Counting().handler());
        store_clock_.advance(2h);
        return engine;
    }
    std::shared_ptr<Store> new_store() const { return memory::store({.clock = store_clock_}); }
    static bool cleaned(const Engine& engine) {
        return Scrape(engine.metrics())["nebis_cleanup_deleted_total{store=\"primary\"}"] == 1;
    }

private:
    const fakes::VirtualClock store_clock_;
};

TEST_F(ScheduledCleanup, S21_starts_by_itself_at_the_second_that_the_expression_names_and_not_before) {
    const Engine engine = started_at(midnight, true);
    set_clock(due - 500ms);
    system_clock::time_point seen;
    EXPECT_TRUE(eventually([&] {
        const bool done = cleaned(engine);
        seen = system_clock::now();
        return done;
    }));
    EXPECT_GE(seen, due);
}

TEST_F(ScheduledCleanup, C53_S21_a_time_within_the_first_minute_is_left_out) {
    const Engine engine = started_at(due - 50s, false);
    for (const auto time : {due, due + 1h, due + 24h - 2s}) {
        set_clock(time);
        engine.tick();
        EXPECT_FALSE(cleaned(engine)) << (time - due).count() << " s after it";
    }
    set_clock(due + 24h);
    engine.tick();
    EXPECT_TRUE(cleaned(engine));
}

TEST_F(ScheduledCleanup, a_run_that_no_instance_was_up_for_follows_the_next_start) {
    const auto store = new_store();
    const auto cleans_after_start = [&](std::chrono::sys_seconds time) {
        const Engine engine = started_at(time, false, {}, store);
        engine.tick();
        EXPECT_FALSE(cleaned(engine));
        set_clock(time + 2min);
        engine.tick();
        return cleaned(engine);
    };
    EXPECT_FALSE(cleans_after_start(due + 5h));
    EXPECT_FALSE(cleans_after_start(due + 10h));
    EXPECT_TRUE(cleans_after_start(due + 29h));
    EXPECT_FALSE(cleans_after_start(due + 34h));
}

TEST_F(ScheduledCleanup, uses_local_time_unless_a_zone_is_set) {
    ASSERT_EQ(::setenv("TZ", "CST-8", 1), 0);
    const Engine local = started_at(midnight - 12h, false);
    const Engine overridden = started_at(midnight - 12h, false, {"scheduler-time-zone=UTC"});
    const auto cleaned_at = [&](std::chrono::sys_seconds time) {
        set_clock(time);
        std::vector<bool> results;
        for (const Engine& engine : {local, overridden}) {
            engine.tick();
            results.push_back(cleaned(engine));
        }
        return results;
    };
    EXPECT_EQ(cleaned_at(due - 9h), (std::vector{false, false}));
    EXPECT_EQ(cleaned_at(due - 8h), (std::vector{true, false}));
    EXPECT_EQ(cleaned_at(due), (std::vector{true, true}));
}

TEST_F(ScheduledCleanup, S21_cleanup_percent_says_how_long_a_slow_store_is_left_alone) {
    const fakes::VirtualClock clock;
    const auto store = std::make_shared<FaultyStore>(memory::store({.clock = clock}));
    set_clock(midnight);
    Engine::Parts parts;
    parts.store = store;
    parts.configuration =
        "nebis: {idempotent: {scheduler-cron: \"30 15 3 * * ?\", cleanup-batch: 1, cleanup-percent: 1}}";
    parts.options.use_environment = false;
    parts.options.background = false;
    const Engine engine = Engine::make(std::move(parts)).value();
    Policy policy = policy_of("order");
    policy.retention = 1h;
    const Operation order = engine.operation(policy).value();
    for (const char* key : {"a", "b"}) engine.run(order, request_with(key), Counting().handler());
    clock.advance(2h);
    store->script([](const std::string& called) {
        if (called == "clean") std::this_thread::sleep_for(200ms);
        return Fault::none;
    });
    const auto batches_after = [&](std::chrono::seconds passed) {
        set_clock(due + passed);
        engine.tick();
        return store->calls("clean");
    };
    EXPECT_EQ(batches_after(0s), 1);
    EXPECT_EQ(batches_after(19s), 1);
    EXPECT_EQ(batches_after(10min), 2);
}

// A machine may start with a clock that is years ahead, and be told better.
TEST_F(ScheduledCleanup, S21_a_clock_that_is_set_back_puts_nothing_off) {
    const Engine engine = started_at(midnight + 24h * 3650, false);
    set_clock(midnight);
    engine.tick();
    EXPECT_FALSE(cleaned(engine));
    set_clock(due);
    engine.tick();
    EXPECT_TRUE(cleaned(engine));
}

}  // namespace
}  // namespace nebis
