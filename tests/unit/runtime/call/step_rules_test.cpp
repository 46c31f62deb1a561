// SPDX-License-Identifier: Apache-2.0
// Requests with steps that branch, catch failures, or change between attempts.
#include "payload/record_details.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/maintenance/record_actions.hpp"
#include "unit/runtime/call/checkout_fixture.hpp"

#include <latch>

namespace nebis::testkit {
namespace {

using fakes::StepFault;
using testing::ElementsAre;
using testing::HasSubstr;

struct BankIsDown : NotExecuted {
    using NotExecuted::NotExecuted;
};
struct UnregisteredFailure : NotExecuted {
    using NotExecuted::NotExecuted;
};

class StepRules : public CheckoutFixture {
protected:
    template <class Caught = NotExecuted>
    Program fallback(const std::string& first = "bankA") const {
        return [this, first](const Execution& request) {
            try {
                return call(first, request);
            } catch (const Caught&) {
                return call("bankB", request);
            }
        };
    }
    /// `ending` runs in the `catch`, after the refund.
    template <class Caught = NotExecuted>
    Program refunding(const std::function<void()>& ending = [] { throw; }) const {
        return [this, ending](const Execution& request) -> std::string {
            call("bankA", request);
            try {
                return call("ship", request);
            } catch (const Caught&) {
                call("refund", request);
                ending();
            }
            return "refunded";
        };
    }
    Record stored(const std::string& trace_id) const {
        return runtime::find_record(*checkout_.state()->shards.first().store, trace_id).value().value();
    }
    void settle(const std::string& step, Resolution::Kind kind) const {
        const auto target = runtime::RecordTarget::of(*engine_.core()->context(), *steps_.at(step).operation().state(),
                                                      trace_ids_.at(step));
        ASSERT_TRUE(
            runtime::settle_record(target, stored(target.trace_id), {kind, {200, {}, "settled"}}, "test").value());
    }
};

TEST_F(StepRules, a_caught_failure_is_replayed_with_its_type) {
    register_refusal<BankIsDown>();
    fail_once<BankIsDown>("bankA");
    interrupt("bankB");
    EXPECT_EQ(run(fallback<BankIsDown>()), "unfinished");
    deploy();
    EXPECT_EQ(run(fallback<BankIsDown>()), "bankB");
    EXPECT_THAT(effects_, ElementsAre("bankB"));
}

TEST_F(StepRules, a_failure_that_loses_its_type_does_not_skip_the_refund) {
    fail_once<UnregisteredFailure>("ship");
    fail_once("refund");
    for (int attempt = 0; attempt < 3; ++attempt) EXPECT_EQ(run(refunding<UnregisteredFailure>()), "unfinished");
    EXPECT_TRUE(test::eventually([&] { return log_.hold("call nebis::register_refusal"); }));
}

TEST_F(StepRules, a_refusal_that_loses_its_type_does_not_skip_the_refund) {
    struct NoSuchAddress : Rejected {
        using Rejected::Rejected;
    };
    fail_once<NoSuchAddress>("ship");
    interrupt("refund", StepFault::before);
    EXPECT_EQ(run(refunding<NoSuchAddress>()), "unfinished");
    EXPECT_EQ(run(refunding<NoSuchAddress>()), "stopped");
    EXPECT_EQ(run(refunding<Rejected>()), "refused");
    EXPECT_THAT(effects_, ElementsAre("bankA", "refund"));
}

TEST_F(StepRules, refund_and_rethrow_ends_once_the_refund_is_done) {
    fail_once("ship");
    fail_once("refund");
    EXPECT_EQ(run(refunding()), "unfinished");
    EXPECT_EQ(run(refunding()), "refused");
    EXPECT_EQ(run(refunding()), "refused");
    EXPECT_THAT(effects_, ElementsAre("bankA", "refund"));
    EXPECT_THAT(record().response.value().body, HasSubstr("one of its steps failed"));
}

TEST_F(StepRules, a_nested_failure_ends_the_request_at_once) {
    fail_once("ship");
    EXPECT_EQ(run(refunding([] { std::throw_with_nested(std::logic_error("sorry")); })), "refused");
}

TEST_F(StepRules, another_exception_does_not_end_the_request_while_an_effect_stands) {
    fail_once("ship");
    const Program timing_out = refunding([] { throw std::system_error(std::make_error_code(std::errc::timed_out)); });
    for (int attempt = 0; attempt < 3; ++attempt) EXPECT_EQ(run(timing_out), "unfinished");
    const Program apologizing = refunding([] { throw std::logic_error("sorry"); });
    for (int attempt = 0; attempt < 3; ++attempt) EXPECT_EQ(run(apologizing), "unfinished");
    EXPECT_THAT(effects_, ElementsAre("bankA", "refund"));
}

TEST_F(StepRules, no_step_starts_and_nothing_ends_the_request_while_a_step_is_unknown) {
    interrupt("bankA", StepFault::in);
    EXPECT_EQ(run(fallback<std::exception>()), "outcome-unknown");
    EXPECT_EQ(run([&](const Execution& request) { return succeeds("bankA", request) ? "paid" : "sorry"; }),
              "outcome-unknown");
    EXPECT_EQ(run([&](const Execution& request) { return succeeds("bankA", request) ? "paid" : throw Rejected("no"); }),
              "outcome-unknown");
    EXPECT_EQ(run(line({"bankB"})), "stopped");
    settle("bankA", Resolution::Kind::happened);
    EXPECT_EQ(run(fallback<std::exception>()), "settled");
    EXPECT_THAT(effects_, ElementsAre("bankA"));
}

TEST_F(StepRules, a_failed_repeat_is_no_evidence_about_the_first_try) {
    interrupt("repeated", StepFault::in);
    EXPECT_EQ(run(fallback("repeated")), "unfinished");
    fail_once("repeated");
    EXPECT_EQ(run(fallback("repeated")), "unfinished");
    EXPECT_EQ(run(fallback("repeated")), "repeated");
    EXPECT_THAT(keys_, testing::Each(keys_.front()));
}

TEST_F(StepRules, a_retry_that_differs_is_stopped_until_it_is_the_same_again) {
    interrupt("bankA");
    run(line({"bankA", "ship"}));
    EXPECT_EQ(run(line({"bankB", "ship"})), "stopped");
    EXPECT_EQ(run(line({"parcel"})), "stopped");
    EXPECT_EQ(run(line({})), "stopped");
    EXPECT_EQ(run([&](const Execution& request) { return call("bankA", request, "120"); }), "stopped");
    deploy({}, {"bankA"});
    EXPECT_EQ(run(line({"bankB"})), "stopped") << "the step may have been renamed";
    deploy();
    EXPECT_EQ(run(line({"bankA", "ship"})), "done");
    EXPECT_THAT(effects_, ElementsAre("bankA", "ship"));
}

TEST_F(StepRules, a_step_can_name_the_arguments_that_count) {
    const auto charge = steps_.at("bankA").comparing([](const std::string& text) { return text.substr(0, 3); });
    interrupt("bankA");
    run([&](const Execution& request) { return charge(request, "100 at noon"); });
    EXPECT_EQ(run([&](const Execution& request) { return charge(request, "120 at noon"); }), "stopped");
    EXPECT_EQ(run([&](const Execution& request) { return charge(request, "100 at night"); }), "bankA100 at noon");
}

TEST_F(StepRules, a_step_whose_arguments_cannot_be_compared_does_not_run) {
    struct Card {
        long number;
    };
    const Engine engine = memory_engine();
    const Policy policy{.operation = "pay", .key = "#order", .steps = {"charge"}};
    int charges = 0;
    auto charge = engine.step(policy, {.operation = "charge"}, [&](long, const Card&) { ++charges; });
    const auto pay = engine.idempotent(policy, nebis::args("order"),
                                       [&](long order, Execution& request) { charge(request, order, Card{4}); });
    EXPECT_THAT([&] { pay(1); }, testing::ThrowsMessage<std::exception>(HasSubstr("no Codec")));
    EXPECT_EQ(charges, 0);
    charge = charge.comparing([](long order, const Card& card) { return std::tuple(order, card.number); });
    pay(1);
    EXPECT_EQ(charges, 1);
}

TEST_F(StepRules, nothing_waits_for_an_optional_step) {
    interrupt("mail", StepFault::in);
    interrupt("bankA");
    const Program program = [&](const Execution& request) {
        succeeds("mail", request);
        return call("bankA", request);
    };
    EXPECT_EQ(run(program), "unfinished");
    EXPECT_EQ(run(program), "bankA");
    EXPECT_THAT(effects_, ElementsAre("mail", "bankA"));
}

TEST_F(StepRules, a_notice_of_a_delay_does_not_make_the_failure_final) {
    fail_once("ship");
    const Program program = [&](const Execution& request) {
        call("bankA", request);
        try {
            return call("ship", request);
        } catch (const NotExecuted&) {
            call("mail", request);
            throw;
        }
    };
    EXPECT_EQ(run(program), "unfinished");
    EXPECT_EQ(run(program), "ship");
}

TEST_F(StepRules, another_try_of_a_refused_step_gets_the_refusal) {
    fail_once<Rejected>("bankA");
    EXPECT_EQ(run([&](const Execution& request) { return succeeds("bankA", request) ? "" : call("bankA", request); }),
              "refused");
    EXPECT_THAT(effects_, ElementsAre());
}

TEST_F(StepRules, independent_steps_run_in_parallel_and_a_failed_one_is_tried_again) {
    std::latch both(2);
    before_["parcel2"] = before_["parcel3"] = [&] { both.arrive_and_wait(); };
    fail_once("parcel1");
    const Program program = [&](const Execution& request) {
        const bool first = succeeds("parcel", request, "1");
        auto second = std::async(std::launch::async, [&] { call("parcel", request, "2"); });
        call("parcel", request, "3");
        second.get();
        return first ? "shipped" : throw std::runtime_error("a parcel is missing");
    };
    EXPECT_EQ(run(program), "unfinished");
    EXPECT_EQ(run(program), "shipped");
    EXPECT_THAT(effects_, testing::UnorderedElementsAre("parcel1", "parcel2", "parcel3"));
}

TEST_F(StepRules, an_ordered_step_waits_for_an_unknown_independent_one) {
    interrupt("parcel", StepFault::in);
    EXPECT_EQ(run(fallback<std::exception>("parcel")), "outcome-unknown");
    EXPECT_THAT(effects_, ElementsAre("parcel"));
}

TEST_F(StepRules, another_try_needs_no_declaration) {
    fail_once("bankA");
    EXPECT_EQ(run([&](const Execution& request) { return succeeds("bankA", request) ? "" : call("bankA", request); }),
              "bankA");
}

TEST_F(StepRules, a_deploy_can_add_steps_and_remove_those_that_never_started) {
    deploy({}, {"audit", "ship"});
    interrupt("bankA");
    run(line({"bankA"}));
    deploy({}, {"refund"});
    EXPECT_EQ(run(line({"audit", "bankA", "ship"})), "done");
    EXPECT_THAT(effects_, ElementsAre("bankA", "audit", "ship"));
}

TEST_F(StepRules, a_lookup_needs_no_operator_and_a_new_request_has_new_keys) {
    interrupt("price", StepFault::in);
    EXPECT_EQ(run(line({"price", "bankA"})), "failed");
    fail_once("bankA");
    EXPECT_EQ(run(line({"price", "bankA"})), "failed");
    EXPECT_EQ(record().status, RecordStatus::fail);
    const std::string declined_key = keys_.back();
    EXPECT_EQ(run(line({"price", "bankA"})), "done");
    EXPECT_NE(keys_.back(), declined_key);
}

TEST_F(StepRules, a_statement_after_two_days_lets_the_request_resume) {
    interrupt("bankA", StepFault::in);
    run(line({"reserve", "bankA", "ship"}));
    clock_.advance(std::chrono::hours(48));
    engine_.clean_now().value();
    settle("bankA", Resolution::Kind::happened);
    EXPECT_EQ(run(line({"reserve", "bankA", "ship"})), "done");
    EXPECT_THAT(effects_, ElementsAre("reserve", "bankA", "ship"));
}

TEST_F(StepRules, a_finished_step_whose_record_is_gone_never_runs_again) {
    interrupt("repeated");
    run(line({"repeated", "ship"}));
    clock_.advance(std::chrono::hours(48));
    ASSERT_EQ(store_->open(runtime::admin_deadline()).value()->clean({}, runtime::admin_deadline()).value(), 1U);
    for (int attempt = 0; attempt < 2; ++attempt) EXPECT_EQ(run(line({"repeated", "ship"})), "outcome-unknown");
    settle("repeated", Resolution::Kind::happened);
    EXPECT_EQ(run(line({"repeated", "ship"})), "done");
    EXPECT_THAT(effects_, ElementsAre("repeated", "ship"));
}

TEST_F(StepRules, a_started_step_whose_record_is_gone_is_held_unless_it_is_a_lookup) {
    for (const std::string step : {"price", "bankA"}) {
        interrupt(step, StepFault::in);
        run(line({"price", "bankA", "ship"}));
        const Record lost = stored(trace_ids_.at(step));
        const auto session = store_->open(runtime::admin_deadline()).value();
        ASSERT_TRUE(session->purge(lost.trace_id, lost.version, runtime::admin_deadline()).value());
    }
    EXPECT_EQ(run(line({"price", "bankA", "ship"})), "outcome-unknown");
    settle("bankA", Resolution::Kind::happened);
    EXPECT_EQ(run(line({"price", "bankA", "ship"})), "done");
    EXPECT_THAT(effects_, ElementsAre("price", "price", "bankA", "ship"));
}

TEST_F(StepRules, a_value_that_was_not_stored_stops_the_request) {
    deploy("max-response-bytes: 4");
    interrupt("reserve");
    run(line({"reserve"}));
    EXPECT_EQ(run(fallback<std::exception>("reserve")), "stopped");
    EXPECT_THAT(effects_, ElementsAre("reserve"));
}

TEST_F(StepRules, no_step_starts_without_its_journal_entry) {
    const auto faulty = std::make_shared<FaultyStore>(store_);
    store_ = faulty;
    deploy();
    faulty->next("finish", Fault::lose_reply);
    EXPECT_EQ(run(fallback<std::exception>()), "failed");
    EXPECT_THAT(effects_, ElementsAre());
    faulty->next("finish", Fault::busy);
    EXPECT_EQ(run(fallback<std::exception>()), "bankA") << "a locked row only delays the step";
}

TEST_F(StepRules, a_long_loop_resumes) {
    constexpr std::size_t parcels = 1'010;
    const Program program = [&](const Execution& request) {
        for (std::size_t n = 0; n < parcels; ++n) call("parcel", request, std::to_string(n));
        return call("ship", request);
    };
    fail_once("ship");
    EXPECT_EQ(run(program), "unfinished");
    EXPECT_EQ(run(program), "ship");
    EXPECT_EQ(effects_.size(), parcels + 1);
}

}  // namespace
}  // namespace nebis::testkit
