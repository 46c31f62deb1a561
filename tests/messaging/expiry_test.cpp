// SPDX-License-Identifier: Apache-2.0
// Messages that outlive their records, and the ids that producers give them.
#include "admin/consumers/crash_counter.hpp"
#include "identify/message_expiry.hpp"
#include "identify/message_ids.hpp"
#include "messaging/without_broker.hpp"
#include "nebis/sqlite.hpp"
#include "support/eventually.hpp"

#include <gmock/gmock.h>

#include <list>

namespace nebis::messaging {
namespace {

class MessageExpiry : public testing::Test {
protected:
    Processor start() {
        return Processor::make(engine_, "group", policy_, [this](const Message&) { ++runs_; }).value();
    }
    static Message at(std::int64_t offset, std::int64_t timestamp = 1) {
        return {.id = std::to_string(offset), .log_offset = LogOffset{"orders/0", offset, timestamp, true}};
    }
    /// Handles the offsets in a process of their own, and waits until their records have expired.
    void handle_long_ago(const std::vector<std::int64_t>& offsets) {
        const Processor processor = start();
        for (const std::int64_t offset : offsets) ASSERT_EQ(processor.process(at(offset)).action, Action::acknowledge);
        processor.save_offsets().value();
        const auto until = std::chrono::system_clock::now() + 2 * *policy_.retention;
        ASSERT_TRUE(test::eventually([&] { return std::chrono::system_clock::now() > until; }));
        runs_ = 0;
    }

