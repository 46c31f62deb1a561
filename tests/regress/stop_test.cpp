// SPDX-License-Identifier: Apache-2.0
// An engine that stops before its store is back logs the records that it leaves unfinished.
#include "runtime/engine/core.hpp"
#include "support/eventually.hpp"
#include "unit/runtime/faulty_store.hpp"
#include "unit/runtime/support.hpp"

#include <gmock/gmock.h>

#include <future>
#include <mutex>
#include <optional>
#include <vector>

namespace nebis {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class Stop : public testing::Test {
protected:
    void open(const std::string& drain_timeout) {
        Engine::Parts parts;
        parts.store = store_;
        parts.options.use_environment = false;
        parts.configuration = "nebis: {idempotent: {limits: {drain-timeout-millis: " + drain_timeout + "}}}";
        parts.log = [lines = lines_](const std::string& line) {
            const std::lock_guard lock(lines->mutex);
            if (line.contains("gave up")) lines->all.push_back(line);
        };
        engine_ = Engine::make(std::move(parts)).value();
    }
    /// Returns when the handler has started.
    Completion start(const std::string& key) {
        const auto started = std::make_shared<std::promise<Completion>>();
        engine_->run_async(engine_->operation(testkit::policy_of("pay")).value(), testkit::request_with(key),
                           Handler::later([started](const Request&, const Execution&, Completion completion) {
                               started->set_value(std::move(completion));
                           }),
                           inline_executor(), [](const Answer&) {});
        return started->get_future().get();
    }
    std::string record_id(const std::string& key) const {
        const Operation pay = engine_->operation(testkit::policy_of("pay")).value();
        return telemetry::key_hash(engine_->inspect(pay, testkit::request_with(key)).value().value().trace_id);
    }
    /// Waits for the lines, because a busy machine may delay the log beyond the stop's wait for it.
    std::vector<std::string> errors(std::size_t count) const {
        std::vector<std::string> copy;
        EXPECT_TRUE(test::eventually([&] {
            const std::lock_guard lock(lines_->mutex);
            copy = lines_->all;
            return copy.size() >= count;
        }));
        return copy;
    }

    struct Lines {
        std::mutex mutex;
        std::vector<std::string> all;
    };
    const std::shared_ptr<Lines> lines_ = std::make_shared<Lines>();
    const std::shared_ptr<testkit::FaultyStore> store_ = std::make_shared<testkit::FaultyStore>(memory::store());
    std::optional<Engine> engine_;
};

TEST_F(Stop, TheDestructorNamesAnUnstoredResultAndARunningRequest) {
    open("1");
    const Completion paid = start("secret-paid"), running = start("secret-running"), stored = start("stored");
    const std::string paid_id = record_id("secret-paid"), running_id = record_id("secret-running");
    stored.answer({201, {}, "receipt"});
    ASSERT_TRUE(test::eventually([&] { return engine_->core()->context()->drain.calls() == 2; }));
    store_->away(true);
    paid.answer({202, {}, "receipt"});
    engine_.reset();
    EXPECT_THAT(errors(2), ElementsAre(AllOf(HasSubstr("still running; their keys will be held"), HasSubstr(running_id),
                                             HasSubstr(R"("count":1)"), Not(HasSubstr("secret"))),
                                       AllOf(HasSubstr("results that are not stored"), HasSubstr(paid_id),
                                             HasSubstr(R"("level":"error")"), HasSubstr(R"("outcome":"SUCCESS")"),
                                             HasSubstr(R"("status":202)"), Not(HasSubstr("secret")))));
}

TEST_F(Stop, ADrainThatTimesOutNamesEachRecordOnceAndCountsAgainstTheLimit) {
    open("10m");
    std::vector<Completion> running;
    running.reserve(70);
    for (int i = 0; i < 70; ++i) running.push_back(start("k" + std::to_string(i)));
    EXPECT_FALSE(engine_->drain(1ms));
    EXPECT_FALSE(engine_->drain(1100ms));
    EXPECT_THAT(errors(2), ElementsAre(HasSubstr(R"("count":64)"), HasSubstr(R"("count":6,)")));
    EXPECT_EQ(engine_->core()->drain_time_left(), 10min - 101ms);
}

TEST_F(Stop, AResultIsStoredIfTheStoreReturnsInTime) {
    open("10m");
    const Completion paid = start("k");
    store_->away(true);
    paid.answer({201, {}, "receipt"});
    EXPECT_FALSE(engine_->drain(0ms));
    store_->away(false);
    engine_.reset();
    EXPECT_THAT(errors(0), IsEmpty());
    const Engine next = testkit::engine_on(store_);
    const Answer retry = next.run(next.operation(testkit::policy_of("pay")).value(), testkit::request_with("k"),
                                  testkit::Counting().handler());
    EXPECT_EQ(retry.response.body, "receipt");
}

}  // namespace
}  // namespace nebis
