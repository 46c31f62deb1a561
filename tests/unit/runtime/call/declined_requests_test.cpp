// SPDX-License-Identifier: Apache-2.0
// Whether another card may take the key of an order whose step was refused.
#include "nebis/admin.hpp"
#include "telemetry/log.hpp"
#include "unit/runtime/call/checkout_fixture.hpp"

namespace nebis::testkit {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class DeclinedRequests : public CheckoutFixture {
protected:
    DeclinedRequests() {
        policy_.key = "#body.order";
        store_ = memory::store({.clock = clock_});
        more_steps_ = {{.operation = "release", .undoes = {"reserve"}}};
        deploy();
        use_card("1");
    }

    void use_card(const std::string& card) { request_.body = R"({"order": 7, "card": ")" + card + "\"}"; }
};

TEST_F(DeclinedRequests, another_card_takes_the_key_with_a_new_key_for_the_provider) {
    fail_once<Rejected>("bankA");
    ASSERT_EQ(run(line({"price", "bankA"})), "refused");
    const Answer repeat = engine_.run(checkout_, request_, handler_of(line({"bankA"})));
    EXPECT_TRUE(repeat.rejected);
    EXPECT_THAT(repeat.response.headers, IsEmpty());

    use_card("2");
    EXPECT_EQ(run(line({"price", "bankA"})), "done");
    EXPECT_NE(keys_.at(1), keys_.at(3));
    for (const char* card : {"1", "3"}) {
        use_card(card);
        EXPECT_EQ(run(line({"price", "bankA"})), "mismatch");
    }
    EXPECT_THAT(effects_, ElementsAre("price", "price", "bankA"));
}

TEST_F(DeclinedRequests, an_effect_keeps_the_key_even_if_it_was_undone) {
    fail_once<Rejected>("bankA");
    const Program program = [this](const Execution& request) {
        call("reserve", request);
        try {
            return call("bankA", request);
        } catch (const Rejected&) {
            call("release", request);
            throw;
        }
    };
    ASSERT_EQ(run(program), "refused");
    use_card("2");
    EXPECT_EQ(run(program), "mismatch");
}

TEST_F(DeclinedRequests, a_success_keeps_the_key) {
    fail_once<Rejected>("bankA");
    ASSERT_EQ(run([this](const Execution& request) { return succeeds("bankA", request) ? "paid" : "by invoice"; }),
              "by invoice");
    use_card("2");
    EXPECT_EQ(run(line({"bankA"})), "mismatch");
}

TEST_F(DeclinedRequests, a_key_from_the_client_stays_taken) {
    policy_ = policy_of("checkout");
    policy_.corrected_requests = CorrectedRequests::allow;
    store_ = memory::store({.clock = clock_});
    deploy();
    fail_once<Rejected>("bankA");
    ASSERT_EQ(run(line({"bankA"})), "refused");
    use_card("2");
    EXPECT_EQ(run(line({"bankA"})), "mismatch");
}

TEST_F(DeclinedRequests, a_refusal_by_an_operator_keeps_the_key) {
    fail_once<OutcomeUnknown>("bankA");
    ASSERT_EQ(run(line({"bankA"})), "outcome-unknown");
    const Admin admin(engine_);
    const RecordView step = admin.show(telemetry::key_hash(trace_ids_.at("bankA"))).value();
    admin
        .settle({.record_id = step.id, .seen_version = step.record.version, .reason = "fraud"},
                {Resolution::Kind::refused, {402, {}, "blocked"}})
        .value();
    ASSERT_EQ(run(line({"bankA"})), "refused");
    use_card("2");
    EXPECT_EQ(run(line({"bankA"})), "mismatch");
}

TEST_F(DeclinedRequests, an_operator_who_refuses_the_request_leaves_its_effects_listed) {
    fail_once<OutcomeUnknown>("bankA");
    ASSERT_EQ(run(line({"reserve", "bankA"})), "outcome-unknown");
    const Admin admin(engine_);
    const RecordView request = admin.list({.unfinished = true}).value().records.at(0);
    admin
        .settle({.record_id = request.id, .seen_version = request.record.version, .reason = "fraud"},
                {Resolution::Kind::refused, {402, {}, "blocked"}})
        .value();
    EXPECT_EQ(admin.list({.standing = true}).value().records.at(0).standing->count, 2U);
}

}  // namespace
}  // namespace nebis::testkit
