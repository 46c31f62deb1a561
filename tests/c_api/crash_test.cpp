// SPDX-License-Identifier: Apache-2.0
#include "program.hpp"

namespace nebis::test::c {
namespace {

constexpr const char* longest_lease = "lock-expire-millis=60000";

TEST(CSimulatedCrash, writes_no_result_and_leaves_the_outcome_unknown) {
    const Program program;
    nebis_operation* const pay = program.add({longest_lease});
    const Call dead = begin(pay, "1"), other = begin(pay, "2");
    must(nebis_simulate_crash(dead.get()));
    EXPECT_EQ(inspect(pay, "1")->status, NEBIS_RECORD_PROCESSING);
    EXPECT_EQ(nebis_holds_lease(dead.get()), 0);
    EXPECT_EQ(answer(begin(pay, "1")).outcome, NEBIS_OUTCOME_UNKNOWN);
    EXPECT_NE(nebis_holds_lease(other.get()), 0);
    EXPECT_EQ(answer(begin(pay, "2")).outcome, NEBIS_OUTCOME_IN_PROGRESS);
}

TEST(CSimulatedCrash, the_dead_call_cannot_replace_the_result_of_its_retry) {
    const Program program;
    nebis_operation* const pay = program.add({longest_lease, "on-unknown=retry"});
    const Call dead = begin(pay, "1");
    must(nebis_simulate_crash(dead.get()));
    finish(begin(pay, "1"), result("second"));
    finish(dead, result("first"));
    EXPECT_EQ(text(answer(begin(pay, "1")).response.body), "second");
}

TEST(CSimulatedCrash, needs_a_running_handler) {
    const Program program;
    const Call call = begin(program.add(), "1");
    finish(call, result("paid"));
    EXPECT_EQ(nebis_simulate_crash(call.get()), NEBIS_MISUSE);
    EXPECT_EQ(nebis_simulate_crash(nullptr), NEBIS_MISUSE);
}

}  // namespace
}  // namespace nebis::test::c
