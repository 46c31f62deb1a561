// SPDX-License-Identifier: Apache-2.0
#include "unit/runtime/faulty_store.hpp"
#include "unit/runtime/support.hpp"

#include <future>
#include <latch>
#include <thread>

/// Duplicates within one process share one look at the record.
namespace nebis::testkit {
namespace {

/// A store whose answer to the next begin that finds somebody at work takes its time.
class SlowToSay final : public Store {
public:
    std::string_view name() const noexcept override { return inner_->name(); }
    StoreTraits traits() const noexcept override { return inner_->traits(); }
    Result<void> verify(Deadline deadline) override { return inner_->verify(deadline); }
    Result<void> create_schema(Deadline deadline) override { return inner_->create_schema(deadline); }
    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override {
        auto session = inner_->open(deadline);
        if (!session) return session;
        return std::unique_ptr<StoreSession>(std::make_unique<Session>(std::move(*session), *this));
    }

    std::latch has_looked{1}, may_say{1};

private:
    class Session final : public StoreSession {
    public:
        Session(std::unique_ptr<StoreSession> inner, SlowToSay& store) : inner_(std::move(inner)), store_(store) {}
        void begin(std::span<const BeginRequest> in, std::span<Result<BeginOutcome>> out, Deadline deadline) override {
            inner_->begin(in, out, deadline);
            if (out[0]->kind != BeginOutcome::Kind::in_progress || store_.said_.exchange(true)) return;
            store_.has_looked.count_down();
            store_.may_say.wait();
        }
        void finish(std::span<const FinishRequest> in, std::span<Result<FinishOutcome>> out,
                    Deadline deadline) override {
            inner_->finish(in, out, deadline);
        }
        void renew(std::span<const RenewRequest> in, std::span<Result<RenewOutcome>> out, Deadline deadline) override {
            inner_->renew(in, out, deadline);
        }
        void find(std::span<const FindRequest> in, std::span<Result<FindOutcome>> out, Deadline deadline) override {
            inner_->find(in, out, deadline);
        }
        Result<std::vector<Record>> recover(const RecoverRequest& request, Deadline deadline) override {
            return inner_->recover(request, deadline);
        }
        Result<std::size_t> clean(const CleanRequest& request, Deadline deadline) override {
            return inner_->clean(request, deadline);
        }
        Result<bool> purge(std::string_view trace_id, std::uint64_t version, Deadline deadline) override {
            return inner_->purge(trace_id, version, deadline);
        }
        Result<StoreMillis> now(Deadline deadline) override { return inner_->now(deadline); }
        Result<std::string> key_rule(std::string_view operation, std::string_view digest, bool accept,
                                     Deadline deadline) override {
            return inner_->key_rule(operation, digest, accept, deadline);
        }

    private:
        std::unique_ptr<StoreSession> inner_;
        SlowToSay& store_;
    };

