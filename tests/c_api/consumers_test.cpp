// SPDX-License-Identifier: Apache-2.0
// The decisions for a program's own message consumer. The Spring starter's tests run them on real brokers.
#include "program.hpp"

namespace nebis::test::c {
namespace {

class CApiConsumer : public testing::Test {
protected:
    using Delivery = std::unique_ptr<nebis_delivery, void (*)(nebis_delivery*)>;

    void open(std::uint64_t flags, std::vector<const char*> settings = {}) {
        operation_ = program_.add(std::move(settings));
        must(nebis_register_consumer(operation_, NEBIS_RABBITMQ, "points", "points.dead-letter", flags, &consumer_));
        message_.size = sizeof message_;
        message_.broker = NEBIS_RABBITMQ;
    }

    Delivery deliver(std::string_view key, nebis_certainty ending = NEBIS_DONE) {
        nebis_request request = request_for(key);
        request.message = &message_;
        nebis_delivery* admitted = nullptr;
        must(nebis_admit(consumer_, &request, &admitted));
        Delivery delivery(admitted, nebis_free_delivery);
        if (action_of(delivery) != NEBIS_RUN) return delivery;
        const Call call = begin(operation_, request);
        if (runs(call)) {
            ++runs_;
            finish(call, result("", ending));
            must(nebis_report(admitted, ending == NEBIS_DONE ? NEBIS_HANDLED : NEBIS_HANDLER_FAILED, {}, {}));
        } else {
            const nebis_bytes problem = answer(call).problem;
            must(nebis_report(admitted, problem.size == 0 ? NEBIS_HANDLED_BEFORE : NEBIS_NOT_HANDLED, problem, {}));
        }
        return delivery;
    }

    static nebis_action action_of(const Delivery& delivery) { return nebis_get_decision(delivery.get())->action; }
    static std::string reason_of(const Delivery& delivery) {
        return action_of(delivery) == NEBIS_PARK ? text(nebis_get_decision(delivery.get())->headers->value) : "";
    }

    Program program_{"brokers: {rabbitmq: {retry: {max-attempts: 3, min-delay-millis: 600000}}}"};
    nebis_operation* operation_ = nullptr;
    nebis_consumer* consumer_ = nullptr;
    nebis_message message_{};
    int runs_ = 0;
};

TEST_F(CApiConsumer, a_message_that_fails_while_others_succeed_is_poison) {
    open(NEBIS_PAUSE_ON_OUTAGE);
    for (const char* other : {"a", "b"}) {
        EXPECT_EQ(action_of(deliver("bad", NEBIS_NOT_EXECUTED)), NEBIS_REQUEUE);
        EXPECT_EQ(action_of(deliver(other)), NEBIS_ACKNOWLEDGE);
    }
    EXPECT_EQ(reason_of(deliver("bad", NEBIS_NOT_EXECUTED)), "poison");
}

TEST_F(CApiConsumer, own_retries_of_one_message_start_no_pause) {
    open(NEBIS_PAUSE_ON_OUTAGE | NEBIS_OWN_ERROR_HANDLING);
    for (const char* key : {"a", "a", "a", "a", "b"})
        EXPECT_EQ(action_of(deliver(key, NEBIS_NOT_EXECUTED)), NEBIS_PASS_ON);
    EXPECT_EQ(action_of(deliver("c", NEBIS_NOT_EXECUTED)), NEBIS_RETRY);
}

TEST_F(CApiConsumer, an_outage_makes_only_three_messages_unknown) {
    open(NEBIS_PAUSE_ON_OUTAGE | NEBIS_PARK_UNKNOWN);
    for (const char* key : {"a", "b", "c"}) EXPECT_EQ(reason_of(deliver(key, NEBIS_UNKNOWN)), "outcome-unknown");
    EXPECT_EQ(action_of(deliver("d", NEBIS_UNKNOWN)), NEBIS_RETRY);
    EXPECT_EQ(runs_, 3);
}

TEST_F(CApiConsumer, nothing_runs_near_the_delivery_limit) {
    open(0);
    deliver("done");
    message_.flags = NEBIS_NEAR_DELIVERY_LIMIT;
    EXPECT_EQ(action_of(deliver("done")), NEBIS_ACKNOWLEDGE);
    EXPECT_EQ(reason_of(deliver("new")), "delivery-limit");
    EXPECT_EQ(runs_, 1);
}

TEST_F(CApiConsumer, a_copy_whose_record_is_gone_does_not_run) {
    open(NEBIS_PARK_UNKNOWN);
    const Delivery parked = deliver("a", NEBIS_UNKNOWN);
    message_.headers = nebis_get_decision(parked.get())->headers;
    message_.header_count = nebis_get_decision(parked.get())->header_count;
    EXPECT_EQ(reason_of(deliver("without a record")), "expired");
}

TEST_F(CApiConsumer, equal_content_without_an_id_is_parked_also_if_it_is_redelivered) {
    open(NEBIS_OWN_ERROR_HANDLING);
    message_.flags = NEBIS_ID_IS_KEY;
    EXPECT_EQ(action_of(deliver("a")), NEBIS_ACKNOWLEDGE);
    EXPECT_EQ(reason_of(deliver("a")), "maybe-duplicate");
    message_.flags = NEBIS_ID_IS_KEY | NEBIS_REDELIVERED;
    const Delivery parked = deliver("a");
    ASSERT_EQ(reason_of(parked), "maybe-duplicate");
    message_.headers = nebis_get_decision(parked.get())->headers;
    message_.header_count = nebis_get_decision(parked.get())->header_count;
    EXPECT_EQ(reason_of(deliver("without a record")), "expired");
    EXPECT_EQ(runs_, 1);
}

TEST_F(CApiConsumer, misuse_is_refused_and_a_delivery_outlives_its_engine) {
    open(0);
    nebis_dead_letters functions{sizeof functions, nullptr, [](void*) { return 1; },
                                 [](void*, nebis_review*) { return 1; }, nullptr};
    EXPECT_EQ(nebis_start_consumer(consumer_, &functions), NEBIS_MISUSE);
    functions.resend = [](void*) {};
    must(nebis_start_consumer(consumer_, &functions));
    EXPECT_EQ(nebis_start_consumer(consumer_, &functions), NEBIS_MISUSE);
    const Delivery done = deliver("a");
    EXPECT_EQ(nebis_report(done.get(), NEBIS_HANDLED, {}, {}), NEBIS_MISUSE);
    EXPECT_EQ(nebis_confirm_parked(done.get()), NEBIS_MISUSE);
    message_.size = 0;
    EXPECT_THAT(error_of([&] { deliver("b"); }), testing::HasSubstr("set request.message.size"));
    program_.close();
    EXPECT_EQ(action_of(done), NEBIS_ACKNOWLEDGE);
}

}  // namespace
}  // namespace nebis::test::c
