// SPDX-License-Identifier: Apache-2.0
// Input that the real server does not send, and settings.
#include "nebis/engine.hpp"
#include "nebis/starter.hpp"
#include "seata/connection.hpp"

#include <gmock/gmock.h>

#include <array>
#include <fstream>

namespace nebis::coordinators::seata {
namespace {

using namespace std::string_literals;

TEST(SeataProtocol, a_status_means_the_same_as_in_the_spring_starter) {
    constexpr std::array meanings{"committed", "rolled_back", "forgotten", "undecided"};
    std::ifstream table(NEBIS_SOURCE_DIR "/tests/integration/seata/statuses.txt");
    int code = 0;
    for (std::string name, meaning; table >> code >> name >> meaning;)
        EXPECT_EQ(meanings.at(static_cast<std::size_t>(meaning_of(static_cast<Status>(code)))), meaning) << name;
    EXPECT_GT(code, static_cast<int>(Status::finished));
}

TEST(SeataProtocol, refuses_frames_of_other_protocols_and_impossible_lengths) {
    const std::string good = frame(FrameKind::reply, 7, "abc");
    EXPECT_EQ(parse_frame_head(good).value().rest_size, 3U);
    const auto with = [&](std::size_t place, char byte) { return std::string(good).replace(place, 1, 1, byte); };
    for (const std::string& bad : {"HTTP/1.1 400 Bad"s, with(2, 2), with(3, 1), with(6, 15), with(8, 15), with(8, 20),
                                   with(10, 2), with(11, 1), good.substr(0, 15)}) {
        const auto head = parse_frame_head(bad);
        ASSERT_FALSE(head);
        EXPECT_EQ(head.error().code(), "seata-protocol");
    }
}

TEST(SeataProtocol, a_truncated_or_failed_reply_is_never_a_status) {
    const std::string committed = "\0\x08\x01\0\x09"s;
    EXPECT_EQ(parse_status_reply(MessageType::commit, committed).value(), Status::committed);
    EXPECT_FALSE(parse_status_reply(MessageType::rollback, committed));
    for (std::size_t size = 0; size < committed.size(); ++size)
        EXPECT_FALSE(parse_status_reply(MessageType::commit, committed.substr(0, size)));
    const auto failed = parse_status_reply(MessageType::commit, "\0\x08\0\0\x02no\0\x09"s);
    ASSERT_FALSE(failed);
    EXPECT_EQ(failed.error().detail(), "no");
}

TEST(SeataProtocol, refuses_an_xid_that_sql_cannot_quote) {
    EXPECT_EQ(parse_begin_reply("\0\x02\x01\0\0\x05"s + "a:1:2").value(), "a:1:2");
    EXPECT_FALSE(parse_begin_reply("\0\x02\x01\0\0\x05"s + "a:'\\2"));
    EXPECT_FALSE(parse_begin_reply("\0\x02\x01\0\0\x06"s + "a:1:2"));
}

/// Returns the error of opening an engine with this coordinator, or an empty text.
std::string seata_settings_error(const std::string& keys) {
    const auto engine = Engine::make({.drivers = standard_drivers(),
                                      .configuration = "nebis: {idempotent: {datasources: {primary: {driver: memory}}, "
                                                       "coordinators: {tc: {driver: seata, " +
                                                       keys + "}}}}",
                                      .options = {.sets = {}, .use_environment = false}});
    return engine ? "" : engine.error().text();
}

TEST(SeataSettings, errors_name_the_key) {
    using testing::HasSubstr;
    EXPECT_EQ(seata_settings_error("address: 'localhost, [::1]:8091,127.0.0.1:1'"), "");
    EXPECT_THAT(seata_settings_error("timeout-millis: 500"), HasSubstr("address is not set"));
    for (const std::string address : {"http://localhost:8091", "localhost:0", "[::1", ":8091", "localhost,,localhost"})
        EXPECT_THAT(seata_settings_error("address: '" + address + "'"), HasSubstr("is not `host:port`"));
    EXPECT_THAT(seata_settings_error("address: localhost, witness-datasources: [stock]"),
                HasSubstr("there is no data source 'stock'"));
    EXPECT_THAT(seata_settings_error("address: localhost, witness-datasources: primary"),
                HasSubstr("uses the driver 'memory'"));
    EXPECT_THAT(seata_settings_error("address: localhost, undo-log-table: 'undo log'"), HasSubstr("not a table name"));
}

}  // namespace
}  // namespace nebis::coordinators::seata
