// SPDX-License-Identifier: Apache-2.0
#include "nebis/kafka.hpp"

#include "messaging/fixture.hpp"
#include "messaging/kafka_broker.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace nebis::test {
namespace {

using messaging::Message;
using testing::ElementsAre;
using testing::HasSubstr;

class Kafka : public BrokerTest {
protected:
    static std::string server_file(const std::string& name) {
        return std::filesystem::path(kafka_broker().server().ca()).replace_filename(name);
    }
    static std::string sasl_server() {
        return "servers: ['localhost:" + std::to_string(kafka_broker().server().port() + 10000) + "'], ";
    }
    static std::string trust() { return "tls: {ca-file: " + server_file("cert.pem"); }
    static Message in_partition(int partition, const std::string& id) {
        Message message = points(id);
        message.order_group = static_cast<std::uint64_t>(partition) + 1;
        return message;
    }
    std::vector<std::int64_t> committed() const { return kafka_broker().committed(route_); }
};

TEST_F(Kafka, connects_with_sasl_or_a_certificate_and_needs_only_the_documented_rights) {
    const std::string dead_letter = route_.topic + "." + route_.group + ".dead-letter";
    kafka_broker().allow(RD_KAFKA_ACL_OPERATION_READ, RD_KAFKA_RESOURCE_GROUP, route_.group);
    kafka_broker().allow(RD_KAFKA_ACL_OPERATION_READ, RD_KAFKA_RESOURCE_GROUP, route_.group + ".dead-letter");
    kafka_broker().allow(RD_KAFKA_ACL_OPERATION_READ, RD_KAFKA_RESOURCE_TOPIC, route_.topic);
    for (const auto right : {RD_KAFKA_ACL_OPERATION_CREATE, RD_KAFKA_ACL_OPERATION_WRITE, RD_KAFKA_ACL_OPERATION_DELETE,
                             RD_KAFKA_ACL_OPERATION_READ})
        kafka_broker().allow(right, RD_KAFKA_RESOURCE_TOPIC, dead_letter);
    std::string port;
    std::ifstream(server_file("mtls-port")) >> port;
    const std::string login = sasl_server() + trust() + "}, user: app, password: app-secret";
    std::vector<std::string> accepted{login, "servers: ['localhost:" + port + "'], " + trust() +
                                                 ", cert-file: " + server_file("client.pem") +
                                                 ", key-file: " + server_file("client-key.pem") + "}"};
    const std::string scram = login + ", mechanism: SCRAM-SHA-512";
    if (rd_kafka_version() >= 0x02060100)
        accepted.push_back(scram);
    else
        EXPECT_THAT(refusal(scram), HasSubstr("SCRAM with Kafka 4 needs librdkafka 2.6.1"));
    policy_.key = "#body.order";
    int count = 0;
    for (const std::string& settings : accepted) {
        engine_ = open_engine(write_configuration(folder_, settings));
        const auto made = consumer(effects_.handler());
        ASSERT_TRUE(eventually([&] { return made.value().list_parked([](const Message&) {}).has_value(); }));
        publish({points("o" + std::to_string(++count)), {.body = "{}"}});
        {
            const Running running(made);
            ASSERT_TRUE(reaches("acknowledged", 1) && reaches("parked", 1)) << settings;
        }
        EXPECT_EQ(made->discard_parked([](const Message&) { return true; }).value(), 1U);
    }
}

TEST_F(Kafka, a_wrong_setting_ends_the_first_connection_with_its_remedy) {
    const std::string login = sasl_server() + trust() + "}, user: app, password: ";
    const std::string refused = refusal(login + "not-this-one");
    EXPECT_THAT(refused, HasSubstr("check user, password and mechanism under brokers.test"));
    EXPECT_THAT(refused, testing::Not(HasSubstr("not-this-one")));
    EXPECT_THAT(refusal(login + "app-secret"), HasSubstr("grant the rights"));
    EXPECT_THAT(refusal(sasl_server() + "tls: {enabled: true}, user: app, password: app-secret"),
                HasSubstr("check tls"));
    const std::string plain = "servers: ['" + kafka_broker().server().address() + "']";
    EXPECT_THAT(refusal(plain + ", properties: [enable.auto.offset.store=true]"), HasSubstr("unfinished messages"));
    EXPECT_THAT(refusal(plain + ", properties: [max.poll.records=5]"), HasSubstr("max.poll.records"));
    route_.topic = "no-such-topic";
    EXPECT_THAT(refusal(plain), HasSubstr("create the topic"));
}

TEST_F(Kafka, a_waiting_message_holds_back_its_partition_and_its_offset_but_no_other_partition) {
    engine_ = open_engine(file_, {"brokers.test.prefetch=16", "brokers.test.retry.max-attempts=100000"});
    std::vector<Message> messages;
    std::vector<std::string> expected;
    messages.reserve(40);
    for (int i = 0; i < 40; ++i) messages.push_back(in_partition(0, expected.emplace_back("a" + std::to_string(i))));
    publish(messages);
    std::atomic<bool> blocked = true;
    const Running running(consumer([&](const Message& message) {
        if (message.id == "a3" && blocked) throw NotExecuted("not yet");
        if (message.id != "b") effects_.add(message.id);
    }));
    ASSERT_TRUE(reaches("retried", 2));
    publish({in_partition(1, "b")});
    ASSERT_TRUE(eventually([&] { return committed() == std::vector<std::int64_t>{3, 1, 0}; }));
    EXPECT_THAT(effects_.all(), ElementsAre("a0", "a1", "a2"));
    blocked = false;
    ASSERT_TRUE(backlog_is(0));
    EXPECT_EQ(effects_.all(), expected);
}

TEST_F(Kafka, partitions_that_move_during_a_handler_are_not_committed_past_it) {
    for (const std::string strategy : {"range", "cooperative-sticky"}) {
        route_ = new_route();
        const std::string file = write_configuration(
            folder_, "servers: ['" + kafka_broker().server().address() +
                         "'], threads: 3, properties: [heartbeat.interval.ms=100, partition.assignment.strategy=" +
                         strategy + "]");
        engine_ = open_engine(file);
        const Engine other = open_engine(file);
        Effects effects;
        Hold hold;
        std::atomic<int> held = 0;
        const Running first(consumer([&](const Message& message) {
            ++held;
            hold.wait();
            effects.add(message.id);
        }));
        publish({in_partition(0, "a1"), in_partition(1, "b1"), in_partition(2, "c1")});
        EXPECT_TRUE(eventually([&] { return held == 3; }));
        publish({in_partition(0, "a2"), in_partition(1, "b2"), in_partition(2, "c2")});
        const Running second(subscribe(other, route_, policy_, effects.handler()));
        EXPECT_TRUE(eventually([&] { return counted(other, "retried") >= 2; })) << strategy;
        EXPECT_THAT(committed(), ElementsAre(0, 0, 0));
        EXPECT_TRUE(effects.all().empty());
        hold.open();
        ASSERT_TRUE(backlog_is(0));
        EXPECT_THAT(effects.all(), testing::UnorderedElementsAre("a1", "a2", "b1", "b2", "c1", "c2"));
    }
}

TEST_F(Kafka, the_record_key_is_no_id) {
    const Message keyed{.body = points("o1").body, .parameters = {{"key", "customer-7"}}};
    const auto event = [](const char* source) {
        return Message{.body = points("event").body, .headers = {{"ce_id", "1"}, {"ce_source", source}}};
    };
    publish({keyed, keyed, event("/north"), event("/north"), event("/south")});
    const Running running(consumer(effects_.handler()));
    ASSERT_TRUE(reaches("acknowledged", 5));
    EXPECT_THAT(effects_.all(), testing::UnorderedElementsAre("o1", "o1", "event", "event"));
}

TEST_F(Kafka, a_policy_can_take_the_record_key_of_parked_messages) {
    policy_.key = "#headers['message-id']";
    const Message keyed{.body = points("o1").body, .parameters = {{"key", "customer-7"}}};
    publish({keyed, keyed});
    {
        const Running running(consumer(effects_.handler()));
        ASSERT_TRUE(reaches("parked", 2));
    }
    const auto by_key =
        subscribe(engine_, route_, {.operation = "by-key", .key = "#parameters['key']"}, effects_.handler());
    EXPECT_EQ(by_key.value().resend_parked().value().finished, 2U);
    EXPECT_THAT(effects_.all(), ElementsAre("o1"));
    // A group without an offset finds them no more either.
    const kafka::Subscription fresh{route_.topic, "fresh", route_.topic + "." + route_.group + ".dead-letter", "test"};
    EXPECT_TRUE(parked(kafka::consumer(engine_, fresh, policy_, effects_.handler()).value()).empty());
}

TEST_F(Kafka, another_topic_is_a_mismatch_unless_it_is_a_retry_topic) {
    int decided = 0;
    for (const std::string topic : {"paid", "paid-retry-0", "refunded"}) {
        broker().create(topic, {});
        broker().publish(topic, {points("o1")});
        const Running running(subscribe(engine_, {topic, route_.group}, policy_, effects_.handler()));
        ASSERT_TRUE(topic == "refunded" ? reaches("parked", 1) : reaches("acknowledged", ++decided)) << topic;
    }
    EXPECT_THAT(effects_.all(), ElementsAre("o1"));
}

TEST_F(Kafka, a_parked_record_keeps_its_timestamp_and_its_nulls) {
    publish({{.id = "o1", .parameters = {{"tombstone", "true"}}, .json_headers = {{"shop", "null"}}}});
    const Running running(consumer([&](const Message& message) {
        effects_.add(std::string(message.parameter("timestamp")));
        throw Rejected("closed");
    }));
    std::vector<Message> found;
    ASSERT_TRUE(eventually([&] { return (found = parked(*running)).size() == 1; }));
    EXPECT_NE(found[0].parameter("timestamp"), "");
    EXPECT_EQ(found[0].parameter("timestamp"), effects_.all().at(0));
    EXPECT_EQ(found[0].parameter("tombstone"), "true");
    EXPECT_THAT(found[0].json_headers, ElementsAre(Header{"shop", "null"}));
}

TEST_F(Kafka, a_record_of_the_largest_size_can_be_parked) {
    publish({{.body = std::string(999'000, 'x')}});
    const Running running(consumer(effects_.handler()));
    std::vector<Message> found;
    ASSERT_TRUE(eventually([&] { return (found = parked(*running)).size() == 1; }));
    EXPECT_EQ(found[0].body.size(), 999'000U);
}

TEST_F(Kafka, a_rewind_beyond_the_retention_runs_only_the_backlog) {
    expect_safe_rewind([&] { kafka_broker().rewind(route_); });
}

TEST_F(Kafka, messages_without_an_id_run_and_keep_their_key_when_parked) { expect_ids_by_position(); }

using SlowKafka = Kafka;

TEST_F(SlowKafka, messages_of_real_producers_run_once) {
    ASSERT_EQ(shell("'" NEBIS_SOURCE_DIR "/tests/messaging/producers/publish' kafka " +
                    kafka_broker().server().address() + " " + route_.topic),
              0);
    const Running running(consumer([&](const Message& message) {
        effects_.add(message.body == "plain" || message.body == "spring" ? message.body : message.id);
    }));
    EXPECT_TRUE(reaches("acknowledged", 13));
    EXPECT_THAT(effects_.all(),
                testing::UnorderedElementsAre("/north binary", "/south binary", "/north structured",
                                              "/south structured", "spring", "spring", "plain", "plain"));
}

TEST(SlowCappedKafka, the_dead_letter_topic_gets_a_size_that_is_allowed) {
    KafkaBroker capped("kafka-capped");
    capped.create("orders", {});
    capped.publish("orders", {{.body = std::string(999'000, 'x')}});
    const TemporaryFolder folder;
    const Running running(subscribe(open_engine(write_configuration(folder, capped.settings())), {"orders", "points"},
                                    {.operation = "points"}, [](const Message&) { throw Rejected("closed"); }));
    ASSERT_TRUE(eventually([&] { return capped.backlog({"orders", "points"}) == 0; }));
    EXPECT_EQ(parked(*running).size(), 1U);
}

}  // namespace
}  // namespace nebis::test
