// SPDX-License-Identifier: Apache-2.0
#include "nebis/backlog.hpp"
#include "table.hpp"

#include <gtest/gtest.h>

#include <string>
#include <thread>
#include <vector>

// The index of UNKNOWN rows follows them wherever they go, and mends itself.
namespace {

using namespace nebis;
using nebis::test::acquired;
using nebis::test::begin_of;
using nebis::test::finish_of;
using nebis::test::is;
using nebis::test::overwrite;
using nebis::test::RedisServer;
using nebis::test::soon;
using nebis::test::Table;
using std::chrono::milliseconds;
namespace column = nebis::test::column;
using Kind = BeginOutcome::Kind;

constexpr const char* key = "k";

/// By the number of buckets.
class RedisStoreBacklog : public testing::TestWithParam<std::size_t> {
protected:
    RedisServer server;
    Table table{[this] {
        auto options = nebis::test::store_at(server.address());
        options.buckets = GetParam();
        return options;
    }()};

    Result<Backlog> backlog() const { return dynamic_cast<BacklogCensus&>(table.session()).backlog(soon()); }
    std::size_t open(RecordStatus status) const {
        const Backlog counted = backlog().value();
        std::size_t records = 0;
        for (const Backlog::Open& open : counted.open) records += open.status == status ? open.records : 0;
        return records;
    }
    std::size_t unknown() const { return open(RecordStatus::unknown); }
    std::int64_t indexed() const { return server.ask({"ZCARD", table.unknowns(key)}).integer; }

