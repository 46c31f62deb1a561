// SPDX-License-Identifier: Apache-2.0
// The consumer loop, with a source whose failures a test chooses.
#include "messaging/without_broker.hpp"
#include "nebis/messaging_source.hpp"
#include "support/eventually.hpp"

#include <gmock/gmock.h>

#include <future>

namespace nebis::messaging {
namespace {

/// Delivers `total` messages in `groups` order groups. Without messages, each connection is lost at once.
struct Script {
    std::uint64_t total = 0;
    std::uint64_t groups = 0;
    std::function<Result<void>(int connection)> connect = [](int) { return Result<void>(); };
    std::atomic<int> connections = 0;
    std::atomic<std::uint64_t> acknowledged = 0;
    std::atomic<std::uint64_t> most_open = 0;
};

class ScriptedSource final : public Source {
public:
    explicit ScriptedSource(Script& script) : script_(script) {}
    Result<void> connect() override { return script_.connect(++script_.connections); }
    Result<void> poll(Inbox& inbox, std::chrono::milliseconds) override {
        if (script_.total == 0) return Error(ErrorKind::unavailable, "connection lost");
        for (; inbox.room() > 0 && next_ < script_.total; ++next_)
            inbox.add({{.id = std::to_string(next_), .order_group = next_ % script_.groups + 1}, next_});
        script_.most_open = std::max<std::uint64_t>(script_.most_open, next_ - script_.acknowledged);
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
        return {};
    }
    void wake() noexcept override {}
    Result<void> acknowledge(std::span<const Delivery* const> deliveries) override {
        script_.acknowledged += deliveries.size();
        return {};
    }
    Result<void> park(const Delivery&, const std::vector<Header>&) override { return unsupported(); }
    Result<void> review_parked(const std::function<bool(const Message&)>&) override { return unsupported(); }

private:
    static Error unsupported() { return {ErrorKind::unsupported, "the script parks nothing"}; }

    Script& script_;
    std::uint64_t next_ = 0;
};

class ConsumerLoop : public testing::Test {
protected:
    Consumer make(MessageHandler handler) {
        const std::chrono::milliseconds delay(2);
        const Settings settings{.prefetch = 50, .threads = 4, .retry = {3, delay, delay}};
        return {Processor::make(engine_, "group", policy_, std::move(handler), settings.retry).value(), settings,
                [this] { return std::make_unique<ScriptedSource>(script_); }};
    }
    static bool runs_until(const Consumer& consumer, const std::function<bool()>& condition) {
        auto ended = std::async(std::launch::async, [&] { return consumer.run_until_stopped(); });
        const bool reached = test::eventually(condition);
        consumer.stop();
        return ended.get() && reached;
    }

    test::TemporaryFolder folder_{test::TemporaryFolder::in_memory()};
    Engine engine_ = test::sqlite_engine(folder_).value();
    Policy policy_{.operation = "points"};
    Script script_;
};

TEST_F(ConsumerLoop, threads_keep_each_groups_order_within_the_prefetch_while_every_third_message_fails_twice) {
    script_.total = 600;
    script_.groups = 2;
    std::mutex mutex;
    std::map<int, int> failures;
    std::map<std::uint64_t, std::vector<int>> ran;
    const Consumer consumer = make([&](const Message& message) {
        const std::lock_guard lock(mutex);
        const int number = std::stoi(message.id);
        if (number > 200 && number % 3 == 0 && failures[number]++ < 2) throw NotExecuted("not yet");
        ran[message.order_group].push_back(number);
    });
    ASSERT_TRUE(runs_until(consumer, [&] { return script_.acknowledged == 600; }));
    EXPECT_EQ(script_.most_open, 50U);
    for (const auto& [group, numbers] : ran) {
        EXPECT_EQ(numbers.size(), 300U);
        EXPECT_TRUE(std::is_sorted(numbers.begin(), numbers.end()));
    }
}

TEST_F(ConsumerLoop, an_outage_of_the_only_partition_keeps_its_order) {
    script_.total = 20;
    script_.groups = 1;
    int runs = 0, next = 0;
    const Consumer consumer = make([&](const Message& message) {
        if (++runs <= 10) throw NotExecuted("the ledger is unavailable");
        EXPECT_EQ(std::stoi(message.id), next++);
    });
    EXPECT_TRUE(runs_until(consumer, [&] { return script_.acknowledged == 20; }));
}

TEST_F(ConsumerLoop, a_refusal_ends_only_a_consumer_that_has_never_connected) {
    const Error refused(ErrorKind::misconfigured, "wrong password");
    script_.connect = [&](int connection) { return connection < 3 ? Error(ErrorKind::unavailable, "down") : refused; };
    EXPECT_EQ(make([](const Message&) {}).run_until_stopped().error().message(), "wrong password");
    script_.connections = 0;
    script_.connect = [&](int connection) { return connection == 1 ? Result<void>() : refused; };
    EXPECT_TRUE(runs_until(make([](const Message&) {}), [&] { return script_.connections > 5; }));
}

}  // namespace
}  // namespace nebis::messaging
