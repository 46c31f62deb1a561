// SPDX-License-Identifier: Apache-2.0
#include "program.hpp"
#include "support/eventually.hpp"
#include "support/temporary_folder.hpp"

#include <sqlite3.h>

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

/// The program's transaction runs only the finish statement, so SQLite's one writer is never in a step's way.
class CStepsInTransaction : public testing::Test {
protected:
    void charge(const Call& order, nebis_certainty certainty = NEBIS_DONE) {
        nebis_request request = request_for("");
        request.parent = order.get();
        const Call step = begin(charge_, request);
        if (!runs(step)) return;
        ++charges_;
        finish(step, result("paid", certainty));
    }
    Call begin_and_charge(std::string_view key, nebis_certainty certainty = NEBIS_DONE) {
        Call order = begin(order_, key);
        charge(order, certainty);
        return order;
    }
    nebis_status prepare(const Call& order, int status = 200) {
        nebis_result placed = result("placed");
        placed.response.status = status;
        return nebis_prepare(order.get(), &placed, &statement_);
    }
    void commit() const {
        sqlite3* database = nullptr;
        sqlite3_open(folder_.file("shop.db").c_str(), &database);
        sqlite3_busy_timeout(database, 30'000);
        sqlite3_stmt* update = nullptr;
        sqlite3_prepare_v2(database, statement_->text.data, -1, &update, nullptr);
        int position = 0;
        for (const nebis_parameter& value : std::span(statement_->parameters, statement_->parameter_count))
            value.type == NEBIS_INTEGER
                ? sqlite3_bind_int64(update, ++position, value.integer)
                : sqlite3_bind_blob64(update, ++position, value.bytes.data, value.bytes.size, nullptr);
        EXPECT_EQ(sqlite3_step(update), SQLITE_DONE);
        EXPECT_EQ(sqlite3_changes(database), 1);
        sqlite3_finalize(update);
        sqlite3_close(database);
    }
    /// Returns the answer's problem, or else its response.
    static std::string end(const Call& order, nebis_ending ending, const nebis_result* with = nullptr) {
        must(nebis_end_transaction(order.get(), ending, with));
        return text(answer(order).problem.size > 0 ? answer(order).problem : answer(order).response.body);
    }

    TemporaryFolder folder_;
    Program program_{"budget-millis: 9000",
                     "{driver: sqlite, create-schema: true, path: " + folder_.file("shop.db") + "}"};
    nebis_operation* order_ = program_.add({"steps=charge"}, "order");
    nebis_operation* charge_ = [this] {
        const std::array<const char*, 2> settings{"step-of=order", nullptr};
        nebis_operation* step = nullptr;
        must(nebis_register(program_.get(), "order.charge", settings.data(), &step));
        return step;
    }();
    const nebis_statement* statement_ = nullptr;
    int charges_ = 0;
};

TEST_F(CStepsInTransaction, only_a_run_that_replays_its_steps_may_commit) {
    const Call first = begin_and_charge("1");
    must(prepare(first));
    EXPECT_EQ(end(first, NEBIS_UNDECIDED), "unfinished");

    const Call skipping = begin(order_, "1");
    EXPECT_EQ(prepare(skipping), NEBIS_ROLL_BACK);
    const nebis_result refusal = result("sorry", NEBIS_REJECTED);
    EXPECT_EQ(end(skipping, NEBIS_ROLLED_BACK, &refusal), "stopped");

    const Call retry = begin_and_charge("1");
    must(prepare(retry));
    must(nebis_repeat_transaction(retry.get()));
    charge(retry);
    must(prepare(retry));
    commit();
    EXPECT_EQ(end(retry, NEBIS_COMMITTED), "placed");
    EXPECT_EQ(answer(begin(order_, "1")).outcome, NEBIS_OUTCOME_REPLAYED);
    EXPECT_EQ(charges_, 1);
}

TEST_F(CStepsInTransaction, a_value_after_a_rollback_ends_only_a_request_that_was_declined) {
    const nebis_result value = result("sorry");
    EXPECT_EQ(end(begin_and_charge("paid"), NEBIS_ROLLED_BACK, &value), "unfinished");
    EXPECT_EQ(end(begin_and_charge("declined", NEBIS_REJECTED), NEBIS_ROLLED_BACK, &value), "sorry");
    EXPECT_EQ(inspect(order_, "declined")->status, NEBIS_RECORD_SUCCESS);
    end(begin(order_, "no step"), NEBIS_ROLLED_BACK, &value);
    EXPECT_EQ(inspect(order_, "no step")->status, NEBIS_RECORD_FAIL);
}

TEST_F(CStepsInTransaction, a_failed_commit_does_not_end_a_request_that_went_on_after_a_refusal) {
    const Call order = begin_and_charge("1", NEBIS_REJECTED);
    must(prepare(order));
    const nebis_result deadlock = result("deadlock", NEBIS_UNLISTED);
    end(order, NEBIS_ROLLED_BACK, &deadlock);
    EXPECT_EQ(inspect(order_, "1")->status, NEBIS_RECORD_UNKNOWN);
}

TEST_F(CStepsInTransaction, a_transaction_whose_failure_is_listed_is_not_repeated) {
    const Call order = begin_and_charge("1");
    must(prepare(order, 409));
    EXPECT_EQ(nebis_repeat_transaction(order.get()), NEBIS_UNAVAILABLE);
    commit();
    EXPECT_EQ(end(order, NEBIS_UNDECIDED), "placed");
}

}  // namespace
}  // namespace nebis::test::c
