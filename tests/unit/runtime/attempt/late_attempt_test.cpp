// SPDX-License-Identifier: Apache-2.0
#include "nebis/testing.hpp"
#include "support/eventually.hpp"
#include "support/record_table.hpp"
#include "unit/runtime/support.hpp"

#include <gtest/gtest.h>

#include <future>
#include <map>

namespace nebis {
namespace {

using namespace testkit;
using test::soon;

/// The other instance took over, since this one was silent for too long; then this one comes back.
TEST(Replaced, C11_however_a_late_attempt_ends_its_successor_keeps_row_and_lock_and_nobody_else_gets_in) {
    const auto store = memory::store();
    const auto gate = std::make_shared<fakes::ManualGate>();
    const auto instance = [&](const std::string& lease) {
        Engine::Parts parts;
        parts.store = store;
        parts.gate = gate;
        parts.configuration = "nebis: {idempotent: {on-unknown: retry, " + lease + "}}";
        parts.options.use_environment = false;
        return Engine::make(std::move(parts)).value();
    };
    const Engine late = instance("lock-expire-millis: 500, budget-millis: 450, lock-renew: {enabled: false}"),
                 next = instance("lock-expire-millis: 1500");
    const Operation at_late = late.operation(policy_of("order")).value(),
                    at_next = next.operation(policy_of("order")).value();
    const std::map<std::string, std::exception_ptr> ends = {
        {"done", nullptr},
        {"not-executed", std::make_exception_ptr(NotExecuted("no stock"))},
        {"rejected", std::make_exception_ptr(Rejected("no such customer"))},
        {"unknown", std::make_exception_ptr(OutcomeUnknown("no reply"))},
    };
    const Counting intruder;
    for (const auto& [how, failure] : ends) {
        SCOPED_TRACE(how);
        const Request request = request_with(how);
        std::promise<void> late_began, late_may_end, next_began, next_may_end;
        auto first = std::async(std::launch::async, [&, failure = failure] {
            return late.run(at_late, request, Handler([&](const Request&, Execution&) -> Response {
                                late_began.set_value();
                                late_may_end.get_future().wait();
                                if (failure) std::rethrow_exception(failure);
                                return {201, {}, "late", false};
                            }));
        });
        EXPECT_EQ(late_began.get_future().wait_until(soon()), std::future_status::ready);
        gate->forget_everything();  // its lock's time is over
        auto second = std::async(std::launch::async, [&] {
            const Handler handler([&](const Request&, Execution&) {
                next_began.set_value();
                next_may_end.get_future().wait();
                return Response{201, {}, "next", false};
            });
            Answer answer;
            test::eventually([&] {
                answer = next.run(at_next, request, handler);
                return answer.outcome != Outcome::in_progress;
            });
            return answer;
        });
        EXPECT_EQ(next_began.get_future().wait_until(soon()), std::future_status::ready);
        late_may_end.set_value();
        EXPECT_EQ(first.get().outcome, Outcome::fenced_off);

        // By now whatever the late one had to say has gone the way of this request.
        EXPECT_EQ(late.run(at_late, request, intruder.handler()).outcome, Outcome::in_progress);
        const Record row = next.inspect(at_next, request).value().value_or(Record{});
        EXPECT_EQ(row.status, RecordStatus::processing);
        EXPECT_EQ(gate->holder(row.trace_id), row.owner);
        next_may_end.set_value();
        EXPECT_EQ(second.get().outcome, Outcome::fresh);
        EXPECT_EQ(late.run(at_late, request, intruder.handler()).response.body, "next");
    }
    EXPECT_EQ(intruder.count(), 0);
}

}  // namespace
}  // namespace nebis
