// SPDX-License-Identifier: Apache-2.0
#include "messages.hpp"
#include "messaging/fixture.hpp"
#include "messaging/rabbitmq_broker.hpp"
#include "nebis/parked.hpp"
#include "prefetch_window.hpp"
#include "support/metric.hpp"

#include <gmock/gmock.h>

#include <array>
#include <fstream>

namespace nebis::test {
namespace {

using messaging::Message;
using rabbitmq::bytes_of;
using rabbitmq::channel;
using testing::ElementsAre;
using testing::HasSubstr;

class RabbitMq : public BrokerTest {
protected:
    static std::string server_file(const std::string& name) {
        return std::filesystem::path(rabbitmq_broker().server().ca()).replace_filename(name);
    }
    static std::string tls_port() { return std::to_string(rabbitmq_broker().server().port() + 10000); }
    static void evaluate(const std::string& erlang) {
        // NOLINTNEXTLINE(cert-env33-c,concurrency-mt-unsafe): the test's own text
        ASSERT_EQ(std::system((server_file("ctl") + " -q eval '" + erlang + "' >/dev/null").c_str()), 0);
    }
    double broker_errors() const {
        return metric(engine_.metrics(), "nebis_broker_errors_total{operation=\"points\"}");
    }
    void declare(const std::string& queue, std::vector<amqp_table_entry_t> arguments) const {
        const auto admin = rabbitmq_broker().administrator();
        amqp_queue_delete(admin->get(), channel, bytes_of(queue), 0, 0);
        amqp_queue_declare(admin->get(), channel, bytes_of(queue), 0, 1, 0, 0,
                           {static_cast<int>(arguments.size()), arguments.data()});
        admin->check("declare").value();
        broker().create(route_.topic, {route_.group});
    }
    double held() const { return metric(engine_.metrics(), "nebis_messages_held{operation=\"points\"}"); }
    /// Rejects the next message, as another consumer might.
    void reject_one(bool requeue) const {
        const auto admin = rabbitmq_broker().administrator();
        ASSERT_TRUE(eventually([&] {
            return amqp_basic_get(admin->get(), channel, bytes_of(route_.group), 0).reply.id ==
                   AMQP_BASIC_GET_OK_METHOD;
        }));
        amqp_basic_reject(admin->get(), channel, 1, requeue ? 1 : 0);
    }
    static amqp_table_entry_t number(std::string_view name, int value) {
        return {bytes_of(name), {AMQP_FIELD_KIND_I32, {.i32 = value}}};
    }
};

TEST_F(RabbitMq, connects_with_tls_and_a_password_or_a_certificate) {
    const std::string trust = "tls: {ca-file: " + server_file("cert.pem");
    int count = 0;
    for (const std::string& login : {"user: app, password: app-secret, " + trust + "}",
                                     "mechanism: EXTERNAL, " + trust + ", cert-file: " + server_file("client.pem") +
                                         ", key-file: " + server_file("client-key.pem") + "}"}) {
        engine_ = open_engine(write_configuration(folder_, "servers: ['localhost:" + tls_port() + "'], " + login));
        publish({points("o" + std::to_string(++count)), {.body = "no key"}});
        const Running running(consumer(effects_.handler()));
        ASSERT_TRUE(reaches("acknowledged", 1) && reaches("parked", 1)) << login;
    }
    EXPECT_EQ(broker().backlog({route_.topic, route_.group + ".dead-letter"}), 2U);
}

TEST_F(RabbitMq, equal_messages_of_two_virtual_hosts_both_run) {
    const std::string address = rabbitmq_broker().server().address();
    std::size_t runs = 0;
    for (const std::string host : {"/", "tenant"}) {
        const auto admin =
            rabbitmq::Connection::open(
                {.servers = {address}, .user = "admin", .password = "admin-secret", .virtual_host = host}, false)
                .value();
        admin->ensure_queue(route_.group).value();
        amqp_basic_properties_t properties{};
        properties._flags = AMQP_BASIC_MESSAGE_ID_FLAG;
        properties.message_id = bytes_of("1");
        for (int copy = 0; copy < 2; ++copy)
            amqp_basic_publish(admin->get(), channel, amqp_empty_bytes, bytes_of(route_.group), 0, 0, &properties,
                               bytes_of(R"({"order":"1"})"));
        engine_ = open_engine(write_configuration(
            folder_,
            "servers: ['" + address + "'], user: admin, password: admin-secret, virtual-host: '" + host + "'"));
        const Running running(consumer(effects_.handler()));
        ASSERT_TRUE(reaches("acknowledged", 2)) << host;
        EXPECT_EQ(effects_.all().size(), ++runs) << host;
    }
}

TEST_F(RabbitMq, a_request_about_a_parked_message_waits_for_the_consumer_of_its_virtual_host) {
    const std::string address = rabbitmq_broker().server().address();
    const auto consume = [&](const std::string& host) {
        engine_ = open_engine(write_configuration(
            folder_,
            "servers: ['" + address + "'], user: admin, password: admin-secret, virtual-host: '" + host + "'"));
        return std::make_unique<Running>(consumer(effects_.handler()));
    };
    const auto listed = [&] { return list_parked(Admin(engine_), {}).value(); };
    std::size_t count = 0;
    for (const std::string host : {"/", "tenant"}) {
        const auto admin =
            rabbitmq::Connection::open(
                {.servers = {address}, .user = "admin", .password = "admin-secret", .virtual_host = host}, false)
                .value();
        admin->ensure_queue(route_.group).value();
        amqp_basic_publish(admin->get(), channel, amqp_empty_bytes, bytes_of(route_.group), 0, 0, nullptr,
                           bytes_of("no key"));
        const auto running = consume(host);
        ++count;
        ASSERT_TRUE(eventually([&] { return listed().size() == count; })) << host;
    }
    const std::vector<ParkedMessage> both = listed();
    ASSERT_EQ(both[0].virtual_host + " " + both[1].virtual_host, "/ tenant");
    const std::string request =
        request_parked_action(Admin(engine_), both, ParkedAction::discard, {.record_id = {}, .reason = "unwanted"})
            .value();
    const auto state = [&](ParkedMessage message) {
        return check_parked_action(Admin(engine_), request, message).value();
    };

    auto running = consume("/");
    ASSERT_TRUE(eventually([&] { return state(both[0]) == ParkedState::removed; }));
    running.reset();
    EXPECT_EQ(state(both[1]), ParkedState::queued);
    EXPECT_EQ(listed().at(0).last_result, "");
    running = consume("tenant");
    EXPECT_TRUE(eventually([&] { return state(both[1]) == ParkedState::removed; }));
}

TEST_F(RabbitMq, a_wrong_setting_ends_the_first_connection_with_its_remedy) {
    const std::string plain = "servers: ['" + rabbitmq_broker().server().address() + "'], user: app";
    const std::string refused = refusal(plain + ", password: not-this-one");
    EXPECT_THAT(refused, HasSubstr("check user, password and virtual-host under brokers.test"));
    EXPECT_THAT(refused, testing::Not(HasSubstr("not-this-one")));
    EXPECT_THAT(refusal(broker().settings() + ", virtual-host: shop"), HasSubstr("virtual host 'shop'"));
    EXPECT_THAT(refusal("servers: ['amqps://localhost:" + tls_port() + "'], user: app, password: app-secret"),
                HasSubstr("set tls.ca-file"));
    EXPECT_THAT(refusal(plain + ", mechanism: scram-sha-256"), HasSubstr("use plain or external"));
    route_.group = "no-such-queue";
    EXPECT_THAT(refusal(broker().settings()), HasSubstr("create the queue"));
}

TEST_F(RabbitMq, a_channel_that_times_out_during_a_handler_is_replaced_and_gets_no_old_tag) {
    evaluate("application:set_env([{rabbit, [{consumer_timeout, 200}, {channel_tick_interval, 100}]}]).");
    Hold hold;
    const Running running(consumer([&](const Message& message) {
        hold.wait();
        effects_.add(message.id);
    }));
    publish({points("o1")});
    EXPECT_TRUE(hold.reached());
    EXPECT_TRUE(eventually([&] { return broker_errors() >= 1; }));
    evaluate("application:unset_env(rabbit, consumer_timeout).");
    hold.open();
    ASSERT_TRUE(reaches("acknowledged", 2));  // the lost delivery and the new one
    publish({points("o2")});
    ASSERT_TRUE(eventually([&] { return effects_.all().size() >= 2; }));
    EXPECT_THAT(effects_.all(), ElementsAre("o1", "o2"));
    std::ifstream file(server_file("log"));
    const std::string log{std::istreambuf_iterator<char>(file), {}};
    EXPECT_THAT(log, testing::Not(HasSubstr("unknown delivery tag")));
}

TEST_F(RabbitMq, retries_do_not_use_up_the_delivery_limit_of_a_quorum_queue) {
    declare(route_.group, {rabbitmq::text_entry("x-queue-type", "quorum"), number("x-delivery-limit", 1)});
    std::atomic<int> runs = 0;
    const Running running(consumer([&](const Message&) {
        if (++runs < 3) throw NotExecuted("not yet");
    }));
    publish({points("o1")});
    EXPECT_TRUE(reaches("acknowledged", 1));
}

TEST_F(RabbitMq, another_routing_key_is_a_mismatch_but_a_trip_through_a_retry_queue_is_not) {
    const std::string retry = route_.group + ".retry";
    const auto default_exchange = rabbitmq::text_entry("x-dead-letter-exchange", "");
    declare(route_.group, {default_exchange, rabbitmq::text_entry("x-dead-letter-routing-key", retry)});
    declare(retry, {default_exchange, rabbitmq::text_entry("x-dead-letter-routing-key", route_.group),
                    number("x-message-ttl", 1)});
    const Message paid = points("o1");
    publish({paid, paid});
    reject_one(false);
    const Running running(consumer(effects_.handler()));
    ASSERT_TRUE(reaches("acknowledged", 2));
    amqp_basic_properties_t properties{};
    properties._flags = AMQP_BASIC_MESSAGE_ID_FLAG;
    properties.message_id = bytes_of(paid.id);
    const auto admin = rabbitmq_broker().administrator();
    amqp_basic_publish(admin->get(), channel, bytes_of(route_.topic), bytes_of("order.refunded"), 0, 0, &properties,
                       bytes_of(paid.body));
    EXPECT_TRUE(reaches("parked", 1));
    EXPECT_THAT(effects_.all(), ElementsAre("o1"));
}

TEST_F(RabbitMq, a_message_that_fails_while_others_succeed_is_poison) {
    engine_ = open_engine(file_, {"brokers.test.retry.max-attempts=2"});
    std::atomic<int> failures = 0;
    const Running running(consumer([&](const Message& message) {
        if (message.id != "o0") return;
        ++failures;
        throw NotExecuted("no such account");
    }));
    publish(orders(10));
    ASSERT_TRUE(reaches("parked", 1) && reaches("acknowledged", 9));
    EXPECT_LT(failures, 10);  // the limit for failures that do not count
}

TEST_F(RabbitMq, the_prefetch_shrinks_after_a_time_out_and_no_message_is_lost) {
    evaluate("application:set_env([{rabbit, [{consumer_timeout, 2000}, {channel_tick_interval, 100}]}]).");
    declare(route_.group, {rabbitmq::text_entry("x-queue-type", "quorum")});
    publish(orders(250));
    Hold hold;
    const Running running(consumer([&](const Message& message) {
        hold.wait();
        effects_.add(message.id);
    }));
    EXPECT_TRUE(eventually([&] { return broker_errors() >= 3 && held() == 1; }));
    hold.open();
    evaluate("application:unset_env(rabbit, consumer_timeout).");
    EXPECT_TRUE(eventually([&] { return effects_.all().size() == 250; }));
    EXPECT_EQ(counted(engine_, "parked"), 0);
}

TEST_F(RabbitMq, a_message_is_parked_before_the_default_delivery_limit) {
    declare(route_.group, {rabbitmq::text_entry("x-queue-type", "quorum")});
    publish({points("o1")});
    for (int i = 0; i < 16; ++i) reject_one(true);
    const auto admin = rabbitmq_broker().administrator();
    const auto* version =
        rabbitmq::find_field(*amqp_get_server_properties(admin->get()), "version", AMQP_FIELD_KIND_UTF8);
    const Running running(consumer(effects_.handler()));
    if (!rabbitmq::view_of(version->value.bytes).starts_with("3.")) {  // RabbitMQ 3 has no such limit
        std::vector<Message> found;
        ASSERT_TRUE(eventually([&] { return (found = parked(*running)).size() == 1; }));
        EXPECT_EQ(found[0].header("nebis-reason"), "delivery-limit");
        EXPECT_TRUE(eventually([&] { return running->resend_parked().value().finished == 1; }));
    }
    ASSERT_TRUE(reaches("acknowledged", 1));
    EXPECT_THAT(effects_.all(), ElementsAre("o1"));
}

TEST(RabbitMqPrefetch, grows_again_only_while_messages_finish_quickly) {
    rabbitmq::PrefetchWindow window(1, 256);
    window.timed_out(256, std::chrono::minutes(30));
    for (int i = 0; i < 1000; ++i) window.acknowledged(std::chrono::minutes(10));
    EXPECT_EQ(window.size(), 32U);
    for (int i = 0; i < 1000; ++i) window.acknowledged(std::chrono::seconds(1));
    EXPECT_EQ(window.size(), 256U);
}

TEST_F(RabbitMq, a_message_stays_in_its_queue_while_it_cannot_be_parked) {
    const std::string dead_letter = route_.group + ".dead-letter";
    declare(dead_letter, {number("x-max-length", 0), rabbitmq::text_entry("x-overflow", "reject-publish")});
    publish({{.body = "no key"}, points("o1")});
    {
        const Running running(consumer(effects_.handler()));
        ASSERT_TRUE(reaches("acknowledged", 1));
        ASSERT_TRUE(eventually([&] { return broker_errors() >= 2; }));
    }
    EXPECT_TRUE(backlog_is(1));
    const Running running(consumer(effects_.handler()));
    declare(dead_letter, {});
    EXPECT_TRUE(eventually([&] { return parked(*running).size() == 1; }));
}

TEST_F(RabbitMq, a_parked_message_neither_expires_nor_loses_its_properties) {
    amqp_table_entry_t shop = number("shop", 3);
    std::array headers{number("sequence", -7),
                       amqp_table_entry_t{bytes_of("origin"), {AMQP_FIELD_KIND_TABLE, {.table = {1, &shop}}}}};
    amqp_basic_properties_t properties{};
    properties._flags =
        AMQP_BASIC_EXPIRATION_FLAG | AMQP_BASIC_USER_ID_FLAG | AMQP_BASIC_HEADERS_FLAG | AMQP_BASIC_TYPE_FLAG;
    properties.expiration = bytes_of("600000");
    properties.user_id = bytes_of("admin");
    properties.type = bytes_of("paid");
    properties._flags |= AMQP_BASIC_REPLY_TO_FLAG | AMQP_BASIC_TIMESTAMP_FLAG;
    properties.reply_to = bytes_of("replies");
    properties.timestamp = 1700000000;
    properties.headers = {2, headers.data()};
    rabbitmq_broker().administrator()->publish(route_.group, properties, "").value();
    const Running running(consumer(effects_.handler()));
    std::vector<Message> found;
    ASSERT_TRUE(eventually([&] { return (found = parked(*running)).size() == 1; }));
    EXPECT_EQ(found[0].header("nebis-expiration"), "600000");
    EXPECT_EQ(found[0].header("nebis-user-id"), "admin");
    EXPECT_EQ(found[0].header("sequence"), "-7");
    EXPECT_THAT(found[0].json_headers, ElementsAre(Header{"origin", R"({"shop":3})"}));
    EXPECT_EQ(found[0].parameter("reply-to"), "replies");
    EXPECT_EQ(found[0].parameter("timestamp"), "1700000000");
    EXPECT_EQ(found[0].parameter("type"), "paid");
    EXPECT_EQ(found[0].parameter("routing-key"), route_.group);
}

TEST_F(RabbitMq, a_consumer_returns_to_a_queue_that_is_deleted_and_declared_again) {
    const Running running(consumer(effects_.handler()));
    ASSERT_TRUE(eventually([&] { return running->connected(); }));
    declare(route_.group, {});
    publish({points("o1")});
    EXPECT_TRUE(reaches("acknowledged", 1));
}

TEST_F(RabbitMq, reviews_do_not_use_up_the_delivery_limit_of_a_dead_letter) {
    declare(route_.group + ".dead-letter",
            {rabbitmq::text_entry("x-queue-type", "quorum"), number("x-delivery-limit", 10)});
    publish({{.body = "no key"}});
    const Running running(consumer(effects_.handler()));
    for (int i = 0; i < 13; ++i) ASSERT_TRUE(eventually([&] { return !parked(*running).empty(); })) << i;
}

using SlowRabbitMq = RabbitMq;

TEST_F(SlowRabbitMq, messages_of_real_producers_run_once) {
    ASSERT_EQ(shell("'" NEBIS_SOURCE_DIR "/tests/messaging/producers/publish' rabbitmq " +
                    rabbitmq_broker().server().address() + " " + route_.group),
              0);
    const Running running(
        consumer([&](const Message& message) { effects_.add(message.body == "spring" ? message.body : message.id); }));
    EXPECT_TRUE(reaches("acknowledged", 15));
    EXPECT_THAT(effects_.all(),
                testing::UnorderedElementsAre("/north binary", "/south binary", "/north structured",
                                              "/south structured", "spring", "spring", "task-1", "task-1 retries=1"));
}

#ifdef NEBIS_HAS_EXAMPLE
TEST_F(RabbitMq, the_example_prints_what_it_promises) {
    const std::string examples = NEBIS_SOURCE_DIR "/examples/";
    const std::string program = std::filesystem::canonical("/proc/self/exe").replace_filename("example_messaging");
    const std::string command = "NEBIS_TEST_RABBITMQ=" + rabbitmq_broker().server().address() + " '" + examples +
                                "expect' '" + examples + "messaging' '" + examples + "messaging/show' '" + program +
                                "'";
    EXPECT_EQ(std::system(command.c_str()), 0);  // NOLINT(cert-env33-c,concurrency-mt-unsafe): the test's own text
}
#endif

}  // namespace
}  // namespace nebis::test
