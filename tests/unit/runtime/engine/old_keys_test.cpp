// SPDX-License-Identifier: Apache-2.0
// When requests read the keys of earlier releases, and when that ends.
#include "identify/request_forms.hpp"
#include "identify/senders/sender.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/reporting/operation_note.hpp"
#include "unit/runtime/support.hpp"

#include <gtest/gtest.h>

namespace nebis {
namespace {

using namespace testkit;
using namespace std::chrono_literals;

/// Engines on one store, whose clock the test can move.
class OldKeys : public ::testing::Test {
protected:
    struct Instance {
        Engine engine;
        Operation operation;

        bool uses_old_keys() const { return operation.state()->uses_old_keys(); }
    };

    Instance start(const std::string& settings = {}) const {
        const Engine engine = engine_on(
            store, "nebis: {idempotent: {local-cache-millis: 0, analysis: {interval-millis: 100}, " + settings + "}}");
        return {engine, engine.operation(policy).value()};
    }

    /// A call of a controller. Lower defaults made its key from the arguments alone.
    static Request arguments_of(int cart) {
        return {
            .content_type = "application/json", .body = "{\"cart\":" + std::to_string(cart) + "}", .arguments = true};
    }
    static Request as_received(int cart, bool are_of_program = false) {
        Request request = arguments_of(cart);
        request.forms = std::make_shared<identify::RequestForms>(
            identify::RequestForms{.received = Request{.method = "POST", .path = "/carts/" + std::to_string(cart)},
                                   .are_of_program = are_of_program});
        return request;
    }

    Answer run(const Instance& instance, const Request& request) const {
        return instance.engine.run(instance.operation, request, work.handler());
    }

    /// Leaves the store as an instance of an earlier release does that has run these requests.
    void run_earlier_release(const std::vector<Request>& requests, const Handler& handler) const {
        const Instance earlier = start();
        for (const Request& request : requests) earlier.engine.run(earlier.operation, request, handler);
        earlier.engine.core()->reporter().stop();
        announce_earlier_release(earlier);
    }
    void run_earlier_release(const std::vector<Request>& requests) const {
        run_earlier_release(requests, work.handler());
    }
    void announce_earlier_release(const Instance& through) const {
        const runtime::Core& core = *through.engine.core();
        const auto note = runtime::OperationNote::of(core.context()->settings, through.operation.state()->settings);
        ASSERT_TRUE(core.notes().put({note.write()}));
    }

    /// Returns after the instance has announced itself, and has looked for records under old keys.
    static void review(const Instance& instance) {
        instance.operation.state()->note_is_outdated = true;
        instance.engine.core()->reporter().tick();
        instance.engine.core()->reporter().tick();
    }
    /// The engine learns the store's time from a reply.
    void pass(std::chrono::milliseconds time, const Instance& instance) {
        *offset += time.count();
        instance.operation.state()->shards.first().store->clock().heard(now(), std::chrono::steady_clock::now(),
                                                                        std::chrono::steady_clock::now());
        review(instance);
    }

    std::size_t rows_for_new_request(const Instance& instance, bool are_of_program = false) {
        const auto rows = [&] {
            const auto list = [](AdminSession& session, Deadline until) { return session.list({.limit = 100}, until); };
            return instance.operation.state()->shards.first().admin->run(list).value().size();
        };
        const std::size_t before = rows();
        EXPECT_EQ(run(instance, as_received(++last_cart, are_of_program)).outcome, Outcome::fresh);
        return rows() - before;
    }

