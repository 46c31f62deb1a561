// SPDX-License-Identifier: Apache-2.0
// What must hold for the consumer of every broker, against the real one.
#include "messaging/fixture.hpp"
#include "nebis/sqlite.hpp"

#include <gmock/gmock.h>

#include <csignal>
#include <future>

namespace nebis::test {
namespace {

using messaging::Message;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::UnorderedElementsAre;

using AnyBroker = BrokerTest;

TEST_F(AnyBroker, copies_of_a_message_have_one_effect_and_are_all_acknowledged) {
    std::vector<Message> messages;
    messages.reserve(600);
    for (int i = 0; i < 600; ++i) messages.push_back(points("o" + std::to_string(i < 300 ? i / 2 : i % 200)));
    publish(messages);
    {
        const Running running(consumer(effects_.handler()));
        ASSERT_TRUE(reaches("acknowledged", 600));
        EXPECT_THAT(engine_.metrics(), HasSubstr("nebis_consumers_connected{operation=\"points\"} 1"));
    }
    const auto ran = effects_.all();
    EXPECT_EQ(ran.size(), 200U);
    EXPECT_EQ(std::set(ran.begin(), ran.end()).size(), 200U);
    EXPECT_TRUE(backlog_is(0));
}

TEST_F(AnyBroker, each_group_has_its_own_keys) {
    broker().create("fan-out", {"fan-out-a", "fan-out-b"});
    broker().publish("fan-out", {points("o1")});
    const Running first(subscribe(engine_, {"fan-out", "fan-out-a"}, policy_, effects_.handler()));
    const Running second(subscribe(engine_, {"fan-out", "fan-out-b"}, policy_, effects_.handler()));
    ASSERT_TRUE(reaches("acknowledged", 2));
    EXPECT_THAT(effects_.all(), ElementsAre("o1", "o1"));
}

TEST_F(AnyBroker, a_key_expression_reads_body_and_headers) {
    policy_.key = "#body.order + ':' + #headers['shop']";
    const auto from = [](const char* id, const char* shop) {
        return Message{.id = id, .body = points("o1").body, .headers = {{"shop", shop}}};
    };
    publish({from("a", "north"), from("b", "north"), from("c", "south")});
    const Running running(consumer(effects_.handler()));
    ASSERT_TRUE(reaches("acknowledged", 3));
    EXPECT_THAT(effects_.all(), ElementsAre("o1", "o1"));
}

TEST_F(AnyBroker, two_events_with_one_key_and_body_are_a_mismatch) {
    const auto event = [](const char* type) {
        return Message{.body = points("o1").body, .headers = {{"Idempotency-Key", "request-1"}, {"ce_type", type}}};
    };
    const Running running(consumer(effects_.handler()));
    publish({event("paid"), event("paid")});
    ASSERT_TRUE(reaches("acknowledged", 2));
    publish({event("refunded")});
    EXPECT_TRUE(reaches("parked", 1));
    EXPECT_THAT(effects_.all(), ElementsAre("o1"));
}

TEST_F(AnyBroker, what_cannot_run_is_parked_with_its_reason_and_blocks_nothing) {
    policy_.key = "#body.order";
    std::atomic<int> poison_runs = 0;
    const Running running(consumer([&](const Message& message) {
        const std::string order = message.text("/order").value();
        if (order == "poison") ++poison_runs;
        if (order == "poison") throw NotExecuted("no such account \xff");
        if (order == "refused") throw Rejected("the account is closed");
        effects_.add(order);
    }));
    publish({points("o1")});
    ASSERT_TRUE(reaches("acknowledged", 1));
    const Message keyless{.body = "{}", .headers = {{"shop", "北"}}};
    publish({keyless, points("o1", 99), points("poison"), points("refused"), points("o2")});
    ASSERT_TRUE(reaches("acknowledged", 2));
    std::map<std::string, Message> found;
    ASSERT_TRUE(eventually([&] {
        for (const Message& one : parked(*running)) found[std::string(one.header("nebis-reason"))] = one;
        return found.size() == 4;
    }));
    EXPECT_THAT(effects_.all(), ElementsAre("o1", "o2"));
    // While no other message succeeds, up to five times `max-attempts` failures do not count.
    EXPECT_THAT(poison_runs.load(), testing::AllOf(testing::Ge(3), testing::Le(3 + 5 * 3)));
    EXPECT_EQ(found["key-missing"].body, keyless.body);
    EXPECT_EQ(found["key-missing"].header("shop"), "北");
    EXPECT_EQ(found["mismatch"].body, points("o1", 99).body);
    EXPECT_THAT(std::string(found["poison"].header("nebis-detail")), HasSubstr("no such account"));
    EXPECT_EQ(found["rejected"].header("nebis-detail"), "the account is closed");

    const auto mismatches = [](const Message& one) { return one.header("nebis-reason") == "mismatch"; };
    EXPECT_EQ(running->discard_parked(mismatches).value(), 1U);
    EXPECT_TRUE(eventually([&] { return parked(*running).size() == 3; }));
}

TEST_F(AnyBroker, an_unknown_outcome_is_parked_and_runs_again_only_after_it_is_settled) {
    std::atomic<bool> broken = true;
    const Running running(consumer([&](const Message& message) {
        if (broken) throw OutcomeUnknown("the ledger timed out");
        effects_.add(message.text("/order").value());
    }));
    publish({points("happened"), points("lost")});
    ASSERT_TRUE(eventually([&] { return parked(*running).size() == 2; }));
    broken = false;
    EXPECT_EQ(running->resend_parked().value().finished, 0U);

    std::vector<Message> messages;
    ASSERT_TRUE(eventually([&] { return (messages = parked(*running)).size() == 2; }));
    for (const Message& message : messages) {
        EXPECT_EQ(message.header("nebis-reason"), "outcome-unknown");
        const bool happened = message.text("/order").value() == "happened";
        const auto outcome = happened ? Resolution::Kind::happened : Resolution::Kind::did_not_happen;
        EXPECT_TRUE(running->settle(message, outcome, "checked the ledger").value());
    }
    std::size_t finished = 0;
    ASSERT_TRUE(eventually([&] { return (finished += running->resend_parked().value().finished) == 2; }));
    EXPECT_THAT(effects_.all(), ElementsAre("lost"));
    EXPECT_TRUE(parked(*running).empty());
}

TEST_F(AnyBroker, a_copy_waits_unacknowledged_while_another_process_runs_the_first) {
    const Engine other = open_engine(file_);
    Hold hold;
    const auto first = subscribe(other, route_, policy_, [&](const Message&) { hold.wait(); }).value();
    // The copy as the consumer sees it, because a broker may add to the id.
    Message copy;
    {
        const TemporaryFolder scratch;
        const Engine reader = open_engine(write_configuration(scratch, broker().settings()));
        const Running running(subscribe(reader, route_, policy_, [&](const Message& message) { copy = message; }));
        publish({points("o1")});
        ASSERT_TRUE(eventually([&] { return counted(reader, "acknowledged") == 1; }));
    }
    auto owner = std::async(std::launch::async, [&] { return first.processor().process(copy); });
    ASSERT_TRUE(hold.reached());
    publish({points("o1")});
    {
        const Running running(consumer(effects_.handler()));
        ASSERT_TRUE(reaches("retried", 5));  // more than max-attempts
        EXPECT_EQ(counted(engine_, "acknowledged") + counted(engine_, "parked"), 0);
    }
    EXPECT_TRUE(backlog_is(1));
    const Running running(consumer(effects_.handler()));
    hold.open();
    EXPECT_EQ(owner.get().action, messaging::Action::acknowledge);
    ASSERT_TRUE(reaches("acknowledged", 1));
    EXPECT_TRUE(effects_.all().empty());
}

TEST_F(AnyBroker, messages_wait_for_an_unavailable_store) {
    policy_.budget = std::chrono::milliseconds(100);
    engine_ = open_engine(file_, {"breaker.open-millis=100", "datasources.primary.busy-timeout-millis=50"});
    const Running running(consumer(effects_.handler()));
    const auto writer = sqlite::Database(folder_.file("nebis.db")).borrow(Deadline::max()).value();
    ASSERT_TRUE(eventually(
        [&] { return sqlite3_exec(writer.get(), "BEGIN IMMEDIATE", nullptr, nullptr, nullptr) == SQLITE_OK; }));
    publish({points("o1")});
    ASSERT_TRUE(reaches("retried", 5));
    EXPECT_TRUE(effects_.all().empty());
    sqlite3_exec(writer.get(), "ROLLBACK", nullptr, nullptr, nullptr);
    ASSERT_TRUE(reaches("acknowledged", 1));
    EXPECT_THAT(effects_.all(), ElementsAre("o1"));
    EXPECT_EQ(counted(engine_, "parked"), 0);
}

TEST_F(AnyBroker, an_atomic_handler_that_fails_leaves_nothing_and_runs_again) {
    const auto database = sqlite::Database::open(engine_).value();
    const auto sql = [](sqlite3* connection, const char* text) {
        if (sqlite3_exec(connection, text, nullptr, nullptr, nullptr) != SQLITE_OK) throw std::runtime_error(text);
        return sqlite3_changes(connection);
    };
    sql(database.borrow(Deadline::max()).value().get(), "CREATE TABLE points (amount)");
    std::atomic<int> runs = 0;
    const Running running(consumer(sqlite::atomic(database, [&](const Message&, sqlite3* transaction) {
        sql(transaction, "INSERT INTO points VALUES (10)");
        if (++runs == 1) throw std::runtime_error("after the insert");
    })));
    publish({points("o1"), points("o1"), points("o2")});
    ASSERT_TRUE(reaches("acknowledged", 3));
    EXPECT_EQ(sql(database.borrow(Deadline::max()).value().get(), "UPDATE points SET amount = 0"), 2);
}

TEST_F(AnyBroker, sigterm_finishes_the_running_message_and_gives_the_others_back) {
    engine_ = open_engine(file_, {"brokers.test.prefetch=4"});
    std::vector<Message> messages;
    messages.reserve(20);
    for (int i = 0; i < 20; ++i) messages.push_back(points("o" + std::to_string(i)));
    publish(messages);
    Hold hold;
    const auto held = consumer([&](const Message& message) {
                          hold.wait();
                          effects_.add(message.id);
                      }).value();
    auto ended = std::async(std::launch::async, [&] { return held.run(); });
    EXPECT_TRUE(hold.reached());
    EXPECT_THAT(engine_.metrics(), testing::ContainsRegex("nebis_messages_held.operation=\"points\". [1-4]\n"));
    EXPECT_EQ(std::raise(SIGTERM), 0);
    hold.open();
    EXPECT_TRUE(ended.get());
    EXPECT_EQ(effects_.all().size(), 1U);
    EXPECT_TRUE(backlog_is(19));
}

TEST_F(AnyBroker, a_consumer_outlives_a_broker_that_is_killed_while_a_handler_runs) {
    Hold hold;
    const Running running(consumer([&](const Message& message) {
        hold.wait();
        effects_.add(message.text("/order").value());
    }));
    publish({points("o1")});
    ASSERT_TRUE(hold.reached());
    broker().restart();
    hold.open();
    publish({points("o1"), points("o2")});
    ASSERT_TRUE(eventually([&] { return effects_.all().size() >= 2 && broker().backlog(route_) == 0; },
                           std::chrono::seconds(90)));
    EXPECT_THAT(effects_.all(), UnorderedElementsAre("o1", "o2"));
    EXPECT_EQ(counted(engine_, "parked"), 0);
}

}  // namespace
}  // namespace nebis::test
