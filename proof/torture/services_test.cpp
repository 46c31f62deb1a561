// SPDX-License-Identifier: Apache-2.0
#include "load.hpp"
#include "order_services.hpp"
#include "support/eventually.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>
#include <optional>
#include <string>
#include <thread>

// C20: what is left when an order service dies at a named point, what the next one makes of it, and what clients see
// when it is asked to stop.
namespace {

using namespace nebis;
using namespace nebis::torture;
using namespace std::chrono_literals;
using nebis::test::eventually;
using proof::Said;

/// The status that a dead instance left in the table; none: no row.
std::optional<RecordStatus> left(const proof::KeyHistory& history) {
    if (history.rows.empty() || !history.rows.back().after) return {};
    return history.rows.back().after->status;
}

TEST_P(OrderServices, fault_1_killed_before_its_begin_nothing_is_left) {
    for (const auto* history : {&killed("before-begin", "before"), &killed("before-begin", "inside"),
                                &killed("before-begin", "before", false)}) {
        EXPECT_TRUE(history->rows.empty()) << history->key;
        EXPECT_TRUE(history->effects.empty()) << history->key;
    }
    expect_each_done_once();
}

TEST_P(OrderServices, fault_2_killed_after_its_begin_the_row_is_taken_over_or_asked_about) {
    EXPECT_EQ(left(killed("after-begin", "before")), RecordStatus::processing);
    EXPECT_EQ(left(killed("after-begin", "inside")), std::nullopt) << "it went with its transaction";
    EXPECT_EQ(left(killed("after-begin", "before", false)), RecordStatus::processing);
    expect_each_done_once();
}

TEST_P(OrderServices, fault_3_killed_in_its_handler_the_order_goes_with_the_transaction) {
    EXPECT_EQ(left(killed("in-handler", "before")), RecordStatus::processing);
    EXPECT_EQ(left(killed("in-handler", "inside")), std::nullopt);
    for (const auto& [key, history] : histories) EXPECT_TRUE(history.effects.empty()) << key;
    expect_each_done_once();
}

TEST_P(OrderServices, fault_4_killed_between_effect_and_finish_an_order_is_undone_and_a_payment_found) {
    EXPECT_TRUE(killed("before-finish", "before").effects.empty());
    EXPECT_TRUE(killed("before-finish", "inside").effects.empty());
    const auto& payment = killed("before-finish", "before", false);
    EXPECT_EQ(payment.effects.size(), 1U) << "the bank has paid";
    EXPECT_EQ(left(payment), RecordStatus::processing);
    expect_each_done_once();
}

TEST_P(OrderServices, faults_5_and_6_killed_once_its_finish_was_sent_or_reported_it_is_replayed) {
    EXPECT_EQ(left(killed("finish-sent", "before", false)), RecordStatus::success);
    EXPECT_EQ(left(killed("after-finish", "before")), RecordStatus::success);
    EXPECT_EQ(left(killed("after-finish", "inside")), RecordStatus::success);
    expect_each_done_once();
    for (const auto& [key, history] : histories) EXPECT_TRUE(history.calls.back().replayed) << key;
}

using CorrectedOrders = OrderServices;

TEST_P(CorrectedOrders, another_payload_replaces_a_failed_order_but_not_a_failed_payment) {
    services.release(0).arguments = {"--orders", "fail"};
    start(0);
    start(1);
    faults.push_back({now_micros(), now_micros() + std::chrono::microseconds(240s).count()});
    proof::KeyHistory &order = histories["order"], &payment = histories["payment"];
    order.key = "order";
    order.atomic = true;
    payment.key = "payment";
    const auto send = [&](proof::KeyHistory& history, const std::string& payload) {
        const Ask request{
            .key = history.key, .order = history.atomic, .logical = payload, .bank_mode = "busy", .instance = 1};
        history.calls.push_back(target.ask(request));
        return history.calls.back().said;
    };

    ASSERT_TRUE(eventually([&] { return asks_for_retry(ask(order, 0)) && evidence->count(RecordStatus::fail) == 1; }));
    EXPECT_TRUE(eventually([&] { return send(order, proof::logical_id(3)) == Said::success; }));

    ASSERT_TRUE(eventually([&] { return send(payment, logical_of(payment.key)) == Said::not_executed; }));
    EXPECT_TRUE(eventually([&] { return send(payment, proof::logical_id(4)) == Said::mismatch; }));
    EXPECT_FALSE(services.allows_corrections(payment));
    EXPECT_TRUE(eventually([&] { return ask(payment, 1) == Said::success; }));

    evidence->complete(histories, remember);
    EXPECT_EQ(order.effects.size(), 1U);
    EXPECT_EQ(payment.effects.size(), 1U);
    expect_clean();
}

bool is_stopped(pid_t pid) {
    std::ifstream stat("/proc/" + std::to_string(pid) + "/stat");
    std::string number, name, state;
    return stat >> number >> name >> state && state == "T";
}

// Whoever pays can't be stopped by a lease that ended a moment ago. The bank was asked about that attempt meanwhile,
// and refuses it from then on.
TEST_P(OrderServices, fault_10_stopped_between_the_look_at_its_lease_and_its_payment_it_pays_nothing_twice) {
    start(0, "before", "before-payment:1:stop");
    start(1);
    proof::KeyHistory& history = histories["payment"];
    history.key = "payment";
    faults.push_back({now_micros(), now_micros() + std::chrono::microseconds(60s).count()});
    Ask one;
    one.key = history.key;
    one.order = false;
    one.logical = proof::logical_id(10);
    one.patience = 60s;
    proof::Call slow;
    std::jthread client([&] { slow = target.ask(one); });
    const auto until = std::chrono::steady_clock::now() + 30s;
    const auto in_time = [&] {
        std::this_thread::sleep_for(20ms);
        return std::chrono::steady_clock::now() < until;
    };
    while (!is_stopped(services.instance(0).pid()) && in_time()) {}
    ASSERT_TRUE(is_stopped(services.instance(0).pid()));

    Ask other = one;
    other.instance = 1;
    do history.calls.push_back(target.ask(other));
    while (history.calls.back().said != Said::success && in_time());
    EXPECT_EQ(history.calls.back().said, Said::success) << "the other instance has paid";
    services.instance(0).signal(SIGCONT);
    client.join();
    EXPECT_NE(slow.said, Said::lost);
    history.calls.push_back(slow);
    evidence->complete(histories, remember);
    EXPECT_EQ(history.effects.size(), 1U);
    EXPECT_EQ(slow.replayed || slow.said == Said::unavailable, true)
        << "it is told of the other's payment, or to ask again; but it was told " << slow.answer;
    expect_clean();
}

/// Each instance remembers its answers for long.
class Purges : public OrderServices {
protected:
    Purges() : OrderServices({.lease = 1s, .local_cache = 15s}) {}
};

// The key counts as new, once. What is in progress goes by force alone, and then may happen twice.
TEST_P(Purges, an_operator_purges_what_is_final_and_by_force_what_is_in_progress) {
    start(0);
    for (const bool order : {true, false}) {
        proof::KeyHistory& history = histories[order ? "order" : "payment"];
        history.key = order ? "order" : "payment";
        history.atomic = order;
        ASSERT_EQ(ask(history, 0), Said::success);
        history.purges.push_back(target.purge({.key = history.key, .order = order}));
        EXPECT_EQ(history.purges.back().gone, true);
        EXPECT_EQ(ask(history, 0), Said::success);
        EXPECT_FALSE(history.calls.back().replayed);
    }
    proof::KeyHistory& slow = histories["slow"];
    slow.key = "slow";
    Ask one{.key = slow.key, .order = false, .logical = logical_of(slow.key), .bank_mode = "delay:700"};
    proof::Call first;
    std::jthread client([&] { first = target.ask(one); });
    ASSERT_TRUE(eventually([&] { return evidence->count(RecordStatus::processing) == 1; }));
    for (const bool forced : {false, true}) {
        slow.purges.push_back(target.purge({.key = slow.key, .order = false, .forced = forced}));
        EXPECT_EQ(slow.purges.back().gone, forced);
    }
    client.join();
    slow.calls.push_back(first);
    EXPECT_EQ(ask(slow, 0), Said::success);
    evidence->complete(histories, remember);
    for (const auto& [key, history] : histories) EXPECT_EQ(history.effects.size(), 2U) << key;
    expect_clean();
}

// The purge is at one instance, and the other one has a copy of the answer.
TEST_P(Purges, I13_an_answer_that_is_replayed_long_after_its_purge_is_convicted) {
    start(0);
    start(1);
    proof::KeyHistory& history = histories["order"];
    history.key = "order";
    history.atomic = true;
    for (const int instance : {0, 1}) ASSERT_EQ(ask(history, instance), Said::success);
    history.purges.push_back(target.purge({.key = history.key}));
    ASSERT_EQ(history.purges.back().gone, true);
    std::this_thread::sleep_for(300ms);
    ASSERT_EQ(ask(history, 1), Said::success);
    evidence->complete(histories, remember);
    proof::Circumstances run{faults, true, true};
    run.purged_lives = 15'000;
    EXPECT_THAT(check(history, run), testing::IsEmpty());
    run.purged_lives = 100;
    EXPECT_THAT(check(history, run), testing::ElementsAre(testing::Field(&proof::Violation::invariant, 13)));
}

/// No lease ends here, however busy the machine is.
class RollingRestart : public OrderServices {
protected:
    RollingRestart() : OrderServices({.lease = 10s}) {}
};

// Each in turn is asked to stop while clients are at both.
TEST_P(RollingRestart, fault_8_asked_to_stop_under_load_no_client_sees_more_than_a_refused_connection) {
    start(0);
    start(1);
    Load load(target, {.seed = 8, .clients = 16});
    load.start();
    for (const int instance : {0, 1, 0, 1}) {
        const auto before = load.answered();
        ASSERT_TRUE(eventually([&] { return load.answered() >= before + 50; }));
        shop::Child& child = services.instance(instance);
        child.signal(SIGTERM);
        ASSERT_TRUE(child.ended(15s));
        EXPECT_EQ(child.complaint(), "");
        start(instance);
    }
    EXPECT_EQ(load.finish(30s), 0U) << "wishes without a final answer";
    EXPECT_EQ(target.broken(), 0) << "calls that were taken and never answered";
    histories = load.take(remember);
    evidence->complete(histories, remember);
    expect_clean();
}

class WrongClocks : public OrderServices {
protected:
    WrongClocks() : OrderServices({.lease = 1s, .clocks = true}) {}
};

// Wall clocks of instances decide nothing: neither leases and retentions nor which attempt counts.
TEST_P(WrongClocks, fault_44_of_instances_an_hour_off_standing_and_jumping_change_no_decision) {
    services.clock(0, "+3600");
    start(0);
    start(1);
    Load load(target, {.seed = 44});
    load.start();
    const std::string stands = std::to_string(now_micros() / 1'000'000);
    for (const auto& [instance, shown] : {std::pair{1, stands},
                                          {0, std::string("-3600")},
                                          {1, std::string("+86400")},
                                          {0, stands},
                                          {1, std::string("+0")}}) {
        const auto before = load.answered();
        ASSERT_TRUE(eventually([&] { return load.answered() >= before + 40; }));
        services.clock(instance, shown);
    }
    const auto before = load.answered();
    ASSERT_TRUE(eventually([&] { return load.answered() >= before + 40; }));
    EXPECT_EQ(load.finish(30s), 0U) << "wishes without a final answer";
    histories = load.take(remember);
    evidence->complete(histories, remember);
    expect_clean();
}

INSTANTIATE_TEST_SUITE_P(On, OrderServices, testing::Values("sqlite", "postgres", "mysql"), name_of);
INSTANTIATE_TEST_SUITE_P(On, CorrectedOrders, testing::Values("postgres"), name_of);
INSTANTIATE_TEST_SUITE_P(On, Purges, testing::Values("sqlite"), name_of);
INSTANTIATE_TEST_SUITE_P(On, RollingRestart, testing::Values("sqlite", "postgres", "mysql"), name_of);
INSTANTIATE_TEST_SUITE_P(On, WrongClocks, testing::Values("postgres", "mysql"), name_of);

}  // namespace
