// SPDX-License-Identifier: Apache-2.0
#include "messaging/without_broker.hpp"
#include "nebis/configuration.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace nebis::messaging {
namespace {

class BrokerSettings : public testing::Test {
protected:
    Result<Settings> read(const std::string& keys) const {
        const auto engine = test::sqlite_engine(folder_, "brokers: {main: {" + keys + "}}");
        return engine ? settings_of(*engine, "main") : engine.error();
    }
    std::string file(const std::string& name, const std::string& content) const {
        std::ofstream(folder_.file(name)) << content;
        return folder_.file(name);
    }

    test::TemporaryFolder folder_;
};

TEST_F(BrokerSettings, addresses_are_read_as_people_write_them) {
    EXPECT_THAT(read("servers: 'a:9092, b:9092'").value().servers, testing::ElementsAre("a:9092", "b:9092"));
    EXPECT_THAT(read("servers: [a, '[::1]', '[::1]:5672', 'amqp://b/']").value().servers,
                testing::ElementsAre("a", "[::1]", "[::1]:5672", "b"));
    EXPECT_FALSE(read("servers: ['amqp://a']").value().tls.enabled);
    EXPECT_TRUE(read("servers: ['SASL_SSL://a:9093']").value().tls.enabled);
}

TEST_F(BrokerSettings, numbers_take_units_and_secrets_come_from_files) {
    const Settings settings =
        read("servers: [a], timeout-millis: 2s, retry: {min-delay-millis: 1m}, user: app, password-file: " +
             file("password", "pass word \r\n") + ", properties: ['debug=cgrp,broker'], properties-file: " +
             file("client.properties", "\xEF\xBB\xBF# made by a console\r\n\r\nsasl.password = a=b\r\n"))
            .value();
    EXPECT_EQ(settings.timeout.count(), 2000);
    EXPECT_EQ(settings.retry.delay(4'000'000'000).count(), 60'000);
    EXPECT_EQ(settings.password, "pass word ");
    EXPECT_THAT(settings.properties,
                testing::ElementsAre(Header{"sasl.password", "a=b"}, Header{"debug", "cgrp,broker"}));
}

TEST_F(BrokerSettings, a_mistake_is_named_without_its_secret) {
    const std::vector<std::pair<std::string, std::string>> cases{
        {"user: app", "brokers.main.servers: is not set"},
        {"server: [a]", "servers"},
        {"servers: ['amqp://app:hunter2@a']", "move them to user and password"},
        {"servers: ['amqp://a/shop']", "move it to virtual-host"},
        {"servers: ['a:99999']", "is not an address"},
        {"servers: [a], prefetch: 0", "prefetch"},
        {"servers: [a], password: hunter2", "brokers.main.user"},
        {"servers: [a], user: a, password-file: " + folder_.path().string(), "cannot read"},
        {"servers: [a], tls: {ca-file: missing.pem}", "cannot read missing.pem"},
        {"servers: [a], properties: [ssl.key.password=hunter2]", "properties-file"},
        {"servers: [a], properties-file: " + file("broken", "a=b\nhunter2\n"), "line 2"},
    };
    for (const auto& [keys, expected] : cases) {
        const auto settings = read(keys);
        ASSERT_FALSE(settings) << keys;
        EXPECT_THAT(settings.error().text(), testing::HasSubstr(expected));
        EXPECT_THAT(settings.error().text(), testing::Not(testing::HasSubstr("hunter2")));
    }
}

TEST_F(BrokerSettings, the_standard_drivers_accept_the_keys_and_mask_the_password) {
    const auto path = file("nebis.yaml", "nebis: {idempotent: {brokers: {kafka: {servers: [a], password: hunter2}}}}");
    const std::string shown = Configuration::load(path, standard_drivers()).value().yaml();
    EXPECT_THAT(shown, testing::HasSubstr("brokers.kafka.password"));
    EXPECT_THAT(shown, testing::Not(testing::HasSubstr("hunter2")));
}

}  // namespace
}  // namespace nebis::messaging
