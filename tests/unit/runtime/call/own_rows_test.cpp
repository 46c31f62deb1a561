// SPDX-License-Identifier: Apache-2.0
#include "nebis/admin.hpp"
#include "unit/runtime/logged_engine.hpp"

namespace nebis::testkit {
namespace {

/// An `atomic` handler has paid, lost the reply, and rolled back.
class OwnRows : public LoggedEngine {
protected:
    struct Ledger : OutcomeResolver {
        Resolution resolve(const Record&, Deadline) override { return {Resolution::Kind::happened, paid, has_rows}; }
        const Response paid{200, {}, "paid"};
        std::atomic<bool> has_rows{false};
    };

    void lose_reply(OnUnknown on_unknown) {
        engine_ = engine_with();
        Policy policy = policy_of("book");
        policy.on_unknown = on_unknown;
        if (on_unknown == OnUnknown::ask) policy.outcome_resolver = ledger_;
        handler_ = in_transaction([](const Request&, Execution&) -> Response { throw OutcomeUnknown("no reply"); });
        book_ = engine_->operation(policy, *handler_).value();
        ASSERT_TRUE(retry().handler_ran);
    }
    Answer retry() const { return engine_->run(*book_, request_with("k"), *handler_); }

    std::shared_ptr<Ledger> ledger_ = std::make_shared<Ledger>();
    std::optional<Engine> engine_;
    std::optional<Operation> book_;
    std::optional<Handler> handler_;
};

TEST_F(OwnRows, a_success_by_hand_needs_the_word_that_they_are_repaired) {
    lose_reply(OnUnknown::hold);
    Resolution paid{Resolution::Kind::happened, ledger_->paid};
    EXPECT_EQ(engine_->settle(*book_, request_with("k"), paid, "seen").error().code(), "rows-missing");
    EXPECT_EQ(retry().outcome, Outcome::outcome_unknown);
    paid.rows_repaired = true;
    EXPECT_TRUE(engine_->settle(*book_, request_with("k"), paid, "seen").value());
    EXPECT_EQ(retry().response.body, "paid");
}

TEST_F(OwnRows, a_resolver_that_a_retry_asks_must_confirm_them) {
    lose_reply(OnUnknown::ask);
    EXPECT_EQ(retry().outcome, Outcome::outcome_unknown);
    EXPECT_THAT(line_with("the resolver has found the effect"), testing::HasSubstr("success without its rows"));
    EXPECT_TRUE(Admin(*engine_).list({.unsettled = true}).value().records.at(0).rows_missing);
}

TEST_F(OwnRows, a_resolver_that_confirms_them_settles_the_record) {
    ledger_->has_rows = true;
    lose_reply(OnUnknown::ask);
    EXPECT_EQ(retry().response.body, "paid");
}

}  // namespace
}  // namespace nebis::testkit
