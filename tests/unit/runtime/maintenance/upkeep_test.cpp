// SPDX-License-Identifier: Apache-2.0
#include "nebis/admin_store.hpp"
#include "nebis/testing.hpp"
#include "runtime/backend/recovery_grace.hpp"
#include "support/eventually.hpp"
#include "support/planted.hpp"
#include "unit/runtime/abandoned.hpp"
#include "unit/runtime/faulty_store.hpp"
#include "unit/runtime/support.hpp"

#include <gmock/gmock.h>

#include <future>
#include <thread>

/// Who recovers the records of dead attempts, and when: the grace of one lease, `own-rows-only`, `tick`.
namespace nebis {
namespace {

using namespace testkit;
using nebis::test::eventually;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds lease{800};

Engine keeper(std::shared_ptr<Store> store, const std::string& more = {}, bool background = true) {
    Engine::Parts parts;
    parts.store = std::move(store);
    parts.configuration =
        "nebis: {idempotent: {local-cache-millis: 0, lock-expire-millis: 800, budget-millis: 700,"
        " processing-timeout-millis: 0" +
        more + "}}";
    parts.options.use_environment = false;
    parts.options.background = background;
    parts.log = test::quiet_log;
    return Engine::make(std::move(parts)).value();
}

Policy retrying() {
    Policy policy = policy_of("retrying");
    policy.on_unknown = OnUnknown::retry;
    return policy;
}

// ---- the grace: owners renew and finish first

class RecoveryGrace : public testing::Test {
protected:
    /// Asks until the dead attempt's request runs; how long that took.
    milliseconds taken_over(const Engine& engine, steady_clock::time_point since) {
        const Operation operation = engine.operation(retrying()).value();
        const Counting counting;
        EXPECT_TRUE(eventually([&] {
            const Answer answer = engine.run(operation, request_, counting.handler());
            if (answer.outcome == Outcome::fresh) return true;
            EXPECT_TRUE(answer.outcome == Outcome::in_progress || answer.outcome == Outcome::unavailable);
            return false;
        }));
        return std::chrono::duration_cast<milliseconds>(steady_clock::now() - since);
    }
    milliseconds recovered(const Engine& engine, steady_clock::time_point since) {
        EXPECT_TRUE(eventually([&] { return engine.recover_now().value() == 1; }));
        return std::chrono::duration_cast<milliseconds>(steady_clock::now() - since);
    }

