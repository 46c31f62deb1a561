// SPDX-License-Identifier: Apache-2.0
// The callback for requests with steps whose clients do not retry.
#include "nebis/http.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/maintenance/abandoned_requests.hpp"
#include "runtime/maintenance/record_actions.hpp"
#include "unit/runtime/call/checkout_fixture.hpp"

namespace nebis::testkit {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class Abandoned : public CheckoutFixture {
protected:
    /// Leaves a request that has paid, but not shipped.
    void abandon(const AbandonedCallback& callback, fakes::StepFault fault = fakes::StepFault::after) {
        watch_ = on_abandoned(engine_, checkout_, handler_of(program_), callback);
        interrupt("bankA", fault);
        run(program_);
    }
    RecordStatus ask() const {
        const Record seen = record();
        runtime::ask_about_abandoned(*engine_.core()->context(), *checkout_.state(), seen.trace_id, seen.version)
            .value();
        EXPECT_TRUE(test::eventually([&] { return record().status != RecordStatus::processing; }));
        return record().status;
    }
    std::string stored_request() const {
        return runtime::find_record(*checkout_.state()->shards.first().store, record().trace_id)
            .value()
            .value()
            .request_body;
    }

    const Program program_ = line({"bankA", "ship"});
    const AbandonedCallback refunding_ = [this](const AbandonedRequest& request) {
        if (request.is_done("bankA")) call("refund", request.undo());
        return AbandonedAction::end;
    };
    std::optional<AbandonedWatch> watch_;
};

TEST_F(Abandoned, it_waits_and_then_resumes_as_the_caller_while_a_retry_is_refused) {
    request_.principal = "alice";
    std::atomic<int> questions = 0;
    abandon([&](const AbandonedRequest& request) {
        EXPECT_EQ(request.request.principal, "alice");
        EXPECT_EQ(request.request.body, request_.body);
        EXPECT_EQ(request.find("bankA")->value<std::string>(), "bankA");
        EXPECT_EQ(run(program_), to_string(Outcome::in_progress));
        return ++questions == 1 ? AbandonedAction::wait : AbandonedAction::resume;
    });
    EXPECT_THAT(stored_request(), testing::Not(HasSubstr(test::secret)));
    EXPECT_EQ(ask(), RecordStatus::unknown);
    EXPECT_EQ(ask(), RecordStatus::success);
    EXPECT_EQ(run(program_), "done");
    EXPECT_THAT(effects_, ElementsAre("bankA", "ship"));
}

TEST_F(Abandoned, a_client_cannot_continue_a_request_that_is_being_undone) {
    abandon(refunding_);
    interrupt("refund");
    EXPECT_EQ(ask(), RecordStatus::unknown);
    EXPECT_EQ(run(program_), to_string(Outcome::in_progress));
    EXPECT_EQ(ask(), RecordStatus::rejected);
    EXPECT_EQ(run(program_), "refused");
    EXPECT_THAT(effects_, ElementsAre("bankA", "refund"));
}

TEST_F(Abandoned, an_unknown_step_keeps_it_from_ending) {
    abandon(refunding_, fakes::StepFault::in);
    EXPECT_EQ(ask(), RecordStatus::unknown);
    EXPECT_THAT(effects_, ElementsAre("bankA"));
}

TEST_F(Abandoned, a_refused_refund_keeps_it_open) {
    abandon(refunding_);
    fail_once<Rejected>("refund");
    for (int question = 0; question < 3; ++question) EXPECT_EQ(ask(), RecordStatus::unknown);
}

TEST_F(Abandoned, an_unrelated_exception_does_not_refuse_a_paid_request) {
    const Program failing = [this](const Execution& request) -> std::string {
        if (!succeeds("bankA", request)) call("bankB", request);
        throw std::runtime_error("no database");
    };
    watch_ = on_abandoned(engine_, checkout_, handler_of(failing), [](const auto&) { return AbandonedAction::resume; });
    fail_once("bankA");
    run(failing);
    for (int question = 0; question < 3; ++question) EXPECT_EQ(ask(), RecordStatus::unknown);
}

TEST_F(Abandoned, a_redacted_request_is_never_run) {
    deploy("store-request: true, redact: [/card]");
    abandon([](const AbandonedRequest& request) {
        EXPECT_FALSE(request.can_resume);
        return AbandonedAction::resume;
    });
    EXPECT_THAT(stored_request(), testing::Not(HasSubstr("\"4242\"")));
    EXPECT_EQ(ask(), RecordStatus::unknown);
    EXPECT_THAT(effects_, ElementsAre("bankA"));
    EXPECT_EQ(run(program_), "done");
}

TEST_F(Abandoned, a_password_is_not_stored_and_its_request_is_never_run) {
    request_.body = R"({"password":"hunter2"})";
    abandon([](const AbandonedRequest& request) {
        EXPECT_FALSE(request.can_resume);
        return AbandonedAction::resume;
    });
    EXPECT_THAT(stored_request(), testing::Not(HasSubstr("hunter2")));
    EXPECT_EQ(ask(), RecordStatus::unknown);
    EXPECT_EQ(run(program_), "done");
}

TEST_F(Abandoned, a_question_about_an_earlier_attempt_is_dropped) {
    abandon(refunding_);
    const Record seen = record();
    fail_once("ship");
    run(program_);
    runtime::ask_about_abandoned(*engine_.core()->context(), *checkout_.state(), seen.trace_id, seen.version).value();
    EXPECT_EQ(run(program_), "done");
}

TEST_F(Abandoned, the_scheduler_resumes_a_wrapped_function_with_its_arguments) {
    policy_.key = "#order";
    store_ = memory::store({.clock = clock_});
    deploy("scheduler-interval-millis: 200");
    const auto checkout = engine_.idempotent(policy_, args("order", "address"),
                                             [this](long order, std::string_view address, Execution& request) {
                                                 call("bankA", request, std::to_string(order));
                                                 return call("ship", request, std::string(address));
                                             });
    watch_ = on_abandoned(checkout, [](const AbandonedRequest&) { return AbandonedAction::resume; });
    interrupt("bankA");
    EXPECT_FALSE(checkout.call(7, " home").value);
    request_ = checkout.request(7, " home");
    clock_.advance(std::chrono::minutes(1));
    ASSERT_TRUE(test::eventually([&] { return record().status == RecordStatus::success; }, std::chrono::seconds(50)));
    EXPECT_EQ(checkout(7, " home"), "ship home");
    EXPECT_THAT(effects_, ElementsAre("bankA7", "ship home"));
}

TEST_F(Abandoned, the_status_of_a_resumed_route_decides_whether_it_ends) {
    std::atomic<int> status = 504;
    http::Server server(engine_);
    server.post("/orders", policy_, [&](const Request&, Execution& request) {
        return http::Reply{status, program_(request)};
    });
    const auto watch = server.on_abandoned("checkout", [](const AbandonedRequest&) { return AbandonedAction::resume; });
    interrupt("bankA");
    run(program_);
    EXPECT_EQ(ask(), RecordStatus::unknown);
    status = 201;
    EXPECT_EQ(ask(), RecordStatus::success);
    EXPECT_THAT(effects_, ElementsAre("bankA", "ship"));
}

TEST_F(Abandoned, the_pause_doubles_up_to_an_hour) {
    constexpr StoreMillis minute = 60'000;
    std::vector<StoreMillis> minutes;
    for (Record open; open.now < 200 * minute; open.now += minute) {
        if (!runtime::is_abandoned(open, std::chrono::seconds(30))) continue;
        minutes.push_back(open.now / minute);
        open.update_time = open.lease_expire_time = open.now;
    }
    EXPECT_THAT(minutes, ElementsAre(1, 2, 4, 8, 16, 32, 64, 124, 184));
}

}  // namespace
}  // namespace nebis::testkit
