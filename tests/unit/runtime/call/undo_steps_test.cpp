// SPDX-License-Identifier: Apache-2.0
// Steps that undo others, and the list of failed requests whose effects stand.
#include "nebis/abandoned.hpp"
#include "nebis/admin.hpp"
#include "unit/runtime/call/checkout_fixture.hpp"

namespace nebis::testkit {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class UndoSteps : public CheckoutFixture {
protected:
    UndoSteps() { upgrade(); }

    void upgrade() {
        more_steps_ = {{.operation = "payBack", .undoes = {"bankA", "bankB"}, .undo_extent = UndoExtent::whole},
                       {.operation = "voucher", .undoes = {"bankA"}, .undo_extent = UndoExtent::whole},
                       {.operation = "release", .undoes = {"reserve"}},
                       {.operation = "recall", .undoes = {"parcel"}},
                       {.operation = "fee", .stays = true},
                       {.operation = "row", .is_local = true}};
        deploy();
    }

    /// If shipping fails: `try { undo… } finally { release } throw`.
    Program checkout(const Names& undo = {"payBack"}, const Names& effects = {"reserve", "bankA"}) const {
        return [=, this](const Execution& request) {
            line(effects)(request);
            try {
                return call("ship", request);
            } catch (const NotExecuted&) {
                try {
                    line(undo)(request);
                } catch (const std::exception&) {
                    call("release", request);
                    throw;
                }
                call("release", request);
                throw;
            }
        };
    }
    /// Ignores the failures of the steps.
    template <class E>
    Program throwing_after(const Names& names) const {
        return [=, this](const Execution& request) -> std::string {
            for (const std::string& name : names) succeeds(name, request);
            throw E("sorry");
        };
    }