    std::shared_ptr<std::atomic<StoreMillis>> offset = std::make_shared<std::atomic<StoreMillis>>(0);
    std::function<StoreMillis()> now = [offset = offset] { return runtime::wall_clock() + *offset; };
    std::shared_ptr<Store> store = memory::store({.clock = now});
    Policy policy{.operation = "order", .retention = 24h};
    Counting work;
    int last_cart = 100;
};

TEST_F(OldKeys, a_new_operation_has_none_on_any_instance) {
    const Instance first = start(), second = start();
    EXPECT_FALSE(first.uses_old_keys());
    EXPECT_FALSE(second.uses_old_keys());
    review(first);
    review(second);
    EXPECT_FALSE(start().uses_old_keys());
}

TEST_F(OldKeys, are_read_whatever_check_previous_keys_says) {
    run_earlier_release({arguments_of(1)});
    const Instance instance = start("check-previous-keys: false");
    EXPECT_EQ(run(instance, as_received(1)).response.body, "run 1");
    EXPECT_EQ(rows_for_new_request(instance), 1U);
    EXPECT_EQ(work.count(), 2);
}

TEST_F(OldKeys, a_later_record_under_one_does_not_hide_the_own_record) {
    run_earlier_release({});
    const Instance instance = start();
    EXPECT_EQ(run(instance, as_received(1)).response.body, "run 1");
    instance.engine.run(instance.operation, arguments_of(1), throwing(NotExecuted("the bank is closed")));
    EXPECT_EQ(run(instance, as_received(1)).response.body, "run 1");
    EXPECT_EQ(work.count(), 1);
}

TEST_F(OldKeys, an_expired_record_under_one_is_absent) {
    run_earlier_release({arguments_of(1)});
    const Instance instance = start("key-rule-guard: false");
    pass(25h, instance);
    EXPECT_EQ(run(instance, as_received(1)).response.body, "run 2");
    EXPECT_EQ(run(instance, arguments_of(1)).response.body, "run 3");
    EXPECT_EQ(run(instance, as_received(1)).response.body, "run 2");
}

TEST_F(OldKeys, one_is_reserved_if_its_record_has_just_expired) {
    run_earlier_release({arguments_of(1)}, throwing(NotExecuted("the bank is closed")));
    const Instance instance = start("key-rule-guard: false");
    pass(24h + 1s, instance);
    EXPECT_EQ(run(instance, as_received(1)).outcome, Outcome::fresh);
    EXPECT_EQ(run(instance, arguments_of(1)).outcome, Outcome::unavailable) << "a retry that read the record in time";
    EXPECT_EQ(work.count(), 1);
}

TEST_F(OldKeys, a_reservation_of_another_instance_is_skipped) {
    run_earlier_release({});
    const Instance instance = start();
    instance.engine.run(instance.operation, as_received(1, true), throwing(NotExecuted("the bank is closed")));
    EXPECT_EQ(run(instance, as_received(1)).response.body, "run 1");
    EXPECT_EQ(run(instance, as_received(1, true)).response.body, "run 1");
    EXPECT_EQ(work.count(), 1);
}

TEST_F(OldKeys, end_when_the_records_from_before_have_expired) {
    run_earlier_release({arguments_of(1)});
    const Instance first = start();
    review(first);
    const Instance second = start();
    EXPECT_TRUE(first.uses_old_keys());
    pass(23h, first);
    EXPECT_TRUE(first.uses_old_keys());
    pass(5h, first);
    EXPECT_FALSE(first.uses_old_keys());
    review(second);
    review(first);
    EXPECT_FALSE(second.uses_old_keys());
    EXPECT_FALSE(first.uses_old_keys());
    EXPECT_FALSE(start().uses_old_keys());
}

TEST_F(OldKeys, go_on_while_an_idle_earlier_release_is_running) {
    run_earlier_release({});
    const Instance instance = start();
    for (int hour = 0; hour < 6; ++hour) {
        review(instance);
        announce_earlier_release(instance);
        pass(1h, instance);
        EXPECT_TRUE(instance.uses_old_keys()) << hour;
    }
    pass(4h, instance);
    EXPECT_FALSE(instance.uses_old_keys());
}

TEST_F(OldKeys, go_on_for_an_unexpired_failure) {
    run_earlier_release({arguments_of(1)}, throwing(NotExecuted("the bank is closed")));
    const Instance instance = start();
    pass(23h, instance);
    EXPECT_TRUE(instance.uses_old_keys());
}

TEST_F(OldKeys, go_on_for_an_open_record_behind_many_expired_ones) {
    run_earlier_release({arguments_of(0)}, throwing(OutcomeUnknown("no reply")));
    *offset += 1'000;
    std::vector<Request> later;
    for (int cart = 1; cart <= 600; ++cart) later.push_back(arguments_of(cart));
    run_earlier_release(later);
    const Instance instance = start();
    pass(24h * 30, instance);
    EXPECT_EQ(run(instance, as_received(0)).outcome, Outcome::outcome_unknown);
    EXPECT_EQ(work.count(), 600);
}

TEST_F(OldKeys, go_on_for_a_record_that_a_retry_has_taken_over) {
    run_earlier_release({arguments_of(1)}, throwing(NotExecuted("the bank is closed")));
    const Instance instance = start();
    pass(23h, instance);
    EXPECT_EQ(run(instance, as_received(1)).outcome, Outcome::fresh);
    pass(23h, instance);
    EXPECT_EQ(run(instance, as_received(1)).outcome, Outcome::replayed);
    EXPECT_EQ(work.count(), 1);
}

TEST_F(OldKeys, start_again_after_a_rollback) {
    const Instance running = start();
    running.engine.core()->reporter().stop();
    ASSERT_FALSE(running.uses_old_keys());
    run_earlier_release({arguments_of(1)});
    EXPECT_EQ(run(start(), as_received(1)).outcome, Outcome::replayed);
    EXPECT_EQ(work.count(), 1);
}

TEST_F(OldKeys, start_again_on_an_instance_beside_which_an_earlier_release_starts) {
    const Instance instance = start();
    review(instance);
    announce_earlier_release(instance);
    const auto deadline = std::chrono::steady_clock::now() + 20s;
    while (!instance.uses_old_keys() && std::chrono::steady_clock::now() < deadline) std::this_thread::sleep_for(10ms);
    EXPECT_TRUE(instance.uses_old_keys());
}

TEST_F(OldKeys, start_again_when_the_key_rule_changes) {
    ASSERT_FALSE(start().uses_old_keys());
    const std::string hint = engine_on(store, "nebis: {idempotent: {noise: [/at]}}").operation(policy).error().hint();
    const std::string accepted = hint.substr(hint.find("accept-key-rule"));
    EXPECT_TRUE(start("noise: [/at], operations: {order: {" + accepted + "}}").uses_old_keys());
}

TEST_F(OldKeys, go_on_without_the_guard_and_with_a_previous_name) {
    EXPECT_TRUE(start("key-rule-guard: false").uses_old_keys());
    policy.operation = "purchase";
    policy.previous_names = std::vector<std::string>{"order"};
    EXPECT_TRUE(start().uses_old_keys());
}

TEST_F(OldKeys, those_of_a_c_program_follow_check_previous_keys) {
    EXPECT_EQ(rows_for_new_request(start(), true), 2U);
    run_earlier_release({});
    EXPECT_EQ(rows_for_new_request(start("check-previous-keys: false"), true), 1U);
}

TEST_F(OldKeys, an_operation_with_lowered_defaults_finds_the_keys_of_its_arguments) {
    policy.has_request_forms = true;
    run_earlier_release({arguments_of(1)});
    const Instance instance = start();
    EXPECT_EQ(run(instance, as_received(1)).response.body, "run 1");
    EXPECT_EQ(run(instance, as_received(2)).outcome, Outcome::fresh);
    EXPECT_EQ(work.count(), 2);
}

TEST_F(OldKeys, an_operation_that_has_had_only_the_current_rules_reads_them_but_reserves_none) {
    policy.has_request_forms = true;
    run_earlier_release({as_received(1)});
    const Instance instance = start();
    EXPECT_EQ(rows_for_new_request(instance), 1U);
    EXPECT_EQ(run(instance, arguments_of(2)).response.body, "run 3");
    EXPECT_EQ(run(instance, as_received(2)).response.body, "run 3");
}

TEST_F(OldKeys, the_key_of_a_body_before_its_decryption_is_read) {
    const auto decrypted = [](int cart) {
        Request request = as_received(cart);
        auto forms = std::make_shared<identify::RequestForms>(*request.forms);
        forms->previous_received = forms->received;
        forms->received->body = "in clear";
        request.forms = forms;
        return request;
    };
    policy.has_request_forms = true;
    run_earlier_release({as_received(1)});
    const Instance instance = start();
    EXPECT_EQ(run(instance, decrypted(1)).response.body, "run 1");
    EXPECT_EQ(run(instance, decrypted(2)).outcome, Outcome::fresh);
    EXPECT_EQ(run(instance, decrypted(2)).response.body, "run 2");
    EXPECT_EQ(work.count(), 2);
}

class UnboundResponse : public OldKeys {
protected:
    /// Without a sender, its response is stored as under lower defaults.
    static Request of_user(const std::string& token, bool has_sender = true) {
        Request request = request_with("key-0123456789abcdef");
        request.headers.back().value = "Bearer " + token;
        if (has_sender) request.sender = std::make_shared<identify::Sender>();
        return request;
    }
};

TEST_F(UnboundResponse, is_given_to_nobody_and_does_not_run_again) {
    Request unbound = of_user("first", false);
    unbound.headers.pop_back();  // today's engine would bind the response to its credential
    run_earlier_release({unbound});
    const Instance instance = start();
    for (const char* token : {"other", "first"}) {
        const Answer answer = run(instance, of_user(token));
        EXPECT_EQ(answer.outcome, Outcome::replayed);
        EXPECT_TRUE(answer.response.tombstone);
        EXPECT_EQ(answer.response.body, "");
    }
    EXPECT_EQ(run(instance, of_user("first", false)).response.body, "run 1") << "a job has no sender";
    EXPECT_EQ(work.count(), 1);
}

TEST_F(UnboundResponse, is_replayed_if_its_key_names_the_caller) {
    Request request = of_user("first", false);
    request.principal = "user-1";
    run_earlier_release({request});
    request.sender = std::make_shared<identify::Sender>();
    EXPECT_EQ(run(start(), request).response.body, "run 1");
}

TEST_F(UnboundResponse, is_replayed_if_its_hash_names_the_caller) {
    policy.hash_headers = std::vector<std::string>{"authorization"};
    run_earlier_release({of_user("first", false)});
    const Instance instance = start();
    EXPECT_EQ(run(instance, of_user("first")).response.body, "run 1");
    EXPECT_EQ(run(instance, of_user("other")).outcome, Outcome::mismatch);
}

TEST_F(UnboundResponse, is_replayed_in_the_public_scope) {
    policy.scope = Scope::shared;
    run_earlier_release({of_user("first", false)});
    EXPECT_EQ(run(start(), of_user("other")).response.body, "run 1");
}

TEST_F(UnboundResponse, does_not_hide_a_bound_one) {
    run_earlier_release({of_user("first")});
    const Instance instance = start();
    EXPECT_EQ(run(instance, of_user("first")).response.body, "run 1");
    EXPECT_EQ(run(instance, of_user("other")).outcome, Outcome::refused);
}

}  // namespace
}  // namespace nebis
