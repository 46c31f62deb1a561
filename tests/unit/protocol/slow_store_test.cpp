// SPDX-License-Identifier: Apache-2.0
#include "script.hpp"

namespace nebis::protocol {
namespace {

Rules waiting_for_slow_store() {
    Rules rules = without_gate(rules_of(Mode::execute));
    rules.waits_for_slow_store = true;
    return rules;
}

Event with_time_left(Event event) {
    event.may_wait = true;
    return event;
}

Event while_write_is_pending(Event event) {
    event.write_pending = true;
    return event;
}

TEST(SlowClaim, one_that_is_confirmed_after_its_lease_is_given_back_and_made_again) {
    Script(waiting_for_slow_store())
        .play({{start(), "begin lapse"},
               {acquired(7), "give_back FAIL v7", 20'000},
               {with_time_left(finish_failed(false)), "wait 20200"},
               {timer(), "give_back FAIL v7", 200},
               {with_time_left(applied()), "begin lapse"},
               {acquired(8), "run v8"}});
}

TEST(SlowClaim, it_is_only_given_back_if_its_caller_has_no_time_left_or_has_gone) {
    Script late(waiting_for_slow_store());
    late.play({{start(), "begin lapse"}, {acquired(7), "give_back FAIL v7", 20'000}});
    Script(late).play({{applied(), "answer unavailable"}});
    Script(late).play({{abandon(), "none"}, {with_time_left(applied()), "answer abandoned"}});
}

TEST(SlowClaim, a_handler_that_was_refused_its_start_is_not_claimed_again) {
    Script(waiting_for_slow_store())
        .play({{start(), "begin lapse"},
               {acquired(7), "run v7"},
               {not_started(), "give_back FAIL v7", 20'000},
               {with_time_left(applied()), "answer unavailable"}});
}

TEST(SlowClaim, its_lease_does_not_count_the_time_in_the_queue) {
    Event queued = acquired(7);
    queued.sent = 19'000;
    Script script(waiting_for_slow_store());
    script.play({{start(), "begin lapse"}, {queued, "run v7", 20'000}});
    EXPECT_EQ(script.machine().lease_end(), 28'500);
}

TEST(SlowClaim, an_unanswered_one_is_watched_for_as_long_as_the_store_may_commit_it) {
    Script(waiting_for_slow_store())
        .play({{start(), "begin lapse"},
               {begin_failed(true), "find"},
               {nothing_found(), "begin lapse"},
               {begin_failed(true), "answer unavailable"},
               {proceed(), "wait 2500"},
               {timer(), "find", 2500},
               {while_write_is_pending(nothing_found()), "wait 2700"},
               {timer(), "find", 3'600'000},
               {while_write_is_pending(nothing_found()), "wait 3602700"},
               {timer(), "find", 200},
               {found(ended(7, true)), "give_back FAIL v7"},
               {applied(), "done"}});
}

}  // namespace
}  // namespace nebis::protocol
