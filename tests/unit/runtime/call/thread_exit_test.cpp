// SPDX-License-Identifier: Apache-2.0
#include "nebis/testing.hpp"
#include "support/eventually.hpp"
#include "support/planted.hpp"
#include "support/sqlite_bench.hpp"
#include "unit/runtime/support.hpp"

#include <pthread.h>

#include <future>
#include <mutex>
#include <thread>
#include <vector>

/// C26: a handler that ends its own thread. Nothing can stop the unwinding; the record gets its end all the same.
namespace nebis {
namespace {

using namespace testkit;
using nebis::test::eventually;

/// A thread for each task.
class Threads final : public Executor {
public:
    ~Threads() override {
        for (std::thread& thread : threads_) thread.join();
    }
    void post(std::function<void()> task) override {
        const std::lock_guard lock(mutex_);
        threads_.emplace_back(std::move(task));
    }

private:
    std::mutex mutex_;
    std::vector<std::thread> threads_;
};

class ThreadExit : public test::SqliteTest {
protected:
    Engine engine(const std::string& more = {}) {
        Engine::Parts parts;
        parts.store = store_;
        parts.gate = gate_;
        parts.configuration = "nebis: {idempotent: {local-cache-millis: 0" + more + "}}";
        parts.options.use_environment = false;
        parts.log = test::quiet_log;
        return Engine::make(std::move(parts)).value();
    }
    void runs_and_dies(const Engine& engine, const Operation& operation, const Handler& handler) const {
        std::thread([&] {
            engine.run(operation, request_, handler);
            ADD_FAILURE() << "the handler has ended this thread";
        }).join();
    }
    bool unlocked(const std::string& name) const {
        return eventually([&] { return !gate_->holder(name); });
    }

    const std::shared_ptr<fakes::ManualGate> gate_ = std::make_shared<fakes::ManualGate>();
    const Request request_ = request_with("k");
};

TEST_F(ThreadExit, C26_in_a_plain_handler_the_outcome_is_unknown_at_once_and_whoever_joined_is_told) {
    const Engine e = engine();
    Policy policy = policy_of("pay");
    policy.on_duplicate = OnDuplicate::wait;
    policy.wait = std::chrono::seconds(20);
    const Operation pay = e.operation(policy).value();
    std::promise<Answer> joined;
    runs_and_dies(e, pay, Handler([&](const Request&, Execution&) -> Response {
                      e.run_async(pay, request_, Counting().handler(), inline_executor(),
                                  [&](Answer answer) { joined.set_value(std::move(answer)); });
                      pthread_exit(nullptr);
                  }));
    const Record record = e.inspect(pay, request_).value().value();
    EXPECT_EQ(record.status, RecordStatus::unknown);
    EXPECT_TRUE(unlocked(record.trace_id));
    auto told = joined.get_future();
    ASSERT_EQ(told.wait_for(std::chrono::seconds(10)), std::future_status::ready);
    EXPECT_EQ(told.get().outcome, Outcome::outcome_unknown);
    EXPECT_TRUE(e.drain(std::chrono::seconds(5)));
}

TEST_F(ThreadExit, C26_a_handler_that_answers_later_may_end_its_thread_before_it_does) {
    const Engine e = engine();
    const Operation pay = e.operation(policy_of("pay")).value();
    std::thread answers;
    runs_and_dies(e, pay, Handler::later([&](const Request&, Execution, Completion completion) {
                      answers = std::thread([completion = std::move(completion)] {
                          completion.answer({201, {}, "later", false});
                      });
                      pthread_exit(nullptr);
                  }));
    answers.join();
    EXPECT_EQ(e.run(pay, request_, Counting().handler()).response.body, "later");
    const Request other = request_with("nobody answers");
    std::thread([&] {
        e.run(pay, other, Handler::later([](const Request&, Execution, Completion) { pthread_exit(nullptr); }));
    }).join();
    EXPECT_EQ(e.inspect(pay, other).value()->status, RecordStatus::unknown);
    EXPECT_TRUE(e.drain(std::chrono::seconds(5)));
}

TEST_F(ThreadExit, C26_on_an_executor_the_caller_is_answered) {
    const Engine e = engine();
    const Operation pay = e.operation(policy_of("pay")).value();
    Threads threads;
    std::promise<Answer> answered;
    e.run_async(pay, request_, Handler([](const Request&, Execution&) -> Response { pthread_exit(nullptr); }), threads,
                AsyncOptions{.answers = &inline_executor()},
                [&](Answer answer) { answered.set_value(std::move(answer)); });
    auto told = answered.get_future();
    ASSERT_EQ(told.wait_for(std::chrono::seconds(10)), std::future_status::ready);
    const Answer answer = told.get();
    EXPECT_TRUE(answer.handler_ran);
    EXPECT_THROW(throw_for(answer), OutcomeUnknown);
    const Record record = e.inspect(pay, request_).value().value();
    EXPECT_EQ(record.status, RecordStatus::unknown);
    EXPECT_TRUE(unlocked(record.trace_id));
}

TEST_F(ThreadExit, C26_in_an_atomic_body_the_transaction_is_rolled_back_and_the_key_is_free) {
    for (const std::string claim : {"before", "inside"}) {
        const Engine e = engine(", mode: atomic, claim: " + claim);
        const Operation order = e.operation(policy_of("order-" + claim)).value();
        const auto runner = sqlite::runner(database_);
        const auto place = [](void* transaction) {
            EXPECT_EQ(sqlite3_exec(static_cast<sqlite3*>(transaction), "INSERT INTO orders (id) VALUES ('o')", nullptr,
                                   nullptr, nullptr),
                      SQLITE_OK);
        };
        runs_and_dies(e, order, Handler::atomic(runner, [&](const Request&, void* transaction, Execution&) -> Response {
                          place(transaction);
                          pthread_exit(nullptr);
                      }));
        EXPECT_EQ(orders(), 0);
        const auto record = e.inspect(order, request_).value();
        EXPECT_EQ(record.has_value(), claim == "before");
        EXPECT_EQ(record ? record->status : RecordStatus::fail, RecordStatus::fail);
        const Answer again =
            e.run(order, request_, Handler::atomic(runner, [&](const Request&, void* transaction, Execution&) {
                      place(transaction);
                      return Response{201, {}, "placed", false};
                  }));
        EXPECT_EQ(again.outcome, Outcome::fresh) << claim;
        EXPECT_EQ(orders(), 1);
        EXPECT_TRUE(unlocked(e.inspect(order, request_).value()->trace_id));
        EXPECT_TRUE(e.drain(std::chrono::seconds(5)));
        test::Sql(path()).run("DELETE FROM orders");
    }
}

}  // namespace
}  // namespace nebis