    const Request request_ = request_with("k");
    const std::shared_ptr<FaultyStore> store_ = std::make_shared<FaultyStore>(memory::store());
};

TEST_F(RecoveryGrace, after_start_up_nothing_is_taken_over_for_one_lease) {
    leave_abandoned(*store_, retrying(), request_);
    const auto start = steady_clock::now();
    EXPECT_GE(taken_over(keeper(store_), start), lease);
}

TEST_F(RecoveryGrace, the_first_call_of_a_new_process_recovers_an_expired_key) {
    leave_abandoned(*store_, retrying(), request_);
    leave_abandoned(*store_, policy_of("held"), request_);
    for (const auto& [policy, outcome] :
         {std::pair(retrying(), Outcome::fresh), std::pair(policy_of("held"), Outcome::outcome_unknown)}) {
        const auto start = steady_clock::now();
        const Engine engine = keeper(store_);
        EXPECT_EQ(engine.run(engine.operation(policy).value(), request_, Counting().handler()).outcome, outcome);
        EXPECT_GE(steady_clock::now() - start, lease);
    }
}

TEST_F(RecoveryGrace, a_new_process_gets_the_result_of_an_owner_that_comes_back) {
    const Engine owner = keeper(store_, {}, false);  // it cannot renew, as during an outage
    Policy patient = retrying();
    patient.lease = patient.lease_max = std::chrono::minutes(1);
    const Counting second;
    std::future<Answer> duplicate;
    const Operation operation = owner.operation(retrying()).value();
    const Handler first([&](const Request&, Execution&) {
        EXPECT_TRUE(eventually([&] {
            const Record record = *owner.inspect(operation, request_).value();
            return record.lease_expire_time < record.now;
        }));
        const Engine young = keeper(store_);
        duplicate = std::async(std::launch::async, [&, young] {
            return young.run(young.operation(patient).value(), request_, second.handler());
        });
        EXPECT_TRUE(eventually([&] {
            return young.metrics().find("nebis_waiting_duplicates{operation=\"retrying\"} 1") != std::string::npos;
        }));
        return Response{201, {}, "first", false};
    });
    EXPECT_TRUE(owner.run(operation, request_, first).recorded);
    EXPECT_EQ(duplicate.get().response.body, "first");
    EXPECT_EQ(*second.runs, 0);
}

TEST_F(RecoveryGrace, the_period_after_start_up_has_a_limit) {
    const auto start = steady_clock::now();
    const runtime::RecoveryGrace grace(start);
    EXPECT_TRUE(grace.spares(std::chrono::hours(1), start + std::chrono::seconds(29)));
    EXPECT_FALSE(grace.spares(std::chrono::hours(1), start + std::chrono::seconds(30)));
}

TEST_F(RecoveryGrace, after_start_up_nothing_is_recovered_for_one_lease) {
    leave_abandoned(*store_, policy_of("held"), request_);
    const auto start = steady_clock::now();
    EXPECT_GE(recovered(keeper(store_), start), lease);
}

TEST_F(RecoveryGrace, after_an_outage_it_begins_anew) {
    const Engine engine = keeper(store_);
    leave_abandoned(*store_, retrying(), request_);
    taken_over(engine, steady_clock::now());  // the grace of the start is over
    for (const bool by_upkeep : {false, true}) {
        const Request next = request_with(by_upkeep ? "recovered" : "taken over");
        store_->away(true);
        EXPECT_EQ(engine.run(engine.operation(policy_of("held")).value(), next, Counting().handler()).outcome,
                  Outcome::unavailable);
        store_->away(false);
        const auto back = steady_clock::now();
        leave_abandoned(*store_, by_upkeep ? policy_of("held") : retrying(), next);
        if (by_upkeep) {
            // Nobody sends a request meanwhile.
            EXPECT_GE(recovered(engine, back), lease);
        } else {
            const Operation operation = engine.operation(retrying()).value();
            EXPECT_TRUE(eventually(
                [&] { return engine.run(operation, next, Counting().handler()).outcome == Outcome::fresh; }));
            EXPECT_GE(steady_clock::now() - back, lease);
        }
    }
}

/// No call fails here: one is patient enough, and the others wait behind it for the only session.
TEST_F(RecoveryGrace, an_outage_that_was_waited_out_is_one_too) {
    const Engine engine = keeper(store_, {}, false);
    leave_abandoned(*store_, retrying(), request_with("first"));
    recovered(engine, steady_clock::now());  // the grace of the start is over
    leave_abandoned(*store_, retrying(), request_);
    leave_abandoned(*store_, policy_of("held"), request_);
    const Operation retried = engine.operation(retrying()).value();

    store_->next("find", Fault::hang);
    auto patient = std::async(std::launch::async, [&] { return engine.inspect(retried, request_); });
    ASSERT_TRUE(store_->wait_hanging(1));
    const auto away = steady_clock::now();
    auto pass = std::async(std::launch::async, [&] {
        EXPECT_TRUE(eventually([&] { return engine.recover_now().value() > 0; }));
        return steady_clock::now();
    });
    auto duplicate = std::async(std::launch::async, [&] { return taken_over(engine, away); });
    std::this_thread::sleep_for(lease);
    store_->release();
    EXPECT_GE(pass.get() - away, 2 * lease);
    EXPECT_GE(duplicate.get(), 2 * lease);
}

/// A memory store whose admin connection can hang.
class StoreWithSlowAdmin final : public Store, public AdminStore {
public:
    std::string_view name() const noexcept override { return "slow-admin"; }
    StoreTraits traits() const noexcept override { return inner_->traits(); }
    Result<void> verify(Deadline deadline) override { return inner_->verify(deadline); }
    Result<void> create_schema(Deadline deadline) override { return inner_->create_schema(deadline); }
    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override { return inner_->open(deadline); }
    Result<std::unique_ptr<AdminSession>> open_admin(Deadline) override {
        if (hangs) std::this_thread::sleep_for(lease);
        return Error(ErrorKind::unsupported, "no admin tables");
    }

