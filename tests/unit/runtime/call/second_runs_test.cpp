// SPDX-License-Identifier: Apache-2.0
// A step that has succeeded, but whose value a retry cannot get from its record.
#include "unit/runtime/call/checkout_fixture.hpp"

#include <future>

namespace nebis::testkit {
namespace {

using testing::Each;
using testing::ElementsAre;

class SecondRuns : public CheckoutFixture {
protected:
    SecondRuns() {
        more_steps_ = {{.operation = "unstored", .on_unknown = OnUnknown::retry},
                       {.operation = "held"},
                       {.operation = "quote", .step_kind = StepKind::lookup}};
        for (Policy& step : more_steps_) step.max_response_bytes = 2;
        deploy();
    }

    /// Leaves the request unfinished after the step.
    void start_with(const std::string& step) {
        fail_once("ship");
        ASSERT_EQ(run(line({step, "ship"})), "unfinished");
    }

    Program with_fallback() const {
        return [this](const Execution& request) {
            try {
                call("unstored", request);
            } catch (const std::exception&) {
                return call("bankB", request);
            }
            return call("ship", request);
        };
    }
};

TEST_F(SecondRuns, a_repeatable_step_runs_again_with_its_key) {
    start_with("unstored");
    const Program program = [this](const Execution& request) {
        const std::string value = call("unstored", request);
        return value + call("ship", request);
    };
    EXPECT_EQ(run(program), "unstoredship");
    EXPECT_THAT(effects_, ElementsAre("unstored", "unstored", "ship"));
    EXPECT_EQ(keys_.at(0), keys_.at(2));
}

TEST_F(SecondRuns, an_asynchronous_call_gets_the_second_value_too) {
    start_with("unstored");
    const Program program = [this](const Execution& request) {
        std::promise<Called<std::string>> called;
        steps_.at("unstored")
            .of(request)
            .async(
                inline_executor(), [&](Called<std::string> result) { called.set_value(std::move(result)); }, "");
        return called.get_future().get().value.value();
    };
    EXPECT_EQ(run(program), "unstored");
}

TEST_F(SecondRuns, any_other_step_stops_the_request) {
    start_with("held");
    EXPECT_EQ(run(line({"held", "ship"})), "stopped");
    EXPECT_THAT(effects_, ElementsAre("held"));
}

TEST_F(SecondRuns, a_lookup_does_not_get_another_value) {
    fail_once("ship");
    ASSERT_EQ(run(line({"quote", "bankA", "ship"})), "unfinished");
    EXPECT_EQ(run(line({"quote", "bankA", "ship"})), "stopped");
    EXPECT_THAT(effects_, ElementsAre("quote", "bankA"));
}

TEST_F(SecondRuns, a_failure_starts_no_fallback_and_keeps_the_first_success) {
    start_with("unstored");
    fail_once<NotExecuted>("unstored");
    EXPECT_EQ(run(with_fallback()), "unfinished");
    fail_once<Rejected>("unstored");
    EXPECT_EQ(run(with_fallback()), "unfinished");
    fail_once<Rejected>("unstored");
    EXPECT_EQ(run(line({"unstored", "ship"})), "unfinished");
    EXPECT_EQ(run(with_fallback()), "ship");
    EXPECT_THAT(effects_, ElementsAre("unstored", "unstored", "ship"));
    std::erase(keys_, keys_.back());
    EXPECT_THAT(keys_, Each(keys_.front()));
}

}  // namespace
}  // namespace nebis::testkit
