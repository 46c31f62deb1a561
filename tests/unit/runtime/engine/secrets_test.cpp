// SPDX-License-Identifier: Apache-2.0
#include "support/eventually.hpp"
#include "support/guesses.hpp"
#include "support/sqlite_bench.hpp"
#include "unit/runtime/abandoned.hpp"
#include "unit/runtime/log_lines.hpp"
#include "unit/runtime/support.hpp"

#include <gmock/gmock.h>

/// What an engine says in its log, searched for what it must never say.
namespace nebis {
namespace {

using namespace testkit;
using ::testing::HasSubstr;
using ::testing::Not;

class Secrets : public test::SqliteTest {};

TEST_F(Secrets, C56_no_log_line_of_an_engine_holds_a_raw_key_or_a_payload) {
    const std::string key = "key-4111111111111111", body = R"({"card":"5500005555555559"})";
    const Request request = request_with(key, body);
    LogLines log;
    {
        Engine::Parts parts;
        parts.store = store_;
        parts.configuration =
            "nebis: {idempotent: {local-cache-millis: 0, store-request: true, processing-timeout-millis: 0,"
            " lock-expire-millis: 1000, budget-millis: 900, log: {exception-text: true}}}";
        parts.options.use_environment = false;
        parts.log = log.sink();
        const Engine engine = Engine::make(std::move(parts)).value();
        const Operation pay = engine.operation(policy_of("pay")).value();
        const Handler echo([](const Request& given, Execution& execution) {
            return Response{201, {{"X-Key", std::string(execution.key())}}, given.body, false};
        });
        const Handler lost([](const Request& given, Execution& execution) -> Response {
            throw OutcomeUnknown("no reply for " + std::string(execution.key()) + given.body);
        });
        EXPECT_EQ(engine.run(pay, request, echo).outcome, Outcome::fresh);
        EXPECT_EQ(engine.run(pay, request_with(key, R"({"card":"0"})"), echo).outcome, Outcome::mismatch);
        test::Sql(path()).run("UPDATE idempotent_record SET response_body = CAST(response_body || 'x' AS BLOB)");
        EXPECT_EQ(engine.run(pay, request, echo).outcome, Outcome::unavailable);
        test::Sql(path()).run("DELETE FROM idempotent_record");
        engine.run(pay, request, lost);
        Resolution happened;
        happened.kind = Resolution::Kind::happened;
        happened.response = {201, {}, body, false};
        EXPECT_TRUE(engine.settle(pay, request, happened, "the provider's books say so").value());
        EXPECT_TRUE(engine.purge(pay, request, "clearing up").value());
        leave_abandoned(*store_, policy_of("pay"), request);
        EXPECT_TRUE(test::eventually([&] { return engine.recover_now().value() == 1; }));
    }
    const std::string text = log.text();
    for (const char* told : {"is damaged", "settled a record", "purged a record", "never ended"})
        EXPECT_THAT(text, HasSubstr(told));
    for (const char* secret : {"4111111111111111", "5500005555555559"}) EXPECT_THAT(text, Not(HasSubstr(secret)));
}

TEST_F(Secrets, C56_how_long_a_mismatch_takes_says_nothing_of_the_first_request) {
    const Engine engine = engine_on(store_, "nebis: {idempotent: {local-cache-millis: 0}}");
    const Operation pay = engine.operation(policy_of("pay")).value();
    const Handler echo([](const Request& given, Execution&) { return Response{201, {}, given.body, false}; });
    test::expect_that_guesses_tell_nothing(3'000, [&](const std::string& key, const std::string& body) {
        return engine.run(pay, request_with(key, body), echo);
    });
}

}  // namespace
}  // namespace nebis
