// SPDX-License-Identifier: Apache-2.0
// Database steps that stand, steps that undo a part, and what the start asks about both.
#include "nebis/admin.hpp"
#include "runtime/context/operation_state.hpp"
#include "runtime/maintenance/record_actions.hpp"
#include "unit/runtime/call/checkout_fixture.hpp"

namespace nebis::testkit {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class UndoDeclarations : public CheckoutFixture {
protected:
    UndoDeclarations() {
        more_steps_ = {{.operation = "payBack", .undoes = {"bankA"}, .undo_extent = UndoExtent::whole},
                       {.operation = "coupon", .undoes = {"bankA"}, .undo_extent = UndoExtent::part},
                       {.operation = "order", .stays = true, .is_local = true},
                       {.operation = "debit", .is_local = true}};
        deploy();
    }

    /// Ignores the failures of the steps.
    template <class E = Rejected>
    Program failing_after(const Names& names) const {
        return [=, this](const Execution& request) -> std::string {
            for (const std::string& name : names) succeeds(name, request);
            throw E("sorry");
        };
    }

    Names standing() const {
        Names names;
        const auto listed = Admin(engine_).list({.standing = true}).value();
        for (const RecordView& entry : listed.records)
            for (const auto& effect : entry.standing.value().effects) names.push_back(effect.step);
        return names;
    }

    /// Registers the steps of a new request, and returns the first error.
    std::string error_of(std::vector<Policy> steps) {
        Policy request{.operation = "other" + std::to_string(++requests_)};
        for (const Policy& step : steps) request.steps.push_back(step.operation);
        for (Policy& step : steps) {
            step.operation = request.operation + "." + step.operation;
            step.step_of = std::make_shared<const Policy>(request);
            if (const auto made = engine_.operation(step); !made) return made.error().text();
        }
        return {};
    }

    int requests_ = 0;
};

TEST_F(UndoDeclarations, a_debit_without_its_refund_is_listed) {
    EXPECT_EQ(run(failing_after({"order", "debit"})), "refused");
    EXPECT_THAT(standing(), ElementsAre("debit"));
}

TEST_F(UndoDeclarations, a_decline_ends_a_request_whose_row_stays) {
    fail_once<Rejected>("bankA");
    EXPECT_EQ(run(failing_after<std::logic_error>({"order", "bankA"})), "refused");
    EXPECT_THAT(standing(), IsEmpty());
}

TEST_F(UndoDeclarations, a_part_does_not_replace_a_failed_refund) {
    const Program program = failing_after({"bankA", "payBack", "coupon"});
    fail_once("payBack");
    EXPECT_EQ(run(program), "unfinished");
    EXPECT_EQ(run(program), "refused");
    EXPECT_THAT(effects_, ElementsAre("bankA", "coupon", "payBack"));
    EXPECT_THAT(standing(), IsEmpty());
}

TEST_F(UndoDeclarations, a_part_is_owed_although_the_refund_has_succeeded) {
    for (const Names& order : {Names{"bankA", "payBack", "coupon"}, Names{"bankA", "coupon", "payBack"}}) {
        request_ = request_with(order[1]);
        effects_.clear();
        fail_once("coupon");
        EXPECT_EQ(run(failing_after(order)), "unfinished");
        EXPECT_EQ(run(failing_after(order)), "refused");
        EXPECT_THAT(effects_, ElementsAre("bankA", "payBack", "coupon"));
    }
}

TEST_F(UndoDeclarations, a_part_does_not_clear_its_effect) {
    EXPECT_EQ(run(failing_after({"bankA", "coupon"})), "refused");
    EXPECT_THAT(standing(), ElementsAre("bankA"));
}

TEST_F(UndoDeclarations, a_request_with_a_part_has_no_run_that_the_last_release_would_resume) {
    interrupt("bankA");
    EXPECT_EQ(run(line({"bankA", "ship"})), "unfinished");
    const auto stored = runtime::find_record(*checkout_.state()->shards.first().store, record().trace_id).value();
    EXPECT_THAT(stored.value().request_body, HasSubstr("\tparts-run="));
    EXPECT_THAT(stored.value().request_body, testing::Not(HasSubstr("\trun=")));
    EXPECT_EQ(run(line({"bankA", "ship"})), "done");
}

TEST_F(UndoDeclarations, the_start_asks_about_a_database_step_before_a_refusal) {
    const Policy debit{.operation = "debit", .is_local = true}, book{.operation = "book", .can_be_refused = true};
    EXPECT_THAT(error_of({debit, book}), HasSubstr("'debit' is listed before 'book', which can be refused"));
    EXPECT_THAT(error_of({debit, {.operation = "book", .final_exceptions = Names{"std::range_error"}}}),
                HasSubstr("set `stays` on 'debit'"));
    EXPECT_THAT(error_of({debit, book, {.operation = "tip", .undoes = {"debit"}, .undo_extent = UndoExtent::part}}),
                HasSubstr("set `stays` on 'debit'"));
    EXPECT_EQ(error_of({debit, book, {.operation = "credit", .undoes = {"debit"}, .is_local = true}}), "");
    EXPECT_EQ(error_of({{.operation = "debit", .stays = true, .is_local = true}, book}), "");
    EXPECT_EQ(error_of({book, debit}), "");
    EXPECT_EQ(error_of({debit, {.operation = "book"}}), "");
}

TEST_F(UndoDeclarations, the_start_asks_how_much_each_of_several_steps_undoes) {
    const Policy charge{.operation = "charge"}, refund{.operation = "refund", .undoes = {"charge"}};
    const Policy coupon{.operation = "coupon", .undoes = {"charge"}, .undo_extent = UndoExtent::part};
    EXPECT_EQ(error_of({charge, refund}), "");
    EXPECT_THAT(error_of({charge, refund, coupon}), HasSubstr("'refund' does not say how much"));
    EXPECT_THAT(error_of({charge, coupon, refund}), HasSubstr("'refund' does not say how much"));
    EXPECT_THAT(error_of({{.operation = "fee", .undo_extent = UndoExtent::whole}}), HasSubstr("undoes no step"));
}

}  // namespace
}  // namespace nebis::testkit
