// SPDX-License-Identifier: Apache-2.0
#include "transactions.hpp"

#include "checker.hpp"
#include "launch.hpp"
#include "target.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <fstream>

/// What two instances' diaries and the trail tell of an order's transaction.
namespace nebis::torture {
namespace {

using proof::Fault;
using proof::Micros;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr Micros milli = 1'000;

class TransactionsTest : public testing::Test {
protected:
    TransactionsTest() {
        history_.key = "o-1";
        history_.atomic = true;
    }
    void enter(int instance, Micros when, const std::string& what) {
        std::ofstream(diaries_[static_cast<std::size_t>(instance)], std::ios::app)
            << began_monotonic_ + when * milli << ' ' << what << '\n';
    }
    /// A row as it is written then.
    void write(Micros when, RecordStatus status, std::uint64_t version) {
        const StoreMillis at = began_ / milli + when;
        proof::RowState now{status, version, "owner of " + std::to_string(version), at + 1'000, at + 60'000, {}};
        auto before = history_.rows.empty() ? std::nullopt : history_.rows.back().after;
        history_.rows.push_back({at, std::move(before), std::move(now)});
    }
    const proof::KeyHistory& testified() {
        transactions_.read();
        transactions_.testify(history_);
        return history_;
    }
    /// Two clocks are read one after the other.
    auto during(Micros from, Micros until, int instance) const {
        const auto near = [&](Micros when) {
            return testing::AllOf(testing::Ge(began_ + when * milli - 20 * milli),
                                  testing::Le(began_ + when * milli + 20 * milli));
        };
        return testing::AllOf(testing::Field(&Fault::from, near(from)), testing::Field(&Fault::until, near(until)),
                              testing::Field(&Fault::instance, instance));
    }

    const Micros began_ = now_micros() / milli * milli;
    const Micros began_monotonic_ =
        std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now().time_since_epoch())
            .count();
    shop::TemporaryFolder folder_{"nebis-diaries"};
    const std::vector<std::string> diaries_ = {folder_ / "0", folder_ / "1"};
    Transactions transactions_{diaries_};
    proof::KeyHistory history_;
};

TEST_F(TransactionsTest, a_line_that_a_kill_cut_short_is_ignored) {
    enter(0, 100, "holds 7 ||createOrder|o-1.secret");
    std::ofstream(diaries_[0], std::ios::app) << "\t3135 ho\t";
    enter(0, 900, "born");
    write(90, RecordStatus::processing, 7);
    EXPECT_THAT(testified().locked, ElementsAre(during(100, 900, 0)));
}

TEST_F(TransactionsTest, a_record_is_locked_until_its_transaction_is_over) {
    enter(0, 0, "born");
    enter(0, 100, "holds 7 ||createOrder|o-1.secret");
    enter(0, 150, "holds 7 ||createOrder|o-2.secret");
    enter(0, 900, "over 7 ||createOrder|o-1.secret");
    write(90, RecordStatus::processing, 7);
    write(800, RecordStatus::success, 7);
    EXPECT_THAT(testified().locked, ElementsAre(during(100, 900, 0)));
    EXPECT_THAT(history_.ended_unheard, IsEmpty());
}

TEST_F(TransactionsTest, or_until_its_instance_has_died) {
    enter(1, 100, "holds 7 ||createOrder|o-1.secret");
    enter(0, 200, "born");
    enter(1, 500, "born");
    EXPECT_THAT(testified().locked, ElementsAre(during(100, 500, 1)));
}

TEST_F(TransactionsTest, or_until_another_writes_it_and_then_its_instance_has_not_heard) {
    enter(0, 100, "holds 7 ||createOrder|o-1.secret");
    enter(0, 900, "over 7 ||createOrder|o-1.secret");
    write(400, RecordStatus::success, 8);
    EXPECT_THAT(testified().locked, ElementsAre(during(100, 400, 0)));
    EXPECT_THAT(history_.ended_unheard, ElementsAre(during(400, 900, 0)));
}

TEST_F(TransactionsTest, a_claim_of_its_own_outlives_the_transaction) {
    enter(0, 100, "holds 7 ||createOrder|o-1.secret");
    enter(0, 900, "over 7 ||createOrder|o-1.secret");
    write(90, RecordStatus::processing, 7);
    write(400, RecordStatus::unknown, 7);
    EXPECT_THAT(testified().locked, ElementsAre(during(100, 400, 0)));
    EXPECT_THAT(history_.ended_unheard, IsEmpty());
}

/// The judge needs it: an instance that was cut off thinks that it is at work, and the order is placed.
TEST_F(TransactionsTest, only_who_has_not_heard_may_still_say_in_progress) {
    write(400, RecordStatus::success, 8);
    history_.effects = {{"~1~", 8, began_ + 390 * milli}};
    const auto call = [&](int instance, Micros sent, proof::Said said) {
        history_.calls.push_back({.logical = "~1~",
                                  .instance = instance,
                                  .sent = began_ + sent * milli,
                                  .answered = began_ + (sent + 20) * milli,
                                  .said = said,
                                  .answer = {}});
    };
    call(1, 390, proof::Said::success);
    call(0, 600, proof::Said::in_progress);
    const auto breaks_6 = testing::ElementsAre(testing::Field(&proof::Violation::invariant, 6));
    const proof::Circumstances run{.faults = {}, .at_rest = true, .has_trail = true};
    EXPECT_THAT(check(testified(), run), breaks_6);
    enter(0, 100, "holds 7 ||createOrder|o-1.secret");
    enter(0, 900, "over 7 ||createOrder|o-1.secret");
    EXPECT_THAT(check(testified(), run), IsEmpty());
    call(0, 950, proof::Said::in_progress);
    EXPECT_THAT(check(history_, run), breaks_6) << "it has heard";
}

}  // namespace
}  // namespace nebis::torture
