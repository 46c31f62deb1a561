// SPDX-License-Identifier: Apache-2.0
#include "messaging/fixture.hpp"

#include <gmock/gmock.h>

#include <sys/wait.h>

#include <fstream>

namespace nebis::test {

std::string write_configuration(const TemporaryFolder& folder, const std::string& broker_settings) {
    std::ofstream(folder.file("nebis.yaml"))
        << "nebis:\n  idempotent:\n    log: {exception-text: true}\n    datasources:\n      primary: {driver: sqlite, "
           "path: "
        << folder.file("nebis.db") << ", create-schema: true}\n    brokers:\n      test: {" << broker_settings
        << ", retry: {max-attempts: 3, min-delay-millis: 20, max-delay-millis: 300}}\n";
    return folder.file("nebis.yaml");
}

Engine open_engine(const std::string& file, std::vector<std::string> sets) {
    return Engine::open(file, {.sets = std::move(sets)}).value();
}

Route new_route() {
    static int count = 0;
    const std::string number = std::to_string(++count);
    Route route{"orders-" + number, "points-" + number};
    broker().create(route.topic, {route.group});
    return route;
}

messaging::Message points(const std::string& id, int amount) {
    return {.id = id, .body = R"({"order": ")" + id + R"(", "points": )" + std::to_string(amount) + "}"};
}

std::vector<messaging::Message> orders(int count) {
    std::vector<messaging::Message> messages;
    messages.reserve(static_cast<std::size_t>(count));
    for (int i = 0; i < count; ++i) messages.push_back(points("o" + std::to_string(i)));
    return messages;
}

int counted(const Engine& engine, const std::string& action) {
    const std::string page = engine.metrics();
    const std::string name = "\nnebis_messages_total{operation=\"points\",action=\"" + action + "\"} ";
    const auto at = page.find(name);
    if (at == std::string::npos) throw std::runtime_error("no metric" + name);
    return static_cast<int>(std::stod(page.substr(at + name.size(), 24)));
}

std::vector<messaging::Message> parked(const messaging::Consumer& consumer) {
    std::vector<messaging::Message> found;
    consumer.list_parked([&](const messaging::Message& message) { found.push_back(message); }).value();
    return found;
}

int shell(const std::string& command) {
    const int status = std::system(command.c_str());  // NOLINT(cert-env33-c,concurrency-mt-unsafe): a test's own text
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

void BrokerTest::expect_safe_rewind(const std::function<void()>& rewind) {
    policy_.retention = std::chrono::milliseconds(500);
    publish(orders(6));
    {
        const Running running(consumer(effects_.handler()));
        ASSERT_TRUE(reaches("acknowledged", 6));
    }
    publish({points("backlog")});
    const auto expired = std::chrono::system_clock::now() + *policy_.retention;
    ASSERT_TRUE(eventually([&] { return std::chrono::system_clock::now() > expired; }));
    rewind();
    engine_ = open_engine(file_);
    const Running running(consumer(effects_.handler()));
    ASSERT_TRUE(reaches("parked", 6) && reaches("acknowledged", 1));
    EXPECT_EQ(effects_.all().size(), 7U);
    EXPECT_EQ(effects_.all().back(), "backlog");
}

void BrokerTest::expect_ids_by_position() {
    publish({{.body = "equal"}, {.body = "equal"}});
    const Running running(consumer([&](const messaging::Message& message) {
        effects_.add(message.id);
        throw Rejected("closed");
    }));
    std::vector<messaging::Message> copies;
    ASSERT_TRUE(eventually([&] { return (copies = parked(*running)).size() == 2; }));
    EXPECT_THAT(effects_.all(), testing::UnorderedElementsAre(copies[0].id, copies[1].id));
}

Running::Running(Result<messaging::Consumer> consumer)
    : consumer_(std::move(consumer).value()), thread_([this] {
          if (const auto ended = consumer_.run_until_stopped(); !ended) ADD_FAILURE() << ended.error().text();
      }) {}

Running::~Running() {
    consumer_.stop();
    thread_.join();
}

}  // namespace nebis::test