    Result<BeginOutcome> begin(std::uint64_t owner, void (*how)(BeginRequest&)) const {
        BeginRequest request = begin_of(key, owner);
        how(request);
        return table.begin(std::vector{request}).front();
    }
    /// An attempt whose lease is over.
    std::uint64_t abandoned() const {
        const auto begun = begin(1, [](BeginRequest& one) { one.lease_millis = 1; });
        EXPECT_TRUE(acquired(begun));
        std::this_thread::sleep_for(milliseconds(3));
        return begun->version;
    }
    std::uint64_t recovered() const {
        const std::uint64_t version = abandoned();
        EXPECT_EQ(table.session().recover({}, soon()).value().size(), 1U);
        return version;
    }
    bool finish(std::uint64_t version, RecordStatus status) const {
        const Response response{200, {}, "made", false};
        FinishRequest request = finish_of(key, version, response);
        request.status = status;
        return table.finish(request).value().applied;
    }
    void gone(std::uint64_t version) const { EXPECT_TRUE(table.session().purge(key, version, soon()).value()); }
};

TEST_P(RedisStoreBacklog, each_way_into_UNKNOWN_and_out_of_it_is_counted) {
    std::uint64_t version = recovered();
    EXPECT_EQ(unknown(), 1U) << "recovery";
    EXPECT_EQ(open(RecordStatus::processing), 0U);
    gone(version);
    EXPECT_EQ(unknown(), 0U) << "a purge";
    EXPECT_EQ(indexed(), 0);

    abandoned();
    EXPECT_TRUE(is(begin(2, [](BeginRequest& one) { one.lapse = true; }), Kind::unknown));
    EXPECT_EQ(unknown(), 1U) << "a duplicate that met it first";
    const auto again = begin(1, [](BeginRequest& one) { one.take_over_unknown = true; });
    ASSERT_TRUE(acquired(again));
    EXPECT_EQ(unknown(), 0U) << "a take-over";
    EXPECT_EQ(indexed(), 0);
    EXPECT_EQ(open(RecordStatus::processing), 1U);

    version = again->version;
    EXPECT_TRUE(finish(version, RecordStatus::unknown));
    EXPECT_EQ(unknown(), 1U) << "an attempt that can't tell";
    EXPECT_TRUE(finish(version, RecordStatus::unknown));
    EXPECT_EQ(unknown(), 1U) << "and says so twice";
    EXPECT_TRUE(finish(version, RecordStatus::success));
    EXPECT_EQ(unknown(), 0U) << "a word that settles it";
    EXPECT_EQ(indexed(), 0);
    gone(version);

    recovered();
    std::this_thread::sleep_for(milliseconds(3));
    const auto forgotten = begin(3, [](BeginRequest& one) { one.unknown_retention_millis = 1; });
    EXPECT_TRUE(is(forgotten, Kind::unknown)) << "its own retention lasts still";
    overwrite(server, table.row(key), column::expire, 1);
    ASSERT_TRUE(acquired(begin(3, [](BeginRequest& one) { one.unknown_retention_millis = 1; })));
    EXPECT_EQ(unknown(), 0U) << "one that was forgotten after `unknown-retention`";
    EXPECT_EQ(indexed(), 0);
}

TEST_P(RedisStoreBacklog, an_index_that_is_wrong_stops_nobody_and_mends_itself) {
    const std::string index = table.unknowns(key);
    std::uint64_t version = recovered();
    server.ask({"DEL", index});
    EXPECT_EQ(unknown(), 0U) << "as for a row whose index was lost";
    EXPECT_TRUE(is(table.begin(key, 2), Kind::unknown));
    EXPECT_EQ(unknown(), 1U) << "until its key is asked for";

    overwrite(server, table.row(key), column::status, 0);
    EXPECT_EQ(unknown(), 0U) << "taken further by somebody who doesn't know the index";
    EXPECT_EQ(indexed(), 0);
    overwrite(server, table.row(key), column::status, 4);
    EXPECT_TRUE(is(table.begin(key, 2), Kind::unknown));
    overwrite(server, table.row(key), column::version, 0);
    EXPECT_EQ(unknown(), 0U) << "a row that can't be trusted";
    EXPECT_EQ(indexed(), 1) << "may be mended";
    server.ask({"DEL", table.row(key)});
    EXPECT_EQ(unknown(), 0U);
    EXPECT_EQ(indexed(), 0) << "a row that is gone";

    server.ask({"ZADD", index, "1", "rubbish"});
    EXPECT_EQ(unknown(), 0U);
    server.ask({"DEL", index});
    server.ask({"SET", index, "rubbish"});
    version = recovered();
    const auto counted = backlog();
    ASSERT_FALSE(counted) << "half a count is none";
    EXPECT_EQ(counted.error().kind(), ErrorKind::misconfigured) << counted.error().text();
    EXPECT_TRUE(is(table.begin(key, 2), Kind::unknown));
    EXPECT_TRUE(finish(version, RecordStatus::success));
}

TEST_P(RedisStoreBacklog, an_incident_is_counted_up_to_the_bound_and_its_oldest_is_among_them) {
    const std::uint64_t version = recovered();
    // Younger copies of that row, in all buckets.
    const std::string later = std::to_string(version + 1'000'000);
    const auto copy = [&](const std::string& first, const std::string& last) {
        server.ask({"EVAL", R"lua(
            local row = redis.call('GET', KEYS[1])
            for i = ARGV[3], ARGV[4] do
                local member = redis.sha1hex(i) .. string.rep('0', 24)
                local bucket = ':{' .. ARGV[1] .. ':' .. string.format('%02x}', tonumber(member:sub(1, 2), 16) % ARGV[5])
                local name = 'idempotent:row' .. bucket .. ':' .. member
                redis.call('SET', name, row)
                redis.call('SETRANGE', name, 2, struct.pack('>I8', ARGV[2]))
                redis.call('SETRANGE', name, 95, member)
                redis.call('ZADD', 'idempotent:unknowns' .. bucket, ARGV[2], member)
            end)lua",
                    "1", table.row(key), table.name(), later, first, last, std::to_string(GetParam())});
    };
    const auto expect = [&](std::size_t records) {
        const auto before = std::chrono::system_clock::now().time_since_epoch();
        const auto counted = backlog().value().open;
        ASSERT_EQ(counted.size(), 1U);
        EXPECT_EQ(counted[0].records, records);
        EXPECT_GE(counted[0].oldest_millis,
                  std::chrono::duration_cast<milliseconds>(before).count() - static_cast<std::int64_t>(version / 1000));
    };
    expect(1);
    copy("1", std::to_string(BacklogCensus::most_rows - 1));
    expect(BacklogCensus::most_rows);
    copy("10000", "10999");
    expect(BacklogCensus::most_rows);
}

INSTANTIATE_TEST_SUITE_P(Buckets, RedisStoreBacklog, testing::Values(1, 7, 256), testing::PrintToStringParamName());

}  // namespace