    static inline thread_local bool hangs = false;

private:
    const std::shared_ptr<Store> inner_ = memory::store();
};

TEST_F(RecoveryGrace, it_also_follows_an_outage_that_held_up_only_the_count_of_ended_leases) {
    const auto store = std::make_shared<StoreWithSlowAdmin>();
    const Engine engine = keeper(store);
    Policy long_lived = policy_of("held");
    long_lived.lease = long_lived.lease_max = std::chrono::minutes(1);
    const Engine owner = keeper(store);
    ASSERT_TRUE(engine.operation(policy_of("held")));
    // Leases are counted only while an attempt is older than the lease that this engine knows.
    const Handler old_attempt([&](const Request&, Execution&) {
        std::this_thread::sleep_for(lease);
        const auto start = steady_clock::now();
        StoreWithSlowAdmin::hangs = true;
        EXPECT_TRUE(engine.recover_now());
        StoreWithSlowAdmin::hangs = false;
        leave_abandoned(*store, retrying(), request_);
        EXPECT_GE(taken_over(engine, start), 2 * lease);
        return Response{201, {}, "made", false};
    });
    EXPECT_TRUE(owner.run(owner.operation(long_lived).value(), request_with("old"), old_attempt).handler_ran);
}

TEST_F(RecoveryGrace, a_stall_spares_only_the_leases_that_it_could_end) {
    using std::chrono::seconds;
    const auto start = steady_clock::now(), back = start + std::chrono::hours(1);
    runtime::RecoveryGrace grace(start);
    grace.waited(back - milliseconds(100), back);
    EXPECT_FALSE(grace.spares(seconds(1), back));
    grace.waited(back - seconds(3), back);
    grace.waited(back, back + milliseconds(600));  // a short one doesn't make it forget a long one
    EXPECT_TRUE(grace.spares(seconds(6), back + seconds(5)));
    EXPECT_FALSE(grace.spares(seconds(6), back + seconds(6)));
    EXPECT_FALSE(grace.spares(seconds(30), back));
}

// ---- by hand

/// Seed 1969: a pause on top of the wait cost a short lease its last third.
TEST(Ticks, a_renewal_that_waited_in_vain_is_due_again_at_once) {
    const auto store = std::make_shared<FaultyStore>(memory::store());
    const Engine engine = keeper(store, {}, false);
    store->next("renew", Fault::hang);
    const Handler ticks([&](const Request&, Execution&) {
        std::this_thread::sleep_for(lease / 3 + milliseconds(10));
        EXPECT_LE(engine.tick(), milliseconds(1));
        store->release();
        return Response{201, {}, "made", false};
    });
    EXPECT_TRUE(engine.run(engine.operation(policy_of("held")).value(), request_with("k"), ticks).handler_ran);
}

TEST(Ticks, recover_what_is_due) {
    const auto store = memory::store();
    leave_abandoned(*store, policy_of("held"), request_with("k"));
    const Engine engine = keeper(store, ", scheduler-interval-millis: 100", false);
    const Operation held = engine.operation(policy_of("held")).value();
    const auto status = [&] { return engine.inspect(held, request_with("k")).value()->status; };
    EXPECT_EQ(status(), RecordStatus::processing);
    EXPECT_TRUE(eventually([&] { return engine.tick(), status() == RecordStatus::unknown; }));
}

TEST(Ticks, clean_now_takes_what_is_past_its_retention) {
    const fakes::VirtualClock clock;
    const Engine engine = keeper(memory::store({.clock = clock}));
    Policy policy = policy_of("order");
    policy.retention = std::chrono::hours(1);
    const Operation order = engine.operation(policy).value();
    for (const char* key : {"a", "b", "c"}) engine.run(order, request_with(key), Counting().handler());
    EXPECT_EQ(engine.clean_now().value(), 0U);
    clock.advance(std::chrono::hours(1) + milliseconds(1));
    EXPECT_EQ(engine.clean_now().value(), 3U);
    EXPECT_FALSE(engine.inspect(order, request_with("a")).value());
}

TEST(Ticks, clean_up_that_runs_out_of_time_goes_on_with_the_rest) {
    const fakes::VirtualClock clock;
    const auto store = std::make_shared<FaultyStore>(memory::store({.clock = clock}));
    const Engine engine = keeper(store);
    Policy policy = policy_of("order");
    policy.retention = std::chrono::hours(1);
    const Operation order = engine.operation(policy).value();
    for (const char* key : {"a", "b", "c"}) engine.run(order, request_with(key), Counting().handler());
    clock.advance(std::chrono::hours(1) + milliseconds(1));
    store->next("clean", Fault::busy);
    EXPECT_EQ(engine.clean_now().value(), 3U);
}

TEST(Ticks, two_instances_that_clean_a_large_backlog_take_turns) {
    constexpr std::size_t rows = 1000;
    const fakes::VirtualClock clock;
    const auto table = memory::store({.clock = clock});
    const auto first_store = std::make_shared<FaultyStore>(table), second_store = std::make_shared<FaultyStore>(table);
    const Engine first = keeper(first_store, ", cleanup-batch: 1", false);
    const Engine second = keeper(second_store, {}, false);
    Policy policy = policy_of("order");
    policy.retention = std::chrono::hours(1);
    const Operation order = first.operation(policy).value();
    ASSERT_TRUE(second.operation(policy));
    for (std::size_t row = 0; row < rows; ++row)
        first.run(order, request_with(std::to_string(row)), Counting().handler());
    clock.advance(std::chrono::hours(1) + milliseconds(1));

    // The first instance holds the lock during each slow batch, until the second has had a turn.
    std::atomic<bool> held{false}, second_had_a_turn{false};
    first_store->script([&](const std::string& operation) {
        if (operation != "clean" || second_had_a_turn) return Fault::none;
        held = true;
        std::this_thread::sleep_for(milliseconds(50));
        held = false;
        return Fault::none;
    });
    second_store->script([&](const std::string& operation) {
        if (operation != "clean") return Fault::none;
        if (held && !second_had_a_turn) return Fault::locked;
        second_had_a_turn = true;
        return Fault::none;
    });
    auto by_first = std::async(std::launch::async, [&] { return first.clean_now(); });
    EXPECT_TRUE(eventually([&] { return held.load(); }));
    const auto by_second = second.clean_now();
    second_had_a_turn = true;
    ASSERT_TRUE(by_second) << by_second.error().message();
    EXPECT_GT(*by_second, 0U);
    EXPECT_EQ(by_first.get().value() + *by_second, rows);
}

// ---- S20: own-rows-only

constexpr const char* own_rows = ", own-rows-only: true, own-rows-millis: 600000";

TEST(OwnRows, S20_are_recovered_by_their_instance_and_after_a_while_by_anybody) {
    const fakes::VirtualClock clock;
    const auto store = memory::store({.clock = clock});
    const Policy held = policy_of("held");
    const auto leave = [&](const char* key, const char* instance) {
        leave_abandoned(*store, held, request_with(key), 1, instance);
        clock.advance(milliseconds(2));
    };
    const Engine one = keeper(store, std::string(own_rows) + ", instance: one");
    const auto status = [&](const char* key) {
        return one.inspect(one.operation(held).value(), request_with(key)).value()->status;
    };
    leave("one's", "one");
    leave("two's", "two");
    EXPECT_TRUE(eventually([&] { return one.recover_now().value() == 1; }));
    EXPECT_EQ(status("one's"), RecordStatus::unknown);
    EXPECT_EQ(status("two's"), RecordStatus::processing);
    {
        const Engine two = keeper(store, std::string(own_rows) + ", instance: two");  // back after a restart
        EXPECT_TRUE(eventually([&] { return two.recover_now().value() == 1; }));
        EXPECT_EQ(status("two's"), RecordStatus::unknown);
    }
    leave("two's next", "two");
    clock.advance(milliseconds(599'000));
    EXPECT_EQ(one.recover_now().value(), 0U);
    clock.advance(milliseconds(1'000));
    EXPECT_EQ(one.recover_now().value(), 1U) << "two doesn't come back";
    EXPECT_EQ(status("two's next"), RecordStatus::unknown);
}

TEST(OwnRows, S20_an_instance_without_a_name_keeps_that_of_its_host_over_a_restart) {
    const auto store = memory::store();
    const auto name = [&](const char* key, const std::string& more) {
        const Engine engine = keeper(store, more);
        const Operation order = engine.operation(policy_of("order")).value();
        engine.run(order, request_with(key), Counting().handler());
        return engine.inspect(order, request_with(key)).value()->instance;
    };
    EXPECT_EQ(name("a", own_rows), name("b", own_rows));
    EXPECT_NE(name("c", ""), name("d", ""));
    const auto warnings = keeper(store, own_rows).warnings();
    ASSERT_EQ(warnings.size(), 1U);
    EXPECT_THAT(warnings[0], testing::HasSubstr("does not restart stay in progress for 600000 ms"));
}

}  // namespace
}  // namespace nebis