    test::TemporaryFolder folder_;
    Engine engine_ = test::sqlite_engine(folder_).value();
    Policy policy_{.operation = "points", .retention = std::chrono::milliseconds(100)};
    int runs_ = 0;
};

TEST_F(MessageExpiry, a_rewind_is_parked_and_an_old_backlog_runs) {
    handle_long_ago({0, 1});
    EXPECT_EQ(start().process(at(1)).reason, "expired");
    engine_.clean_now().value();
    const Message old = at(1), backlog = at(2);
    const auto decisions = start().process(std::vector<Try>{{&old}, {&backlog}}, {.claim_together = true});
    EXPECT_EQ(decisions[0].reason, "expired");
    EXPECT_EQ(decisions[1].action, Action::acknowledge);
    EXPECT_EQ(runs_, 1);
}

TEST_F(MessageExpiry, offsets_before_an_upgrade_or_a_crash_count_as_handled) {
    handle_long_ago({10});
    handle_long_ago({20});
    EXPECT_EQ(start().process(at(5)).reason, "expired");
    EXPECT_EQ(start().process(at(15)).reason, "expired");
}

TEST_F(MessageExpiry, a_topic_that_was_created_again_runs) {
    handle_long_ago({0, 1});
    const auto now = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
    const Processor processor = start();
    for (const int offset : {0, 1}) EXPECT_EQ(processor.process(at(offset, now)).action, Action::acknowledge);
}

TEST_F(MessageExpiry, a_late_resend_runs_only_if_the_message_had_no_effect) {
    handle_long_ago({0, 1});
    const auto parked_as = [](const char* reason) {
        return Message{.id = "0", .headers = {{"nebis-reason", reason}, {"nebis-operation", "points"}}};
    };
    EXPECT_EQ(start().process(parked_as("outcome-unknown")).reason, "expired");
    EXPECT_EQ(start().process(parked_as("poison")).action, Action::acknowledge);
    EXPECT_EQ(runs_, 1);
}

TEST_F(MessageExpiry, a_rewind_within_the_retention_is_a_duplicate) {
    policy_.retention = std::chrono::hours(1);
    start().process(at(0));
    const Processor upgraded = start();
    upgraded.process(at(1));
    upgraded.save_offsets().value();
    EXPECT_EQ(start().process(at(0)).action, Action::acknowledge);
    EXPECT_EQ(runs_, 2);
}

TEST(HandledRanges, joining_keeps_every_offset) {
    std::vector<identify::HandledRange> ranges;
    for (std::int64_t i = 0; i < 200; ++i) {
        ranges.push_back({10 * i, 10 * i + 5, i, 1 + i});
        identify::join_ranges(ranges, 1'000);
    }
    EXPECT_EQ(ranges.size(), 64U);
    for (std::int64_t i = 0; i < 200; ++i) EXPECT_TRUE(identify::may_have_expired(ranges, 10 * i + 5, i, 1 + i, {}));
    EXPECT_FALSE(identify::may_have_expired(ranges, 1'996, 0, 1'000, {}));
}

TEST(MessageCrashes, runs_without_an_end_count_with_claim_inside) {
    const test::TemporaryFolder folder;
    const Engine engine = test::sqlite_engine(folder).value();
    const auto fail = [](const Message&, sqlite3*) { throw NotExecuted("not yet"); };
    const auto processor = Processor::make(engine, "group", {.operation = "points", .claim = Claim::inside},
                                           sqlite::atomic(sqlite::Database::open(engine).value(), fail))
                               .value();
    const Message message{.id = "o1", .redelivered = true};
    for (int i = 0; i < 6; ++i) EXPECT_EQ(processor.process(message).reason, "failed");
    std::list<admin::CrashCounter> unfinished;
    for (int i = 0; i < 4; ++i) unfinished.emplace_back(engine, processor.operation(), processor.request(message));
    EXPECT_EQ(processor.process(message).reason, "poison");
}

TEST(MessageIds, follow_the_producers_conventions) {
    const auto id = [](const std::vector<Header>& headers, std::string_view body = {}) {
        return identify::message_id({.headers = headers, .body = body, .position = "place"}).id;
    };
    EXPECT_EQ(id({{"id", "2"}, {"MessageId", "1"}}), "1");
    for (const char* prefix : {"ce_", "ce-", "cloudEvents_", "cloudEvents:"})
        EXPECT_EQ(id({{std::string(prefix) + "id", "1"}, {std::string(prefix) + "source", "/shop"}}), "/shop 1");
    EXPECT_EQ(id({}, R"({"specversion": "1.0", "id": "1", "source": "/shop"})"), "/shop 1");
    EXPECT_EQ(id({}, R"({"id": "1", "source": "/shop", "data": {"specversion": "1.0"}})"), "place");
    EXPECT_EQ(id({}, R"({"specversion": "1.0", "id": )"), "place");
    EXPECT_EQ(id({{"id", "1"}, {"task", "add"}, {"retries", "0"}}), "1");
    EXPECT_EQ(id({{"id", "1"}, {"task", "add"}, {"retries", "2"}}), "1 retries=2");
    EXPECT_EQ(id({{"id", "1"}, {"retries", "2"}}), "1");
}

TEST(MessageIds, a_retry_topic_keeps_the_first_position) {
    const std::vector<Header> moved{{"kafka_original-topic", "orders"},
                                    {"kafka_original-partition", std::string(3, '\0') + '\2'},
                                    {"kafka_original-offset", std::string(6, '\0') + "\1\xff"},
                                    {"kafka_original-timestamp", std::string(7, '\0') + '\7'}};
    EXPECT_EQ(identify::kafka_position("orders-retry/0@3", 9, moved), identify::kafka_position("orders/2@511", 7, {}));
}

TEST_F(MessageExpiry, a_celery_retry_with_the_same_key_is_no_duplicate) {
    policy_.retention = std::chrono::hours(1);
    const auto task = [](const char* retries) {
        return Message{.headers = {{"Idempotency-Key", "k"}, {"task", "add"}, {"retries", retries}}};
    };
    EXPECT_EQ(start().process(task("0")).action, Action::acknowledge);
    EXPECT_EQ(start().process(task("1")).reason, "mismatch");
}

}  // namespace
}  // namespace nebis::messaging
