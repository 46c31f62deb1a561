// SPDX-License-Identifier: Apache-2.0
#include "program.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <thread>

namespace nebis::test::c {
namespace {

using testing::AllOf;
using testing::HasSubstr;

TEST(CCall, runs_once_and_replays_status_headers_and_bytes) {
    const Program program;
    auto* const pay = program.add();
    const Call first = begin(pay, "order-1");
    ASSERT_TRUE(runs(first));
    EXPECT_EQ(text(nebis_get_attempt(first.get())->key), "order-1");
    EXPECT_GT(nebis_get_attempt(first.get())->fencing_token, 0U);
    EXPECT_TRUE(nebis_holds_lease(first.get()));

    const Call early = begin(pay, "order-1");
    EXPECT_EQ(answer(early).outcome, NEBIS_OUTCOME_IN_PROGRESS);
    EXPECT_EQ(text(answer(early).problem), "in-progress");
    const nebis_response* http = nullptr;
    must(nebis_http_response(early.get(), &http));
    EXPECT_EQ(http->status, 409);
    EXPECT_THAT(text(http->body), HasSubstr("urn:nebis:problem:in-progress"));

    const std::string body("a\0\xff", 3);
    const nebis_header location{bytes("Location"), bytes("/orders/1")};
    nebis_result paid = result(body);
    paid.response = {201, &location, 1, bytes(body)};
    std::thread([&] { finish(first, paid); }).join();
    EXPECT_EQ(answer(first).outcome, NEBIS_OUTCOME_FRESH);
    EXPECT_FALSE(nebis_holds_lease(first.get()));

    const Call repeat = begin(pay, "order-1");
    ASSERT_EQ(answer(repeat).outcome, NEBIS_OUTCOME_REPLAYED);
    EXPECT_EQ(answer(repeat).response.status, 201);
    EXPECT_EQ(text(answer(repeat).response.body), body);
    ASSERT_EQ(answer(repeat).response.header_count, 1U);
    EXPECT_EQ(text(answer(repeat).response.headers[0].value), "/orders/1");
    EXPECT_EQ(nebis_get_attempt(repeat.get()), nullptr);
    EXPECT_EQ(answer(begin(pay, "order-1", R"({"amount":2})")).outcome, NEBIS_OUTCOME_MISMATCH);
    EXPECT_EQ(text(answer(begin(pay, "")).problem), "key-missing");
}

TEST(CCall, waiting_duplicates_on_many_threads_get_the_first_result) {
    const Program program("budget-millis: 9000");
    auto* const pay = program.add({"duplicate-handler=wait", "wait-millis=50s"});
    constexpr int keys = 100;
    std::atomic<int> effects = 0;
    std::vector<std::jthread> threads(8);
    for (auto& thread : threads)
        thread = std::jthread([&] {
            for (int i = 0; i < keys; ++i) {
                const std::string key = std::to_string(i);
                const Call call = begin(pay, key);
                if (runs(call)) {
                    ++effects;
                    finish(call, result(key));
                }
                EXPECT_EQ(text(answer(call).response.body), key);
            }
        });
    threads.clear();
    EXPECT_EQ(effects, keys);
}

TEST(CCall, a_failure_decides_what_the_retry_gets) {
    const Program program("retryable-exceptions: [shop.Busy, java.util.concurrent.TimeoutException]");
    auto* const pay = program.add({"final-exceptions=shop.Order$Closed, shop.NoFunds"});
    int keys = 0;
    const auto retry_after = [&](nebis_certainty certainty, const char* type, const char* base = nullptr) {
        const std::string key = std::to_string(++keys);
        const std::array<const char*, 3> types{type, base, nullptr};
        nebis_result failure = result("why", certainty);
        const nebis_header code{bytes("Code"), bytes("4711")};
        failure.response = {402, &code, 1, failure.response.body};
        failure.exception_types = types.data();
        finish(begin(pay, key), failure);
        return begin(pay, key);
    };
    EXPECT_TRUE(runs(retry_after(NEBIS_NOT_EXECUTED, nullptr)));
    EXPECT_TRUE(runs(retry_after(NEBIS_UNLISTED, "shop.VeryBusy", "shop.Busy")));
    EXPECT_EQ(answer(retry_after(NEBIS_UNKNOWN, "shop.Busy")).outcome, NEBIS_OUTCOME_UNKNOWN);
    EXPECT_EQ(answer(retry_after(NEBIS_UNLISTED, "shop.Other")).outcome, NEBIS_OUTCOME_UNKNOWN);
    EXPECT_EQ(answer(retry_after(NEBIS_UNLISTED, "java.util.concurrent.TimeoutException")).outcome,
              NEBIS_OUTCOME_UNKNOWN);
    for (const nebis_certainty certainty : {NEBIS_UNLISTED, NEBIS_REJECTED}) {
        const Call refused = retry_after(certainty, "shop.Order$Closed");
        EXPECT_TRUE(answer(refused).rejected);
        EXPECT_EQ(text(answer(refused).refusal_type), "shop.Order$Closed");
        EXPECT_EQ(text(answer(refused).response.body), "why");
        EXPECT_EQ(answer(refused).response.status, 402);
        ASSERT_EQ(answer(refused).response.header_count, 1U);
        EXPECT_EQ(text(answer(refused).response.headers[0].value), "4711");
    }
    char* health = nullptr;
    must(nebis_health(program.get(), &health));
    EXPECT_THAT(taken(health), AllOf(HasSubstr(R"("ready":true)"), HasSubstr("TimeoutException' does not show")));
    char* line = nullptr;
    std::string logged;
    while (logged.find("the handler threw") == std::string::npos || logged.find("shop.") == std::string::npos) {
        ASSERT_EQ(nebis_next_log(program.get(), 60'000, &line), NEBIS_OK) << "no line names the exception's type";
        logged = taken(line);
    }
}

TEST(CCall, a_handler_that_returned_without_an_effect_is_not_logged_as_an_exception) {
    const Program program;
    finish(begin(program.add(), "empty"), result("", NEBIS_NOT_EXECUTED));
    char* line = nullptr;
    for (std::string logged; logged.find("the handler had no effect") == std::string::npos;) {
        ASSERT_EQ(nebis_next_log(program.get(), 60'000, &line), NEBIS_OK);
        logged = taken(line);
        ASSERT_THAT(logged, testing::Not(HasSubstr("threw")));
    }
}

TEST(CCall, a_freed_call_is_unknown_and_a_value_that_was_not_encoded_is_done) {
    const Program program;
    auto* const pay = program.add();
    EXPECT_TRUE(runs(begin(pay, "abandoned")));
    EXPECT_EQ(answer(begin(pay, "abandoned")).outcome, NEBIS_OUTCOME_UNKNOWN);

    nebis_result opaque = result("");
    opaque.not_stored = 1;
    finish(begin(pay, "opaque"), opaque);
    const Call repeat = begin(pay, "opaque");
    EXPECT_TRUE(answer(repeat).not_stored);
    EXPECT_EQ(text(answer(repeat).problem), "done-not-stored");
}

TEST(CCall, mark_mode_refuses_a_repeat) {
    const Program program;
    auto* const click = program.add({"mode=mark"});
    finish(begin(click, "1"), result(""));
    EXPECT_EQ(answer(begin(click, "1")).outcome, NEBIS_OUTCOME_DUPLICATE);
}

TEST(CCall, misuse_is_an_error_and_loses_nothing) {
    const Program program;
    auto* const pay = program.add();
    const Call call = begin(pay, "1");
    nebis_result unsized = result("ok");
    unsized.size = 0;
    const nebis_result paid = result("ok");
    const nebis_statement* statement = nullptr;
    const nebis_response* http = nullptr;
    EXPECT_EQ(nebis_finish(call.get(), &unsized), NEBIS_MISUSE);
    EXPECT_EQ(nebis_finish(nullptr, &paid), NEBIS_MISUSE);
    EXPECT_EQ(nebis_prepare(call.get(), &paid, &statement), NEBIS_MISUSE);
    EXPECT_EQ(nebis_join_transaction(call.get(), bytes("x")), NEBIS_MISUSE);
    EXPECT_EQ(nebis_end_transaction(call.get(), NEBIS_COMMITTED, nullptr), NEBIS_MISUSE);
    EXPECT_EQ(nebis_http_response(call.get(), &http), NEBIS_MISUSE);
    EXPECT_EQ(nebis_open(nullptr, nullptr), NEBIS_MISUSE);
    finish(call, paid);
    EXPECT_EQ(nebis_finish(call.get(), &paid), NEBIS_MISUSE);
    EXPECT_THAT(nebis_last_error(), HasSubstr("has ended"));
    EXPECT_EQ(text(answer(begin(pay, "1")).response.body), "ok");
}

TEST(CEngine, a_wrong_setting_is_named_with_its_remedy) {
    EXPECT_THAT(error_of([] { Program("lock-expire-milis: 5"); }), HasSubstr("did you mean 'lock-expire-millis'"));
    const Program program("operations: {pay: {lock-expire-millis: 7s}}");
    const auto refusal = [&](const char* setting) { return error_of([&] { program.add({setting}, "other"); }); };
    EXPECT_THAT(refusal("mod=mark"), HasSubstr("did you mean 'mode'"));
    EXPECT_THAT(refusal("mode"), HasSubstr("key=value"));
    EXPECT_THAT(refusal("mode=fast"), HasSubstr("execute"));
    EXPECT_THAT(refusal("datasource-name=x"), HasSubstr("under operations.other"));
    EXPECT_THAT(refusal("transaction-hooks=nobody"), HasSubstr("'nobody' is not registered"));
    EXPECT_THAT(refusal("mode=atomic"), HasSubstr("database"));

    auto* const pay = program.add({"lock-expire-millis=20s"});
    char* lease = nullptr;
    must(nebis_operation_setting(pay, "lock-expire-millis", &lease));
    EXPECT_EQ(taken(lease), "7000");
    EXPECT_EQ(program.add({"lock-expire-millis=20s"}), pay);
    EXPECT_THAT(error_of([&] { program.add({"mode=mark"}); }), HasSubstr("already registered with other settings"));
}

TEST(CEngine, the_setting_defaults_is_refused) {
    const Program program("");
    EXPECT_THAT(error_of([&] { program.add({"defaults=0.7"}); }), HasSubstr("defaults"));
    EXPECT_THAT(error_of([] { Program("defaults: '0.7'"); }), HasSubstr("defaults"));
}

TEST(CEngine, a_token_belongs_to_its_operation_and_caller) {
    char* token = nullptr;
    EXPECT_EQ(nebis_create_token(Program().get(), "pay", {}, {}, &token), NEBIS_MISCONFIGURED);
    const Program program("token: {current: a, keys: {a: {secret: " + std::string(20, 'k') + "0123456789abcdefghij}}}");
    must(nebis_create_token(program.get(), "pay", bytes("ann"), {}, &token));
    const std::string made = taken(token);
    char* key = nullptr;
    must(nebis_verify_token(program.get(), bytes(made), "pay", bytes("ann"), {}, &key));
    EXPECT_EQ(taken(key).size(), 22U);
    EXPECT_EQ(nebis_verify_token(program.get(), bytes(made), "pay", bytes("bob"), {}, &key), NEBIS_INVALID);
    EXPECT_STREQ(nebis_last_error_code(), "token-foreign");
}

TEST(CEngine, a_call_can_finish_after_drain_and_close) {
    Program program("limits: {drain-timeout-millis: 1}");
    auto* const pay = program.add();
    const Call running = begin(pay, "1");
    EXPECT_EQ(nebis_drain(program.get(), 0), NEBIS_TIMEOUT);
    EXPECT_EQ(answer(begin(pay, "2")).outcome, NEBIS_OUTCOME_UNAVAILABLE);
    char* metrics = nullptr;
    must(nebis_metrics(program.get(), &metrics));
    EXPECT_THAT(taken(metrics), HasSubstr(R"(operation="pay")"));
    program.close();
    finish(running, result("ok"));
    EXPECT_EQ(answer(running).outcome, NEBIS_OUTCOME_FRESH);
}

TEST(CEngine, the_child_of_a_fork_is_refused_and_does_not_hang) {
    Program program;
    auto* const pay = program.add();
    Call running = begin(pay, "1");
    const nebis_result paid = result("ok");
    const pid_t child = fork();
    if (child == 0) {
        const bool refused = !runs(begin(pay, "2")) && nebis_finish(running.get(), &paid) == NEBIS_MISUSE;
        running.reset();
        program.close();
        _exit(refused ? 0 : 1);
    }
    int status = -1;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    EXPECT_EQ(status, 0);
    finish(running, paid);
}

}  // namespace
}  // namespace nebis::test::c
