// SPDX-License-Identifier: Apache-2.0
// Messages that a consumer of release 0.2.0 has handled arrive again; see tests/compat/README.md.
#include "messaging/fixture.hpp"
#include "nebis/sqlite.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace nebis::test {
namespace {

std::vector<messaging::Message> messages_before_the_upgrade() {
    return {
        points("o1"),
        {.id = "订单-2", .body = "<order>2</order>", .headers = {{"type", "paid"}}},
        {.body = points("o3").body, .headers = {{"Idempotency-Key", " request-3 "}}},
        // Where release 0.2.0 found no id in these, their key is the order.
        {.body = points("o4").body},
        {.body = points("o5").body, .headers = {{"ce_id", "5"}, {"ce_source", "/shop"}}},
        {.body = points("o6").body, .headers = {{"id", "6"}, {"task", "add_points"}, {"retries", "1"}}},
        {.body = R"({"specversion": "1.0", "id": "7", "source": "/shop", "type": "paid", "order": "o7"})"},
        {.body = R"({"specversion": "1.0", "id": "8", "source": "/shop", "order": "o8"})", .headers = {{"id", "h8"}}},
    };
}

TEST(ConsumerUpgrade, messages_of_release_0_2_0_are_duplicates) {
    const std::string program = std::filesystem::canonical("/proc/self/exe").filename();
    const std::string kind = program.substr(0, program.find('_'));
    const std::string records = NEBIS_SOURCE_DIR "/tests/compat/0.2.0/data/" + kind + ".sqlite3";
    const Route route{"upgrade-orders", "upgrade-points"};
    const auto messages = messages_before_the_upgrade();
    broker().create(route.topic, {route.group});

    const TemporaryFolder folder;
    std::ifstream dump(records);
    const std::string statements = std::string{std::istreambuf_iterator<char>(dump), {}} +
                                   "UPDATE idempotent_record SET expire_time = (unixepoch() + 3600) * 1000";
    sqlite3* database = nullptr;
    sqlite3_open(folder.file("nebis.db").c_str(), &database);
    EXPECT_EQ(sqlite3_exec(database, statements.c_str(), nullptr, nullptr, nullptr), SQLITE_OK);
    sqlite3_close(database);

    const Engine engine = open_engine(write_configuration(folder, broker().settings()));
    broker().publish(route.topic, messages);
    const Running running(
        subscribe(engine, route,
                  {.operation = "points", .key = "#headers['Idempotency-Key'] ?: #parameters['id'] ?: #body.order"},
                  [](const messaging::Message& message) { ADD_FAILURE() << "ran again: " << message.body; }));
    EXPECT_TRUE(eventually([&] { return counted(engine, "acknowledged") >= std::ssize(messages); }));
}

}  // namespace
}  // namespace nebis::test
