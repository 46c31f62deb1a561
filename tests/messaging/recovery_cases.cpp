// SPDX-License-Identifier: Apache-2.0
// Crashes and outages, for the consumer of every broker.
#include "messaging/fixture.hpp"
#include "nebis/sqlite.hpp"

#include <gmock/gmock.h>

#include <spawn.h>
#include <sys/wait.h>

#include <array>
#include <csignal>
#include <fstream>

namespace nebis::test {
namespace {

using messaging::Message;

class ConsumerRecovery : public BrokerTest {
protected:
    int records(RecordStatus status) const {
        const auto connection = database_.borrow(Deadline::max()).value();
        const std::string query = "SELECT 1 FROM idempotent_record WHERE biz_type = 'points' AND status = " +
                                  std::to_string(static_cast<int>(status));
        const auto count_row = [](void* count, int, char**, char**) {
            ++*static_cast<int*>(count);
            return 0;
        };
        int count = 0;
        EXPECT_EQ(sqlite3_exec(connection.get(), query.c_str(), count_row, &count, nullptr), SQLITE_OK);
        return count;
    }

    /// Returns the wait status of a process that calls `run_crashing_consumer`.
    int run_child() {
        std::string program = "/proc/self/exe", flag = "--crashing-consumer";
        const std::array<char*, 6> arguments{program.data(),      flag.data(),         file_.data(),
                                             route_.topic.data(), route_.group.data(), nullptr};
        pid_t child = 0;
        if (::posix_spawn(&child, program.c_str(), nullptr, nullptr, arguments.data(), environ) != 0)
            throw std::runtime_error("cannot start a consumer process");
        int status = 0;
        ::waitpid(child, &status, 0);
        return status;
    }

    sqlite::Database database_{folder_.file("nebis.db")};
};

TEST_F(ConsumerRecovery, only_the_running_message_is_claimed) {
    publish(orders(60));
    const Running running(consumer([&](const Message&) { EXPECT_EQ(records(RecordStatus::processing), 1); }));
    EXPECT_TRUE(reaches("acknowledged", 60));
}

TEST_F(ConsumerRecovery, an_outage_uses_up_no_attempts) {
    publish(orders(3));
    std::atomic<int> runs = 0;
    Hold hold;
    const Running running(consumer([&](const Message&) {
        if (++runs <= 12) throw NotExecuted("the ledger is unavailable");
        hold.wait();
    }));
    EXPECT_TRUE(hold.reached());
    EXPECT_TRUE(running->paused());
    hold.open();
    EXPECT_TRUE(reaches("acknowledged", 3));
    EXPECT_TRUE(eventually([&] { return !running->paused(); }));
    EXPECT_EQ(counted(engine_, "parked"), 0);
}

TEST_F(ConsumerRecovery, an_outage_leaves_the_backlog_untouched) {
    engine_ = open_engine(file_, {"brokers.test.retry.min-delay-millis=600000"});
    publish(orders(30));
    {
        const Running running(consumer([](const Message&) { throw std::runtime_error("connection refused"); }));
        ASSERT_TRUE(eventually([&] { return running->paused(); }));
    }
    EXPECT_EQ(records(RecordStatus::unknown), 3);
}

class ConsumerCrashes : public ConsumerRecovery {
protected:
    void expect_parked_after_a_few_crashes() {
        publish(orders(8));
        int crashes = 0, status = run_child();
        for (; WIFSIGNALED(status) && crashes < 8; ++crashes) status = run_child();
        EXPECT_EQ(status, 0);
        EXPECT_THAT(crashes, testing::AllOf(testing::Ge(1), testing::Le(5)));
        EXPECT_EQ(records(RecordStatus::success), 7);
    }
};

TEST_F(ConsumerCrashes, a_message_that_keeps_crashing_its_consumer_is_parked) { expect_parked_after_a_few_crashes(); }

TEST_F(ConsumerCrashes, crashes_count_with_claim_inside) {
    std::ofstream(file_, std::ios::app) << "    operations: {points: {mode: atomic, claim: inside}}\n";
    expect_parked_after_a_few_crashes();
}

}  // namespace

int run_crashing_consumer(const std::string& file, const Route& route) {
    const Engine engine = open_engine(file);
    const auto body = [](const Message& message, sqlite3*) {
        if (message.text("/order").value() == "o3") (void)std::raise(SIGKILL);
    };
    const Running running(subscribe(engine, route, {.operation = "points", .lease = std::chrono::seconds(1)},
                                    sqlite::atomic(sqlite::Database::open(engine).value(), body)));
    const auto has_succeeded = [&](const Message& message) {
        const auto record = engine.inspect(running->processor().operation(), running->processor().request(message));
        return record && *record && (*record)->status == RecordStatus::success;
    };
    const auto done = [&] {
        return counted(engine, "parked") > 0 && std::ranges::count_if(orders(8), has_succeeded) == 7;
    };
    return eventually(done, std::chrono::seconds(90)) ? 0 : 1;
}

}  // namespace nebis::test