    std::vector<RecordView> entries() const { return Admin(engine_).list({.standing = true}).value().records; }
    Names standing() const {
        Names names;
        for (const RecordView& entry : entries())
            for (const auto& effect : entry.standing.value().effects) names.push_back(effect.step + effect.item);
        return names;
    }
    static Action action_on(const RecordView& view) {
        return {view.id, view.record.version, view.record.status, "ops", "test", "checked"};
    }
    void settle_refund(Resolution::Kind kind) const {
        const Admin admin(engine_);
        const RecordView step = admin.list({.operation = "checkout.payBack"}).value().records.at(0);
        EXPECT_EQ(admin.settle(action_on(step), {kind, {200, {}, "by hand"}}).value().kind, ActionResult::Kind::done);
    }
};

TEST_F(UndoSteps, a_failed_refund_is_repeated_although_a_later_step_has_finished) {
    fail_once("ship");
    fail_once("payBack");
    EXPECT_EQ(run(checkout()), "unfinished");
    upgrade();
    EXPECT_EQ(run(checkout()), "refused");
    EXPECT_THAT(effects_, ElementsAre("reserve", "bankA", "release", "payBack"));
    EXPECT_THAT(standing(), IsEmpty());
}

TEST_F(UndoSteps, only_another_undo_step_may_overtake_that_later_step) {
    const Names effects{"reserve", "bankA", "parcel"};
    fail_once("ship");
    fail_once("payBack");
    EXPECT_EQ(run(checkout({"payBack"}, effects)), "unfinished");
    EXPECT_EQ(run(checkout({"payBack", "bankB"}, effects)), "stopped");
    EXPECT_EQ(run(checkout({"payBack", "recall"}, effects)), "refused");
    EXPECT_THAT(effects_, ElementsAre("reserve", "bankA", "parcel", "release", "payBack", "recall"));
}

TEST_F(UndoSteps, a_failure_need_not_replay_the_undo_of_an_outer_catch) {
    fail_once("payBack");
    EXPECT_EQ(run(throwing_after<Rejected>({"row", "reserve", "bankA", "payBack", "release"})), "unfinished");
    EXPECT_EQ(run(line({"row", "reserve", "bankA", "payBack"})), "stopped");
    EXPECT_EQ(run(throwing_after<Rejected>({"row", "reserve", "bankA", "payBack"})), "refused");
    EXPECT_THAT(standing(), ElementsAre("row"));
}

TEST_F(UndoSteps, an_undeclared_refund_that_fails_is_listed) {
    fail_once("ship");
    fail_once("refund");
    EXPECT_EQ(run(checkout({"refund"})), "refused");
    EXPECT_THAT(standing(), ElementsAre("bankA"));
}

TEST_F(UndoSteps, a_caught_failure_of_a_refund_lets_nothing_end_the_request) {
    fail_once("payBack");
    EXPECT_EQ(run([&](const Execution& request) {
                  call("bankA", request);
                  return succeeds("payBack", request) ? "refunded" : "sorry";
              }),
              "unfinished");
    EXPECT_EQ(run(line({"bankA", "ship"})), "stopped");
    EXPECT_EQ(run(line({"bankA", "payBack"})), "done");
}

TEST_F(UndoSteps, an_alternative_takes_the_place_of_a_failed_refund) {
    const Program program = [&](const Execution& request) {
        call("bankA", request);
        return succeeds("payBack", request) ? "refunded" : call("voucher", request);
    };
    fail_once("payBack");
    interrupt("voucher");
    EXPECT_EQ(run(program), "unfinished");
    EXPECT_EQ(run(program), "voucher");
    EXPECT_THAT(effects_, ElementsAre("bankA", "voucher"));
}

TEST_F(UndoSteps, a_refused_refund_waits_for_an_operator) {
    fail_once("ship");
    for (const auto decision : {Resolution::Kind::did_not_happen, Resolution::Kind::happened}) {
        fail_once<Rejected>("payBack");
        EXPECT_EQ(run(checkout()), "stopped");
        EXPECT_EQ(run(checkout()), "stopped");
        settle_refund(decision);
    }
    EXPECT_EQ(run(checkout()), "refused");
    EXPECT_THAT(effects_, ElementsAre("reserve", "bankA", "release"));
    EXPECT_THAT(standing(), IsEmpty());
}

TEST_F(UndoSteps, a_refused_refund_of_nothing_needs_no_operator) {
    fail_once<Rejected>("bankA");
    fail_once<Rejected>("payBack");
    EXPECT_EQ(run(throwing_after<Rejected>({"bankA", "payBack"})), "refused");
}

TEST_F(UndoSteps, a_bug_after_a_fallback_never_ends_the_request) {
    fail_once("bankA");
    for (int attempt = 0; attempt < 3; ++attempt)
        EXPECT_EQ(run(throwing_after<std::logic_error>({"bankA", "bankB"})), "unfinished");
    EXPECT_EQ(run(line({"bankB", "ship"})), "done");
    EXPECT_THAT(effects_, ElementsAre("bankB", "ship"));
}

TEST_F(UndoSteps, any_exception_ends_a_request_without_a_remaining_effect) {
    EXPECT_EQ(run(throwing_after<std::logic_error>({"fee", "bankA", "payBack"})), "refused");
    request_ = request_with("declined");
    fail_once<Rejected>("bankA");
    EXPECT_EQ(run(throwing_after<std::logic_error>({"bankA"})), "refused");
    request_ = request_with("with a row");
    EXPECT_EQ(run(throwing_after<std::logic_error>({"row", "bankA", "payBack"})), "unfinished");
    EXPECT_THAT(standing(), IsEmpty());
}

TEST_F(UndoSteps, an_undone_request_ends_although_its_retry_misses_the_error) {
    interrupt("payBack");
    EXPECT_EQ(run(line({"bankA", "payBack"})), "unfinished");
    EXPECT_EQ(run(line({"bankA", "ship"})), "refused");
    EXPECT_THAT(effects_, ElementsAre("bankA", "payBack"));
    EXPECT_THAT(record().response.value().body, HasSubstr("its steps were undone"));
}

TEST_F(UndoSteps, a_returned_failure_is_listed_until_it_is_acknowledged) {
    const Handler handler([&](const Request&, Execution& request) {
        line({"price", "mail", "fee", "row"})(request);
        for (const char* item : {"1", "2"}) call("parcel", request, item);
        steps_.at("recall").of(request, "1")("");
        return Response{402, {}, "no"};
    });
    EXPECT_EQ(engine_.run(checkout_, request_, handler).response.status, 402);
    EXPECT_EQ(engine_.run(checkout_, request_, handler).outcome, Outcome::replayed);
    clock_.advance(std::chrono::hours(24 * 30));
    ASSERT_TRUE(engine_.clean_now());
    EXPECT_FALSE(engine_.inspect(checkout_, request_).value());
    ASSERT_THAT(standing(), ElementsAre("row", "parcel2"));

    const Admin admin(engine_);
    const RecordView entry = entries().front();
    EXPECT_EQ(entry.standing.value().effects[1].key, keys_.at(5));
    EXPECT_EQ(admin.status().standing.at(0).operation, "checkout");
    EXPECT_THAT(admin.status().open, IsEmpty());
    EXPECT_THAT(admin.list({.unsettled = true}).value().records, IsEmpty());
    EXPECT_FALSE(admin.purge(action_on(entry)));
    EXPECT_EQ(admin.acknowledge(action_on(entry)).value().kind, ActionResult::Kind::done);
    EXPECT_THAT(standing(), IsEmpty());
}

TEST_F(UndoSteps, a_request_that_code_without_declarations_left_without_its_refund_is_listed) {
    for (Policy& step : more_steps_) step = {.operation = step.operation};
    deploy();
    fail_once("ship");
    fail_once("payBack");
    interrupt("release");
    EXPECT_EQ(run(checkout()), "unfinished");
    upgrade();
    EXPECT_EQ(run(checkout()), "refused");
    EXPECT_THAT(standing(), ElementsAre("bankA"));
}

TEST_F(UndoSteps, the_callback_sees_items_and_cannot_hide_an_effect) {
    const Program program = [&](const Execution& request) -> std::string {
        call("parcel", request, "1");
        throw std::logic_error("a bug");
    };
    const auto watch = on_abandoned(engine_, checkout_, handler_of(program), [](const AbandonedRequest& request) {
        EXPECT_TRUE(request.is_done("parcel"));
        EXPECT_FALSE(request.is_done("parcel", "2"));
        return AbandonedAction::end;
    });
    EXPECT_EQ(run(program), "unfinished");
    const Admin admin(engine_);
    ASSERT_TRUE(admin.ask_again(action_on(admin.list({.unfinished = true}).value().records.at(0))));
    EXPECT_TRUE(test::eventually([&] { return record().status == RecordStatus::rejected; }));
    EXPECT_THAT(standing(), ElementsAre("parcel1"));
}

TEST_F(UndoSteps, the_callback_does_not_undo_an_effect_again) {
    const Program program = line({"bankA", "voucher"});
    const auto watch = on_abandoned(engine_, checkout_, handler_of(program), [&](const AbandonedRequest& request) {
        if (request.is_done("bankA")) call("payBack", request.undo());
        return AbandonedAction::end;
    });
    interrupt("voucher");
    EXPECT_EQ(run(program), "unfinished");
    const Admin admin(engine_);
    ASSERT_TRUE(admin.ask_again(action_on(admin.list({.unfinished = true}).value().records.at(0))));
    ASSERT_TRUE(test::eventually([&] { return record().status == RecordStatus::rejected; }));
    EXPECT_THAT(effects_, ElementsAre("bankA", "voucher"));
}

TEST_F(UndoSteps, an_undo_step_that_lacks_its_item_keeps_the_request_open) {
    EXPECT_EQ(run([&](const Execution& request) -> std::string {
                  for (const char* name : {"parcel", "recall"})
                      for (const char* item : {"1", "2"}) succeeds(name, request, item);
                  throw Rejected("sorry");
              }),
              "unfinished");
}

TEST_F(UndoSteps, undo_steps_with_other_items_repay_once_and_are_listed_too) {
    fail_once("payBack");
    EXPECT_EQ(run([&](const Execution& request) -> std::string {
                  call("bankA", request);
                  if (!steps_.at("payBack").of(request, "1").call("").value) steps_.at("voucher").of(request, "2")("");
                  throw Rejected("sorry");
              }),
              "refused");
    EXPECT_THAT(standing(), ElementsAre("bankA", "voucher2"));
}

TEST_F(UndoSteps, a_wrong_declaration_is_refused) {
    const auto error_of = [&](Policy step) {
        step.operation = "other.undo";
        step.step_of = std::make_shared<const Policy>(Policy{.operation = "other", .steps = {"pay", "undo"}});
        return engine_.operation(step).error().text();
    };
    EXPECT_THAT(error_of({.undoes = {"pai"}}), HasSubstr("it undoes 'pai', which is not another step"));
    EXPECT_THAT(error_of({.step_kind = StepKind::optional, .undoes = {"pay"}}), HasSubstr("must be ordered"));
    EXPECT_THAT(engine_.operation({.operation = "plain", .stays = true}).error().text(), HasSubstr("only a step"));
}

}  // namespace
}  // namespace nebis::testkit