    const std::shared_ptr<Store> inner_ = memory::store();
    std::atomic<bool> said_{false};
};

TEST(LateJoiner, who_comes_after_the_answer_is_never_told_that_somebody_is_at_work) {
    const auto store = std::make_shared<SlowToSay>();
    const Engine here = engine_on(store, "nebis: {idempotent: {budget-millis: 8000}}", {}, false);
    const Engine there = engine_on(store, {}, {}, false);
    const Operation pay_here = here.operation(policy_of("pay")).value(),
                    pay_there = there.operation(policy_of("pay")).value();
    const Counting counting;

    Holding first(there, pay_there, request_with("k"));
    auto early =
        std::async(std::launch::async, [&] { return here.run(pay_here, request_with("k"), counting.handler()); });
    store->has_looked.wait();
    first.finish();
    ASSERT_EQ(first.answer.outcome, Outcome::fresh) << "somebody has the answer now";

    const auto told = std::make_shared<std::promise<Answer>>();
    auto late = told->get_future();
    here.run_async(pay_here, request_with("k"), counting.handler(), inline_executor(),
                   [told](Answer answer) { told->set_value(std::move(answer)); });
    EXPECT_EQ(late.wait_for(std::chrono::milliseconds(50)), std::future_status::timeout) << "it joins the early one";
    store->may_say.count_down();
    EXPECT_EQ(early.get().outcome, Outcome::in_progress) << "so it was when it asked";
    ASSERT_EQ(late.wait_for(std::chrono::seconds(10)), std::future_status::ready) << "its leader has forgotten it";
    const Answer answer = late.get();
    EXPECT_EQ(answer.outcome, Outcome::replayed);
    EXPECT_EQ(answer.response.body, "held");
    EXPECT_EQ(counting.count(), 0);
}

// Another instance may have read the end already, and told it.
TEST(LateJoiner, who_comes_while_the_end_is_being_written_asks_the_store) {
    const auto store = std::make_shared<FaultyStore>(memory::store(), 2);
    const Engine engine = engine_on(store, {}, {}, false);
    const Operation pay = engine.operation(policy_of("pay")).value();
    const Counting counting;
    store->next("finish", Fault::hang);

    const auto ask = [&] { return engine.run(pay, request_with("k"), counting.handler()); };
    auto first = std::async(std::launch::async, ask);
    ASSERT_TRUE(store->wait_hanging(1));
    const int asked = store->calls("begin");
    EXPECT_EQ(ask().outcome, Outcome::in_progress);
    EXPECT_EQ(store->calls("begin"), asked + 1);
    store->release();
    EXPECT_EQ(first.get().outcome, Outcome::fresh);
    EXPECT_EQ(ask().outcome, Outcome::replayed);
    EXPECT_EQ(counting.count(), 1);
}

TEST(LateJoiner, I12_with_another_payload_is_a_mismatch_at_once_and_shares_no_answer) {
    const Engine engine = engine_on(memory::store(), {}, {}, false);
    Policy policy = policy_of("pay");
    policy.on_duplicate = OnDuplicate::wait;
    policy.wait = std::chrono::milliseconds(60'000);
    const Operation pay = engine.operation(policy).value();
    const Counting counting;
    Holding first(engine, pay, request_with("k"));
    auto other = std::async(std::launch::async, [&] {
        return engine.run(pay, request_with("k", R"({"amount":"2"})"), counting.handler());
    });
    const bool at_once = other.wait_for(std::chrono::seconds(10)) == std::future_status::ready;
    first.finish();
    EXPECT_TRUE(at_once);
    EXPECT_EQ(other.get().outcome, Outcome::mismatch);
    EXPECT_EQ(first.answer.response.body, "held");
    EXPECT_EQ(counting.count(), 0);
}

// Its handler goes on, but others may have taken its key over: the store knows, this process doesn't.
TEST(LateJoiner, who_meets_an_attempt_without_a_lease_asks_the_store) {
    const auto records = memory::store();
    const auto deaf = std::make_shared<FaultyStore>(records, 2);
    deaf->script([](const std::string& called) { return called == "renew" ? Fault::refuse : Fault::none; });
    const std::string settings = "nebis: {idempotent: {lock-expire-millis: 300, budget-millis: 200}}";
    const Engine here = engine_on(deaf, settings, {}, false), there = engine_on(records, settings, {}, false);
    Policy policy = policy_of("pay");
    policy.on_unknown = OnUnknown::retry;
    const Operation pay_here = here.operation(policy).value(), pay_there = there.operation(policy).value();
    const Counting counting;

    Holding stuck(here, pay_here, request_with("k"));
    EXPECT_EQ(here.run(pay_here, request_with("k"), counting.handler()).outcome, Outcome::in_progress);
    Answer taken_over;
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    do taken_over = there.run(pay_there, request_with("k"), counting.handler());
    while (taken_over.outcome != Outcome::fresh && std::chrono::steady_clock::now() < until);
    ASSERT_EQ(taken_over.outcome, Outcome::fresh);

    const Answer answer = here.run(pay_here, request_with("k"), counting.handler());
    EXPECT_EQ(answer.outcome, Outcome::replayed);
    EXPECT_EQ(answer.response.body, "run 1");
    stuck.finish();
    EXPECT_EQ(stuck.answer.outcome, Outcome::fenced_off);
}

}  // namespace
}  // namespace nebis::testkit
