// SPDX-License-Identifier: Apache-2.0
#include "nebis/testing.hpp"
#include "unit/runtime/logged_engine.hpp"

#include <set>

namespace nebis::testkit {
namespace {

class ProviderKeys : public LoggedEngine {
protected:
    enum class End : std::uint8_t { pays, loses_reply, has_no_effect };

    struct Asked : OutcomeResolver {
        Resolution resolve(const Record& record, Deadline) override {
            key = record.provider_key;
            return {answer, {}};
        }
        std::string key;
        Resolution::Kind answer = Resolution::Kind::dont_know;
    };

    void start(Policy policy, const std::string& settings = {}, bool on_sqlite = false) {
        memory::Options options;
        options.clock = clock_;
        records_ = on_sqlite ? store_ : memory::store(options);
        engine_ = engine_with(settings, std::make_shared<fakes::FaultyStore>(records_, faults_));
        policy.operation = "pay";
        policy.retention = std::chrono::hours(24);
        pay_ = engine_->operation(policy).value();
    }
    static Request payment(const std::string& card = "4242") {
        return {.content_type = "application/json", .body = R"({"order":"A-1","card":")" + card + R"("})"};
    }
    /// Returns the key that the attempt has sent, or nothing if it did not run.
    std::string attempt(End end, const Request& request = payment()) const {
        std::string key;
        engine_->run(*pay_, request, Handler([&](const Request&, Execution& execution) {
            key = execution.provider_key();
            if (end == End::loses_reply) throw OutcomeUnknown("no reply");
            if (end == End::has_no_effect) throw NotExecuted("declined");
            return Response{200, {}, "paid"};
        }));
        return key;
    }
    void outlast_retention() const { clock_.advance(std::chrono::hours(25)); }

