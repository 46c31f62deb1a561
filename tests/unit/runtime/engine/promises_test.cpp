// SPDX-License-Identifier: Apache-2.0
#include "promised.hpp"

#include <atomic>
#include <future>
#include <thread>
#include <vector>

/// "Each failure, each mode" of docs/guarantees.md, row by row: the failure is brought about in each mode, the client
/// asks until it has a final answer, and then it is counted how often was paid.
namespace nebis::testkit {
namespace {

using fakes::StoreCall;
using fakes::StoreFault;

constexpr Payments once{};
constexpr Payments twice_but_where_the_key_is_known{2, 2, 2, 2, 1, 2};

TEST_F(Promised, row_2_the_reply_to_begin_is_lost) {
    const Payer one = payer("lock-expire-millis: 1000, budget-millis: 400");  // its end waits for as long
    for (const Column& column : columns) {
        one.faults->add({StoreCall::begin, StoreFault::Kind::lose_reply});
        EXPECT_EQ(one.ask(column).outcome, Outcome::fresh) << column.name;
    }
    EXPECT_EQ(paid(), once);
}

/// Nobody else can tell whether the handler had been started.
TEST_F(Promised, rows_3_and_4_killed_between_begin_and_effect) {
    killed(false);
    successor().ask_all();
    EXPECT_EQ(paid(), (Payments{.hold = 0, .mark = 0}));
}

TEST_F(Promised, row_5_killed_between_effect_and_finish) {
    killed(true);
    successor().ask_all();
    EXPECT_EQ(paid(), Payments{.retry = 2});
}

TEST_F(Promised, rows_6_and_7_the_reply_to_finish_is_lost_and_the_answer_too) {
    const Payer one = payer();
    for (const Column& column : columns) {
        one.faults->add({StoreCall::finish, StoreFault::Kind::lose_reply});
        const Answer first = one.ask(column);
        EXPECT_TRUE(first.recorded) << column.name;
        const Answer again = one.ask(column);
        EXPECT_EQ(again.outcome, column.mode == Mode::mark ? Outcome::duplicate : Outcome::replayed) << column.name;
        EXPECT_EQ(again.response.body, column.mode == Mode::mark ? "" : "paid") << column.name;
    }
    EXPECT_EQ(paid(), once);
}

/// Each mode's request is stopped before it pays, and goes on once `meanwhile` is over.
template <class Meanwhile>
void while_stopped(const Payer& slow, Meanwhile meanwhile) {
    std::atomic<std::size_t> stopped{0};
    std::promise<void> end;
    slow.fate->before = [&, until = end.get_future().share()] {
        ++stopped;
        until.wait();
        return true;
    };
    std::vector<std::jthread> clients;
    for (const Column& column : columns) clients.emplace_back([&slow, &column] { slow.ask(column); });
    EXPECT_TRUE(test::eventually([&] { return stopped == columns.size(); }));
    meanwhile();
    end.set_value();
}

/// Whether an owner was stopped or the store's clock went ahead: its lease has ended, and it goes on.
TEST_F(Promised, rows_8_and_17_an_owner_goes_on_after_its_lease) {
    const Payer slow = payer(), other = successor();
    while_stopped(slow, [&] {
        clock_.advance(lease);
        other.ask_all();
    });
    EXPECT_EQ(paid(), Payments{.retry = 2});
}

/// The successor's token is the greater one. So a resource has to know the key.
TEST_F(Promised, rows_5_and_8_a_resource_that_minds_the_fencing_token_alone) {
    retried_at_ = Bank::Minds::tokens;
    {
        const Payer slow = payer(), other = successor();
        while_stopped(slow, [&] {
            clock_.advance(lease);
            other.ask_all();
        });
        EXPECT_EQ(paid().retry, 1) << "the older attempt is refused";
    }
    clock_.advance(retention);
    killed(true);
    successor().ask_all();
    EXPECT_EQ(paid().retry, 1 + 2) << "the newer one is not";
}

TEST_F(Promised, row_9_the_lock_service_loses_everything) {
    const auto gate = std::make_shared<fakes::ManualGate>();
    gate_ = gate;
    const Payer one = payer(), other = payer();
    while_stopped(one, [&] {
        gate->forget_everything();
        for (const Column& column : columns)
            EXPECT_EQ(other.run(column).outcome, column.mode == Mode::mark ? Outcome::duplicate : Outcome::in_progress)
                << column.name;
    });
    gate->forget_everything();
    other.ask_all();
    EXPECT_EQ(paid(), once);
}

TEST_F(Promised, row_10_the_database_loses_what_it_had_committed) {
    const Payer one = payer();
    one.ask_all();
    test::Sql(path()).run("DELETE FROM idempotent_record; DELETE FROM orders");
    one.ask_all();
    EXPECT_EQ(paid(), (Payments{.hold = 2, .ask = 2, .retry = 2, .mark = 2})) << "the order was lost with its record";
}

TEST_F(Promised, row_11_asked_again_after_the_retention) {
    const Payer one = payer();
    one.ask_all();
    clock_.advance(retention);
    one.ask_all();
    EXPECT_EQ(paid(), twice_but_where_the_key_is_known);
}

TEST_F(Promised, row_13_another_request_under_the_same_key) {
    const Payer one = payer();
    one.ask_all();
    for (const Column& column : columns)
        EXPECT_EQ(one.run(column, request_with("k", R"({"amount":"2"})")).outcome, Outcome::mismatch) << column.name;
    EXPECT_EQ(paid(), once);
}

TEST_F(Promised, row_14_the_store_is_away_at_begin) {
    const Payer one = payer();
    one.faults->add({.call = StoreCall::begin, .for_ever = true});
    for (const Column& column : columns) {
        const Answer refused = one.run(column);
        EXPECT_EQ(refused.outcome, Outcome::unavailable) << column.name;
        EXPECT_FALSE(refused.handler_ran) << column.name;
    }
    one.faults->clear();
    one.ask_all();
    EXPECT_EQ(paid(), once);
}

TEST_F(Promised, row_14_and_is_allowed_to_be) {
    const Payer one = payer("on-store-failure: allow, budget-millis: 5000");
    one.faults->add({.call = StoreCall::begin, .for_ever = true});
    for (const Column& column : columns) EXPECT_TRUE(one.ask(column).unprotected) << column.name;
    one.faults->clear();
    one.ask_all();
    EXPECT_EQ(paid(), twice_but_where_the_key_is_known);
}

TEST_F(Promised, row_15_the_store_is_away_at_finish) {
    const Payer one = payer("lock-expire-millis: 1000, budget-millis: 200");
    one.fate->after = [&] { one.faults->add({.call = StoreCall::finish, .for_ever = true}); };
    for (const Column& column : columns) {
        const Answer answer = one.ask(column);
        one.faults->clear();
        EXPECT_EQ(answer.response.body, "paid") << column.name;
        EXPECT_EQ(answer.recorded, column.mode != Mode::execute) << column.name << ": the others have no finish";
    }
    one.ask_all();
    EXPECT_EQ(paid(), once);
}

TEST_F(Promised, row_19_two_fleets_with_different_stores) {
    const std::string elsewhere = folder_.file("elsewhere.db");
    const sqlite::Database second(
        sqlite::Options{.path = elsewhere, .synchronous = sqlite::Synchronous::normal, .create_schema = true});
    payer().ask_all();
    const Payer far = payer(second);
    test::Sql(elsewhere).run("CREATE TABLE orders (id TEXT PRIMARY KEY, token INTEGER)");
    far.ask_all();
    Payments both = paid();
    both.atomic += test::Sql(elsewhere).number("SELECT count(*) FROM orders");
    EXPECT_EQ(both, twice_but_where_the_key_is_known);
}

TEST_F(Promised, row_20_an_operator_is_wrong) {
    killed(true);
    const Payer one = successor();
    for (const Column& column : columns) {
        one.ask(column);
        const Operation& operation = one.payments.at(column.name).first;
        const Resolution no{Resolution::Kind::did_not_happen, {}};
        EXPECT_EQ(one.engine->settle(operation, request_with("k"), no, "nothing was seen").value(),
                  column.name == "hold")
            << column.name << ": the others have settled it themselves";
        one.ask(column);
    }
    EXPECT_EQ(paid(), (Payments{.hold = 2, .retry = 2}));
    for (const Column& column : columns)
        EXPECT_TRUE(one.engine->purge(one.payments.at(column.name).first, request_with("k"), "by mistake").value());
    one.ask_all();
    EXPECT_EQ(paid(), (Payments{2, 3, 2, 3, 1, 2}));
}

}  // namespace
}  // namespace nebis::testkit
