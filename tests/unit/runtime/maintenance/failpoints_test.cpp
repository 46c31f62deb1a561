// SPDX-License-Identifier: Apache-2.0
#include "base/failpoint.hpp"
#include "nebis/testing.hpp"
#include "support/record_table.hpp"
#include "unit/runtime/support.hpp"

#include <gtest/gtest.h>

#include <thread>
#include <vector>

namespace nebis {
namespace {

using namespace testkit;
using std::chrono::milliseconds;
using test::soon;

/// So that the torture kills there with rows half way, and not when there was nothing to do.
TEST(Upkeep, its_points_are_passed_once_rows_were_moved_or_deleted) {
    const fakes::VirtualClock clock;
    const auto store = memory::store({clock});
    const auto session = store->open(soon()).value();
    const auto begin = [&](const char* key) {
        BeginRequest request;
        request.trace_id = key;
        request.operation = "order";
        request.owner = {7, 7};
        request.lease_millis = 1;
        request.retention_millis = 1'000;
        Result<BeginOutcome> begun = Error(ErrorKind::internal, "not set");
        session->begin({&request, 1}, {&begun, 1}, soon());
        return begun.value().version;
    };
    std::vector<std::string> passed;
    std::size_t left = 0;
    base::set_failpoint_handler([&](std::string_view point) {
        passed.emplace_back(point);
        left +=
            point == "in-recovery" ? session->recover({}, soon()).value().size() : session->clean({}, soon()).value();
    });
    const Engine engine =
        engine_on(store, "nebis: {idempotent: {lock-expire-millis: 50, budget-millis: 40, scheduler-enabled: false}}");
    std::this_thread::sleep_for(milliseconds(60));  // for a lease after its start it moves nothing
    EXPECT_EQ(engine.recover_now().value() + engine.clean_now().value(), 0U);
    EXPECT_TRUE(passed.empty());

    begin("left alone");
    FinishRequest finish;
    finish.trace_id = "done";
    finish.version = begin("done");
    finish.owner = {7, 7};
    finish.retention_millis = 1'000;
    Result<FinishOutcome> finished = Error(ErrorKind::internal, "not set");
    session->finish({&finish, 1}, {&finished, 1}, soon());
    ASSERT_TRUE(finished.value().applied);
    clock.advance(std::chrono::hours(24));
    EXPECT_EQ(engine.recover_now().value(), 1U);
    EXPECT_EQ(engine.clean_now().value(), 1U);
    base::set_failpoint_handler({});
    EXPECT_EQ(passed, (std::vector<std::string>{"in-recovery", "in-cleanup"}));
    EXPECT_EQ(left, 0U);
}

}  // namespace
}  // namespace nebis