    const KeyRule by_order_ = "#request.order";
    fakes::VirtualClock clock_;
    std::shared_ptr<Store> records_;
    std::shared_ptr<fakes::FaultPlan> faults_ = std::make_shared<fakes::FaultPlan>();
    std::shared_ptr<Asked> resolver_ = std::make_shared<Asked>();
    std::optional<Engine> engine_;
    std::optional<Operation> pay_;
};

TEST_F(ProviderKeys, a_named_key_keeps_it_after_the_retention_and_in_every_release) {
    start({.key = by_order_});
    const std::string first = attempt(End::pays);
    EXPECT_EQ(first, "671674efb5a9d4a9c76d4bf405d2dfea");
    outlast_retention();
    EXPECT_EQ(attempt(End::pays), first);
    outlast_retention();
    EXPECT_EQ(engine_->clean_now().value(), 1U);
    EXPECT_EQ(attempt(End::pays), first);

    Request of_another_caller = payment();
    of_another_caller.principal = "bob";
    EXPECT_THAT(attempt(End::pays, of_another_caller), testing::AllOf(testing::SizeIs(32), testing::Ne(first)));
}

TEST_F(ProviderKeys, the_same_content_gets_a_new_one_after_the_retention) {
    start({.key = all_parameters(), .on_unknown = OnUnknown::retry});
    const std::string first = attempt(End::loses_reply);
    EXPECT_EQ(attempt(End::pays), first);
    outlast_retention();
    EXPECT_THAT(attempt(End::pays), testing::AllOf(testing::SizeIs(32), testing::Ne(first)));
}

TEST_F(ProviderKeys, a_failure_without_an_effect_renews_it_and_a_take_over_keeps_it) {
    for (const KeyRule& rule : {by_order_, KeyRule(all_parameters())}) {
        start({.key = rule, .on_unknown = OnUnknown::retry}, "store-request: true");
        const std::set<std::string> keys{attempt(End::has_no_effect), attempt(End::has_no_effect)};
        const std::string sent = attempt(End::loses_reply);
        EXPECT_THAT(keys, testing::AllOf(testing::SizeIs(2), testing::Not(testing::Contains(sent))));
        EXPECT_EQ(attempt(End::loses_reply), sent);
        EXPECT_EQ(attempt(End::pays), sent);
        EXPECT_EQ(engine_->inspect(*pay_, payment()).value().value().request_body, payment().body);
    }
}

TEST_F(ProviderKeys, a_failed_repeat_does_not_renew_the_key_of_an_unknown_attempt) {
    start({.key = by_order_, .on_unknown = OnUnknown::retry});
    const std::string sent = attempt(End::loses_reply);
    EXPECT_EQ(attempt(End::has_no_effect), sent);
    EXPECT_EQ(status_in(*engine_, *pay_, payment()), RecordStatus::unknown);
    EXPECT_EQ(attempt(End::pays, payment("5555")), "");
    EXPECT_EQ(attempt(End::pays), sent);
}

TEST_F(ProviderKeys, the_take_over_of_an_expired_lease_keeps_it) {
    Policy policy{.operation = "pay", .key = all_parameters(), .on_unknown = OnUnknown::retry};
    start(policy, "lock-expire-millis: 4000, budget-millis: 2000");
    for (const auto call : {fakes::StoreCall::finish, fakes::StoreCall::renew})
        faults_->add({.call = call, .for_ever = true});
    const std::string sent = attempt(End::pays);
    clock_.advance(std::chrono::hours(1));

    const Engine cut_off = *engine_;
    engine_ = engine_with("lock-expire-millis: 2000", records_);  // a new instance waits for one lease
    pay_ = engine_->operation(policy).value();
    ASSERT_EQ(status_in(*engine_, *pay_, payment()), RecordStatus::processing);
    std::string repeated;
    EXPECT_TRUE(test::eventually([&] { return !(repeated = attempt(End::pays)).empty(); }));
    EXPECT_EQ(repeated, sent);
    faults_->clear();
}

TEST_F(ProviderKeys, a_claim_whose_reply_is_lost_has_the_key_of_its_record) {
    start({.key = by_order_, .on_unknown = OnUnknown::retry}, "lock-expire-millis: 60000, budget-millis: 20000", true);
    const std::string declined = attempt(End::has_no_effect);
    faults_->add({fakes::StoreCall::begin, fakes::StoreFault::Kind::lose_reply});
    const std::string sent = attempt(End::loses_reply);
    EXPECT_NE(sent, declined);
    for (const std::uint64_t nth : {1, 2}) {
        faults_->add({fakes::StoreCall::begin, fakes::StoreFault::Kind::lose_reply, nth});
        EXPECT_EQ(attempt(End::loses_reply), sent);
    }
    EXPECT_EQ(attempt(End::pays), sent);
}

TEST_F(ProviderKeys, a_resolver_gets_the_key_that_was_sent_and_did_not_happen_renews_it) {
    for (const KeyRule& rule : {by_order_, KeyRule(all_parameters())}) {
        start({.key = rule, .on_unknown = OnUnknown::ask, .outcome_resolver = resolver_});
        resolver_->answer = Resolution::Kind::did_not_happen;
        std::set<std::string> keys;
        for (std::string sent = attempt(End::loses_reply); keys.insert(sent).second && keys.size() < 3;) {
            const std::string next = attempt(End::loses_reply);
            EXPECT_EQ(resolver_->key, sent);
            sent = next;
        }
        EXPECT_EQ(keys.size(), 3U);
    }
}

TEST_F(ProviderKeys, a_corrected_request_has_its_own) {
    start({.key = by_order_, .on_unknown = OnUnknown::ask, .outcome_resolver = resolver_});
    const std::string declined = attempt(End::has_no_effect);
    const std::string sent = attempt(End::loses_reply, payment("5555"));
    EXPECT_THAT(sent, testing::AllOf(testing::SizeIs(32), testing::Ne(declined)));
    EXPECT_EQ(attempt(End::pays, payment("5555")), "");
    EXPECT_EQ(resolver_->key, sent);
}

TEST_F(ProviderKeys, after_the_retention_of_an_unknown_record_only_a_named_key_keeps_it) {
    for (const bool is_named : {true, false}) {
        start({.key = is_named ? by_order_ : KeyRule(all_parameters())}, "unknown-retention-hours: 1");
        const std::string sent = attempt(End::loses_reply);
        EXPECT_EQ(attempt(End::pays), "");
        clock_.advance(std::chrono::hours(26));
        const std::string later = attempt(End::pays);
        EXPECT_EQ(later.size(), 32U);
        EXPECT_EQ(later == sent, is_named);
    }
}

TEST_F(ProviderKeys, without_enforcement_the_provider_drops_no_repeat) {
    for (const char* settings : {"enforcement: observe", "enforcement: off"}) {
        start({.key = by_order_}, settings);
        const std::string first = attempt(End::pays);
        EXPECT_THAT(attempt(End::pays), testing::AllOf(testing::SizeIs(32), testing::Ne(first)));
    }
}

TEST_F(ProviderKeys, an_atomic_handler_keeps_a_named_key_and_has_none_for_its_content) {
    const Engine engine = engine_with();
    std::set<std::string> keys;
    const Handler rolls_back = in_transaction([&](const Request&, Execution& execution) -> Response {
        keys.insert(execution.provider_key());
        throw std::runtime_error("the bank did not reply");
    });
    for (const Claim claim : {Claim::before, Claim::inside}) {
        const std::string name = claim == Claim::before ? "before" : "inside";
        const auto named = engine.operation({.operation = name, .key = by_order_, .claim = claim}, rolls_back).value();
        keys.clear();
        for (int i = 0; i < 2; ++i) EXPECT_TRUE(engine.run(named, payment(), rolls_back).handler_ran);
        EXPECT_EQ(keys.size(), 1U);
    }
    const auto content = engine.operation({.operation = "content", .key = all_parameters()}, rolls_back).value();
    const Answer refused = engine.run(content, payment(), rolls_back);
    EXPECT_THAT([&] { std::rethrow_exception(refused.failure); },
                testing::ThrowsMessage<IdempotentException>(testing::HasSubstr("call the provider in a step")));
}

}  // namespace
}  // namespace nebis::testkit
