// SPDX-License-Identifier: Apache-2.0
#include "base/exception_info.hpp"
#include "nebis/health.hpp"
#include "nebis/testing.hpp"
#include "telemetry/log_limit.hpp"
#include "unit/runtime/logged_engine.hpp"

#include <filesystem>

namespace nebis::testkit {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

using Reporting = LoggedEngine;

TEST_F(Reporting, a_handler_exception_is_logged_with_what_leads_to_its_record) {
    const Engine engine = engine_with("log: {exception-text: true}");
    const Operation pay = engine.operation(policy_of("pay")).value();
    Request request = request_with("order-4711");
    request.request_id = std::string(128, 'r');
    engine.run(pay, request, throwing(std::runtime_error("stoi for order-4711")));
    const Record record = engine.inspect(pay, request).value().value();
    EXPECT_THAT(line_with("threw"),
                AllOf(HasSubstr(R"("operation":"pay")"), HasSubstr(telemetry::key_hash(record.trace_id)),
                      HasSubstr(R"("version":)" + std::to_string(record.version)), HasSubstr(request.request_id),
                      HasSubstr(R"("error.type":"std::runtime_error")"), HasSubstr("stoi for [key]")));
    const Answer duplicate = engine.run(pay, request_with("order-4711"), Counting().handler());
    EXPECT_THAT(line_with("outcome of a request is unknown"), HasSubstr(duplicate.request_id));
    EXPECT_THAT(log_.text(), Not(HasSubstr("4711\"")));
}

TEST_F(Reporting, every_mode_and_call_shape_logs_one_line_with_the_callers_request_id) {
    std::vector<Answer> answers;
    {
        const Engine engine = engine_with();
        const Handler plain = throwing(42);
        const Handler later = Handler::later(
            [](const Request&, const Execution&, const Completion& done) { done.fail(std::make_exception_ptr(42)); });
        const std::vector<std::pair<Policy, Handler>> kinds{
            {policy_of("execute"), plain},
            {policy_of("later"), later},
            {policy_of("atomic"), in_transaction(plain.blocking())},
            {{.operation = "mark", .mode = Mode::mark}, plain},
            {{.operation = "observe", .enforcement = Enforcement::observe}, plain},
            {{.operation = "off", .enforcement = Enforcement::off}, plain}};
        for (const auto& kind : kinds) {
            const Operation operation = engine.operation(kind.first, kind.second).value();
            answers.push_back(engine.run(operation, request_with("blocking"), kind.second));
            const std::vector<BatchItem> items{{request_with("batch")}};
            answers.push_back(engine.run_batch(operation, items, [&](std::size_t) { return kind.second; }).at(0));
            const auto answered = std::make_shared<std::promise<Answer>>();
            auto answer = answered->get_future();
            engine.run_async(operation, request_with("callback"), kind.second, inline_executor(),
                             [answered](Answer given) { answered->set_value(std::move(given)); });
            answers.push_back(answer.get());
        }
    }
    ASSERT_TRUE(test::eventually([&] { return lines_with("threw").size() == answers.size(); })) << log_.text();
    for (const Answer& answer : answers)
        EXPECT_THAT(lines_with(answer.request_id), ::testing::ElementsAre(HasSubstr(R"("error.type":"int")")));
}

TEST_F(Reporting, values_that_an_exception_quotes_from_the_body_are_hidden) {
    const Engine engine = engine_with("log: {exception-text: true}");
    engine.run(engine.operation(policy_of("pay")).value(), request_with("k-1", R"({"card":"5500005555555559"})"),
               throwing(std::runtime_error("Duplicate entry '55000055555555...' for index card")));
    EXPECT_THAT(line_with("threw"), HasSubstr("Duplicate entry '[body]...' for index card"));
}

TEST_F(Reporting, an_exception_is_logged_without_its_text) {
    const Engine engine = engine_with();
    engine.run(engine.operation(policy_of("pay")).value(), request_with("key"), throwing(OutcomeUnknown("private")));
    EXPECT_THAT(line_with("threw"), AllOf(HasSubstr("nebis::OutcomeUnknown"), Not(HasSubstr("private"))));
    engine.run(engine.operation(policy_of("pay")).value(), request_with("other"),
               throwing(base::Own<std::logic_error>("a remedy")));
    EXPECT_THAT(line_with("a remedy"), HasSubstr(R"("error.type":"std::logic_error")"));
}

TEST_F(Reporting, a_store_error_is_logged_with_the_request_id) {
    const auto plan = std::make_shared<fakes::FaultPlan>();
    const Engine engine = engine_with({}, std::make_shared<fakes::FaultyStore>(store_, plan));
    const Operation pay = engine.operation(policy_of("pay")).value();
    plan->add({fakes::StoreCall::begin, fakes::StoreFault::Kind::refuse});
    const Answer refused = engine.run(pay, request_with("first"), Counting().handler());
    EXPECT_THAT(line_with("could not be served"), AllOf(HasSubstr(refused.request_id), HasSubstr("unavailable")));
    plan->add({fakes::StoreCall::finish, fakes::StoreFault::Kind::lose_reply});
    const Answer served = engine.run(pay, request_with("second"), Counting().handler());
    EXPECT_THAT(line_with("a store failed;"), AllOf(HasSubstr(served.request_id), HasSubstr("maybe_applied")));
}

TEST(LogLimit, lets_a_burst_through_and_then_counts_what_it_leaves_out) {
    telemetry::LogLimit limit;
    telemetry::Event event;
    const auto now = telemetry::LogLimit::Clock::now();
    int written = 0;
    for (int i = 0; i < 1000; ++i) written += limit.admit(event, now) ? 1 : 0;
    EXPECT_EQ(written, 100);
    EXPECT_TRUE(limit.admit(event, now + telemetry::LogLimit::interval));
    EXPECT_EQ(event.suppressed, 900U);
    EXPECT_FALSE(limit.admit(event, now + telemetry::LogLimit::interval));
}

TEST_F(Reporting, start_up_names_driver_table_and_absolute_path) {
    Engine::Parts parts;
    sqlite::add_to(parts.drivers);
    local::add_to(parts.drivers);
    const std::filesystem::path relative = std::filesystem::relative(path());
    parts.configuration =
        "nebis: {idempotent: {datasources: {primary: {driver: sqlite, path: '" + relative.string() + "'}}}}";
    parts.options.use_environment = false;
    parts.log = log_.sink();
    const Engine engine = Engine::make(std::move(parts)).value();
    EXPECT_THAT(line_with("data source opened"), HasSubstr("driver sqlite, table idempotent_record, path " +
                                                           std::filesystem::absolute(relative).string()));
}

TEST_F(Reporting, a_misspelled_operation_section_earns_a_did_you_mean) {
    const Engine engine = engine_with(
        "operations: {payorder: {record-expire-hours: 720}, refund1: {record-expire-hours: 720}, "
        "refund2: {record-expire-hours: 720}}");
    for (const char* name : {"payOrder", "refund1", "ship"}) ASSERT_TRUE(engine.operation(policy_of(name)));
    const auto advice = AllOf(HasSubstr("operations.payorder"), HasSubstr("did you mean 'payOrder'?"));
    EXPECT_THAT(engine.warnings(), ::testing::ElementsAre(advice));
    EXPECT_THAT(line_with("did you mean"), advice);
}

TEST_F(Reporting, health_is_red_while_new_keys_fail_and_recovers_without_requests) {
    for (const ErrorKind kind : {ErrorKind::misconfigured, ErrorKind::unavailable}) {
        const auto plan = std::make_shared<fakes::FaultPlan>();
        const Engine engine =
            engine_with("breaker: {failures: 3, open-millis: 100}", std::make_shared<fakes::FaultyStore>(store_, plan));
        const Operation pay = engine.operation(policy_of("pay")).value();
        plan->add({.call = fakes::StoreCall::begin, .for_ever = true, .error = kind});
        for (int i = 0; i < 3; ++i) {
            EXPECT_TRUE(health_of(engine).ready);
            EXPECT_EQ(engine.run(pay, request_with("key"), Counting().handler()).outcome, Outcome::unavailable);
        }
        EXPECT_TRUE(test::eventually([&] {
            const Health health = health_of(engine);
            EXPECT_FALSE(health.ready);
            EXPECT_THAT(health.away, ::testing::ElementsAre("primary"));
            return plan->calls(fakes::StoreCall::begin) >= 6;
        }));
        plan->clear();
        EXPECT_TRUE(test::eventually([&] { return health_of(engine).ready; }));
        EXPECT_TRUE(test::eventually([&] { return !there("nebis"); }));
    }
}

TEST_F(Reporting, exception_lists_take_the_usual_names_and_a_typo_in_a_policy_earns_a_did_you_mean) {
    const Engine engine = engine_with();
    Policy policy = policy_of("pay");
    policy.retryable_exceptions = std::vector<std::string>{"std::runtime_eror"};
    policy.final_exceptions = std::vector<std::string>{"std::filesystem::filesystem_error", "std::ios_base::failure"};
    const Operation pay = engine.operation(policy).value();
    EXPECT_NE(line_with("did you mean").find("std::runtime_error"), std::string::npos);
    const auto status_after = [&](const char* key, const auto& thrown) {
        (void)engine.run(pay, request_with(key),
                         Handler([&](const Request&, Execution&) -> Response { throw thrown; }));
        return status_in(engine, pay, request_with(key));
    };
    EXPECT_EQ(status_after("file", std::filesystem::filesystem_error("missing", std::error_code())),
              RecordStatus::rejected);
    EXPECT_EQ(status_after("stream", std::ios_base::failure("malformed")), RecordStatus::rejected);
}

TEST_F(Reporting, retry_after_is_at_most_the_lease_when_the_stores_clock_steps_back) {
    const fakes::VirtualClock clock;
    memory::Options options;
    options.clock = clock;
    const auto store = memory::store(options);
    const Engine first = engine_with("lock-expire-millis: 2000", store);
    const Engine second = engine_with("lock-expire-millis: 2000", store);
    const Holding running(first, first.operation(policy_of("pay")).value(), request_with("key"));
    clock.advance(-std::chrono::hours(1));
    const Answer busy =
        second.run(second.operation(policy_of("pay")).value(), request_with("key"), Counting().handler());
    EXPECT_EQ(busy.outcome, Outcome::in_progress);
    EXPECT_EQ(busy.retry_after, std::chrono::seconds(2));
}

}  // namespace
}  // namespace nebis::testkit
