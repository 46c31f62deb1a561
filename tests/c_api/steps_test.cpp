// SPDX-License-Identifier: Apache-2.0
#include "program.hpp"
#include "support/eventually.hpp"

#include <array>

namespace nebis::test::c {
namespace {

class CSteps : public testing::Test {
protected:
    nebis_operation* add_step(const char* name, const char* kind = "step-kind=ordered") const {
        const std::array<const char*, 3> settings{"step-of=checkout", kind, nullptr};
        nebis_operation* step = nullptr;
        must(nebis_register(program_.get(), name, settings.data(), &step));
        return step;
    }
    static Call begin_step(nebis_operation* step, const Call& parent, std::string_view body = "{}") {
        nebis_request request = request_for("", body);
        request.parent = parent.get();
        return begin(step, request);
    }

    Program program_{"scheduler-interval-millis: 200\n  lock-expire-millis: 4000"};
    nebis_operation* checkout_ = program_.add({"steps=charge,ship,refund"}, "checkout");
    nebis_operation *charge_ = add_step("checkout.charge"), *ship_ = add_step("checkout.ship"),
                    *refund_ = add_step("checkout.refund");
};

TEST_F(CSteps, a_failure_is_replayed_and_ends_the_request_that_names_it) {
    const std::array<const char*, 2> types{"ShipperDown", nullptr};
    nebis_result down = result("down", NEBIS_NOT_EXECUTED);
    down.exception_types = types.data();
    {
        const Call first = begin(checkout_, "1");
        finish(begin_step(ship_, first), down);
        finish(begin_step(refund_, first), result("refunded"));
    }
    const Call retry = begin(checkout_, "1"), ship = begin_step(ship_, retry);
    EXPECT_TRUE(answer(ship).rejected && answer(ship).not_executed);
    EXPECT_EQ(text(answer(ship).refusal_type), "ShipperDown");
    EXPECT_EQ(text(answer(begin_step(refund_, retry)).response.body), "refunded");
    nebis_result sorry = result("sorry", NEBIS_UNLISTED);
    sorry.failed_step = answer(ship).step_id;
    finish(retry, sorry);
    EXPECT_TRUE(answer(retry).rejected);
}

TEST_F(CSteps, a_value_that_may_not_end_its_request_is_not_fresh) {
    const Call first = begin(checkout_, "1");
    finish(begin_step(charge_, first, "100"), result("paid"));
    must(nebis_report_step(first.get(), 0, NEBIS_STEP_INTERRUPTED));
    finish(first, result("failed"));
    EXPECT_EQ(answer(first).outcome, NEBIS_OUTCOME_UNAVAILABLE);
    EXPECT_EQ(text(answer(first).problem), "unfinished");

    const Call retry = begin(checkout_, "1");
    EXPECT_EQ(text(answer(begin_step(charge_, retry, "120")).problem), "stopped");
    finish(retry, result("failed"));
    EXPECT_EQ(answer(retry).outcome, NEBIS_OUTCOME_UNKNOWN);
    EXPECT_THAT(text(answer(retry).message), testing::HasSubstr("'charge' with other arguments"));
}

TEST_F(CSteps, a_missing_value_stops_the_request_unless_none_is_needed) {
    nebis_result unstorable = result("");
    unstorable.not_stored = 1;
    finish(begin_step(charge_, begin(checkout_, "1")), unstorable);
    for (const bool needs_value : {true, false}) {
        const Call retry = begin(checkout_, "1"), charge = begin_step(charge_, retry);
        if (!needs_value) must(nebis_report_step(retry.get(), answer(charge).step_id, NEBIS_STEP_NEEDS_NO_VALUE));
        EXPECT_EQ(runs(begin_step(ship_, retry)), !needs_value);
    }
}

TEST_F(CSteps, the_callback_undoes_an_abandoned_request) {
    const auto undo = [](void* refund, const nebis_abandoned* abandoned, nebis_call* given) {
        const Call call(given, nebis_free_call);
        EXPECT_EQ(text(abandoned->request->key), "1");
        EXPECT_EQ(text(abandoned->request->saved_arguments), "cart");
        EXPECT_EQ(text(abandoned->steps[0]->response.body), "paid");
        must(nebis_begin_undo(given));
        finish(begin_step(static_cast<nebis_operation*>(refund), call), result("refunded"));
        finish(call, result("cancelled", NEBIS_REJECTED));
    };
    must(nebis_on_abandoned(checkout_, undo, refund_));
    nebis_request request = request_for("1");
    request.saved_arguments = bytes("cart");
    finish(begin_step(charge_, begin(checkout_, request)), result("paid"));
    ASSERT_TRUE(
        eventually([&] { return inspect(checkout_, "1")->status == NEBIS_RECORD_REJECTED; }, std::chrono::seconds(60)));
    EXPECT_EQ(text(answer(begin(checkout_, request)).response.body), "cancelled");
}

TEST_F(CSteps, misuse_is_named) {
    EXPECT_THAT(error_of([&] { add_step("checkout.mail", "step-kind=best"); }),
                testing::HasSubstr("step-kind must be"));
    const Call call = begin(checkout_, "1");
    EXPECT_EQ(nebis_begin_undo(call.get()), NEBIS_MISUSE);
    EXPECT_EQ(nebis_report_step(call.get(), 1, NEBIS_STEP_UNREADABLE), NEBIS_MISUSE);
}

}  // namespace
}  // namespace nebis::test::c
