// SPDX-License-Identifier: Apache-2.0
#include "made_up.hpp"

#include <gtest/gtest.h>

/// What a fault excuses, a database that forgets and a store that is away: the attempt that it struck, and nothing
/// else.
namespace nebis::proof {
namespace {

using testing::IsEmpty;
using testing::Not;

TEST(Checker, I10_row_is_recovered_late_and_no_fault_explains_it) {
    auto history = good_payment();  // its lease ends at 1000, it is recovered at 1100
    auto strict = rest();
    strict.recovered_within = 200;
    EXPECT_THAT(judge(history, strict), IsEmpty());
    history.rows[1].at = start + 1'400;
    EXPECT_THAT(judge(history, strict), breaks(10));
    strict.faults.push_back({at(900), at(1'050)});  // 350 ms of calm are left
    EXPECT_THAT(judge(history, strict), breaks(10));
    strict.faults.push_back({at(1'150), at(1'250)});  // 100 ms, and 150 ms
    const auto found = judge(history, strict);
    EXPECT_THAT(found, IsEmpty()) << told(found);
}

TEST(Checker, I11_unknown_without_a_fault) {
    auto calm = rest();
    calm.faults.clear();
    EXPECT_THAT(judge(good_payment(), calm), breaks(11));
    auto early = rest();
    early.faults = {{at(-900), at(-100)}};
    EXPECT_THAT(judge(good_payment(), early), breaks(11));
    auto asked_for = good_payment();
    asked_for.faults = {{at(0), at(30)}};
    const auto found = judge(asked_for, calm);
    EXPECT_THAT(found, IsEmpty()) << told(found);
}

TEST(Checker, I11_a_fault_excuses_whom_it_struck_while_it_could) {
    auto history = good_payment();  // its lease ends at 1000, it is recovered at 1100
    for (RowChange& change : history.rows)
        for (auto* const state : {&change.before, &change.after})
            if (*state) (*state)->instance = 1;
    auto run = rest();
    run.faults = {{at(1'010), at(1'090)}};
    EXPECT_THAT(judge(history, run), breaks(11)) << "its lease was over before";
    run.faults = {{at(20), at(30), 2}};
    EXPECT_THAT(judge(history, run), breaks(11)) << "it runs on another instance";
    run.store_silent = {{at(20), at(30), 2}};
    EXPECT_THAT(judge(history, run), breaks(11)) << "the store answered this one";
    run.store_silent = {{at(20), at(30), 1}};
    EXPECT_THAT(judge(history, run), IsEmpty());
    run.store_silent.clear();
    run.faults = {{at(20), at(30), 1}};
    EXPECT_THAT(judge(history, run), IsEmpty());
}

TEST(Checker, I11_a_fault_and_what_it_caused_may_share_a_millisecond) {
    auto history = good_payment();
    history.rows[1].at = history.rows[0].at;
    auto run = rest();
    run.faults = {{history.rows[0].at * 1000 + 900, history.rows[0].at * 1000 + 950}};
    const auto found = judge(history, run);
    EXPECT_THAT(found, IsEmpty()) << told(found);
    run.faults = {{history.rows[0].at * 1000 + 1'000, history.rows[0].at * 1000 + 1'050}};
    EXPECT_THAT(judge(history, run), breaks(11));
}

TEST(Checker, I10_I11_the_store_s_clock_is_not_that_of_the_faults) {
    auto history = good_payment();
    for (RowChange& change : history.rows) change.seen = (change.at - start) * 1000 + at(5'000);
    auto run = rest();
    run.recovered_within = 200;
    EXPECT_THAT(judge(history, run), breaks(11)) << "it was long over";
    run.faults = {{at(5'020), at(5'030)}};
    EXPECT_THAT(judge(history, run), IsEmpty());
    history.rows[1].seen += 300'000;  // the clock was set back meanwhile
    EXPECT_THAT(judge(history, run), IsEmpty());
    history.rows[1].at += 300;
    EXPECT_THAT(judge(history, run), breaks(10));
}

TEST(Checker, I10_I11_what_is_noted_gives_no_lease) {
    auto history = good_payment();
    RowChange note = history.rows[0];
    note.before = note.after;
    note.at += 50'000;  // the clock was set forward
    note.seen = at(20);
    history.rows.insert(history.rows.begin() + 1, note);
    for (RowChange& change : history.rows)
        if (change.seen == 0) change.seen = change.at * 1000;
    auto run = rest();
    run.recovered_within = 200;
    const auto found = judge(history, run);
    EXPECT_THAT(found, IsEmpty()) << told(found);
}

TEST(Checker, I10_recovery_is_not_late_while_the_row_is_locked) {
    auto history = good_payment();  // its lease ends at 1000
    history.rows[1].at += 900;      // it is recovered at 2000
    auto run = rest();
    run.recovered_within = 200;
    run.faults = {{at(20), at(30)}};
    history.locked = {{at(1'100), at(1'500)}};
    EXPECT_THAT(judge(history, run), breaks(10)) << "it was free for 500 ms";
    history.locked = {{at(1'100), at(1'900)}};
    EXPECT_THAT(judge(history, run), testing::Not(breaks(10)));
}

TEST(Checker, I11_a_transaction_that_holds_the_row_outlasts_its_lease) {
    auto history = good_payment();  // its lease ends at 1000, it is recovered at 1100
    auto run = rest();
    run.faults = {{at(1'050), at(1'060)}};
    EXPECT_THAT(judge(history, run), breaks(11));
    history.locked = {{at(1'010), at(1'090)}};
    EXPECT_THAT(judge(history, run), breaks(11)) << "its lease was over before";
    history.locked = {{at(900), at(1'090)}};
    EXPECT_THAT(judge(history, run), IsEmpty());
}

/// A failover to a replica that lagged: record and effect of an order go together, and a retry makes it one again.
TEST(Checker, an_order_that_the_database_forgot_has_to_be_made_again) {
    auto history = good_order();
    for (auto& one : history.calls) one.version = 100;
    history.forget_last(at(100));
    history.forget_last(at(100));
    EXPECT_THAT(history.rows, IsEmpty());
    EXPECT_THAT(history.effects, IsEmpty());
    EXPECT_THAT(judge(history), breaks(10)) << "whoever was told so has been told wrong";
    auto stale = call(Said::success, 150, 160, "201 order 7 ~1~");
    stale.version = 100;
    history.calls.push_back(stale);
    EXPECT_THAT(judge(history), breaks(10)) << "a cache's word isn't an order";

    auto again = call(Said::success, 200, 220, "201 order 8 ~1~");
    again.version = 200;
    history.calls.push_back(again);
    history.effects = {{"~1~", 200, at(210)}};
    const RowState processing = row(RecordStatus::processing, 200, 200);
    history.rows = {{start + 200, {}, processing},
                    {start + 210, processing, row(RecordStatus::success, 200, 210, "201 order 8 ~1~")}};
    const auto found = judge(history);
    EXPECT_THAT(found, IsEmpty()) << told(found);
    history.effects.push_back({"~1~", 201, at(215)});
    EXPECT_THAT(judge(history), breaks(1)) << "only what was forgotten may happen again";
}

TEST(Checker, I1_a_payment_happens_again_only_if_the_database_forgot_its_claim) {
    auto history = good_payment();
    history.effects.push_back({"~1~", 200, at(1'710)});
    history.forget_last(at(1'600));  // that it was settled
    EXPECT_THAT(judge(history), breaks(1));
    while (!history.rows.empty()) history.forget_last(at(1'600));
    EXPECT_THAT(judge(history), Not(breaks(1)));
}

TEST(Checker, I6_only_the_holder_of_a_forgotten_claim_may_still_think_that_he_is_at_work) {
    auto history = good_order();
    history.calls.push_back(call(Said::in_progress, 150, 160, "409"));
    EXPECT_THAT(judge(history), breaks(6));
    history.forgotten.claims.insert(50);
    history.forgotten.held_until = start + 150;
    EXPECT_THAT(judge(history), Not(breaks(6)));
    history.forgotten.held_until = start + 149;
    EXPECT_THAT(judge(history), breaks(6)) << "its lease is over";
    history.calls.back().said = Said::unknown;
    EXPECT_THAT(judge(history), breaks(6));
}

TEST(Checker, I6_only_where_a_transaction_has_ended_unheard_somebody_may_still_think_that_he_is_at_work) {
    auto history = good_order();
    history.calls.push_back(call(Said::in_progress, 150, 160, "409"));
    history.calls.back().instance = 2;
    history.ended_unheard = {{at(5), at(155), 1}};
    EXPECT_THAT(judge(history), breaks(6)) << "on another instance";
    history.ended_unheard = {{at(5), at(149), 2}};
    EXPECT_THAT(judge(history), breaks(6)) << "it had heard before";
    history.ended_unheard = {{at(5), at(155), 2}};
    EXPECT_THAT(judge(history), Not(breaks(6)));
    history.calls.back().said = Said::unknown;
    EXPECT_THAT(judge(history), breaks(6));
}

TEST(Checker, a_lease_that_the_database_forgot_excuses_nothing) {
    auto history = good_order();
    RowState renewed = *history.rows.front().after;
    renewed.lease_expire_time += 500;
    history.rows.pop_back();
    history.rows.push_back({start + 5, history.rows.back().after, renewed});
    history.forget_last(at(6));
    EXPECT_EQ(history.forgotten.at, 0);
    EXPECT_EQ(history.effects.size(), 1U);
}

/// `on-store-failure: allow`: the store was away at 100, and the run knew nothing of the order.
KeyHistory order_and_unprotected_run() {
    auto history = good_order();
    history.calls.push_back(call(Said::success, 90, 110, "201 order 8 ~1~"));
    history.calls.back().unprotected = true;
    history.effects.push_back({"~1~", 0, at(100), true});
    return history;
}

Circumstances allowed(std::vector<Fault> silences = {{at(95), at(98)}}) {
    auto run = rest();
    run.runs_unprotected = true;
    run.store_silent = std::move(silences);
    run.believed_away = at(20) - at(0);
    return run;
}

TEST(Checker, I1_a_run_without_a_record_needs_leave_and_a_store_that_is_away) {
    const auto found = judge(order_and_unprotected_run(), allowed());
    EXPECT_THAT(found, IsEmpty()) << told(found);
    EXPECT_THAT(judge(order_and_unprotected_run()), breaks(1)) << "nobody allowed it";
    EXPECT_THAT(judge(order_and_unprotected_run(), allowed({})), breaks(1))
        << "other faults were at work, but the store was there";
    EXPECT_THAT(judge(order_and_unprotected_run(), allowed({{at(95), at(98), 7}})), breaks(1))
        << "for the instance that was asked";
}

TEST(Checker, I1_a_store_that_was_silent_is_believed_away_for_as_long_as_a_breaker_stays_open) {
    auto history = order_and_unprotected_run();
    for (Call& one : history.calls) one.sent = at(90);
    EXPECT_THAT(judge(history, allowed({{at(60), at(75)}})), Not(breaks(1)));
    EXPECT_THAT(judge(history, allowed({{at(60), at(65)}})), breaks(1)) << "its breaker was closed again";
    EXPECT_THAT(judge(history, allowed({{at(101), at(120)}})), breaks(1)) << "it was away later";
}

TEST(Checker, I2_a_run_without_a_record_is_no_effect_of_one_that_has_it) {
    auto history = order_and_unprotected_run();
    history.effects.erase(history.effects.begin());
    EXPECT_THAT(judge(history, allowed()), breaks(2));
    history = good_order();
    history.calls.back().unprotected = true;
    EXPECT_THAT(judge(history, allowed()), breaks(2)) << "a replay that calls itself unprotected";
}

}  // namespace
}  // namespace nebis::proof
