// SPDX-License-Identifier: Apache-2.0
#include "table.hpp"

#include <gtest/gtest.h>

#include <string>
#include <thread>
#include <utility>
#include <vector>

// What somebody else wrote where our rows lie, and versions that must grow whatever the clock does.
namespace {

using namespace nebis;
using nebis::test::acquired;
using nebis::test::begin_of;
using nebis::test::finish_of;
using nebis::test::is;
using nebis::test::overwrite;
using nebis::test::owner_of;
using nebis::test::RedisServer;
using nebis::test::soon;
using nebis::test::Table;
using std::chrono::milliseconds;
namespace column = nebis::test::column;
using Kind = BeginOutcome::Kind;

const Response made{201, {}, "made", false};
constexpr std::uint64_t greatest = 9'007'199'253'740'991;  // as in common.lua

RedisServer& server() {
    static RedisServer one;
    return one;
}

constexpr const char* key = "secret-key-of-a-customer";

/// Nothing runs, nothing is told, and the key isn't shown.
template <class Outcome>
void expect_damaged(const Result<Outcome>& out, const std::string& how) {
    ASSERT_FALSE(out) << how;
    EXPECT_EQ(out.error().kind(), ErrorKind::corrupt) << how << ": " << out.error().text();
    EXPECT_EQ(out.error().code(), "record-damaged") << how;
    EXPECT_EQ(out.error().text().find("secret"), std::string::npos) << out.error().text();
    EXPECT_NE(out.error().text().find("is damaged"), std::string::npos) << out.error().text();
    EXPECT_FALSE(out.error().hint().empty());
}

/// The damaged row between two sound ones, in every kind of batch.
void expect_harmless(const Table& table, std::uint64_t version, const std::string& how) {
    expect_damaged(table.find(key), how);
    const auto begun = table.begin({begin_of("a", 2), begin_of(key, 2), begin_of("z", 2)});
    EXPECT_TRUE(is(begun[0], Kind::in_progress) && is(begun[2], Kind::finished)) << how;
    expect_damaged(begun[1], how);
    const auto renewed = table.renew({{"a", table.find("a")->record->version, owner_of(1), 60'000, false},
                                      {key, version, owner_of(1), 60'000, false}});
    EXPECT_EQ(renewed[0].value().kind, RenewOutcome::Kind::renewed) << how;
    expect_damaged(renewed[1], how);
    expect_damaged(table.finish(finish_of(key, version, made)), how);
    const auto cleaned = table.session().clean({}, soon());
    EXPECT_TRUE(cleaned) << how << ": " << cleaned.error().text();
    const auto recovered = table.session().recover({}, soon());
    EXPECT_TRUE(recovered && recovered->empty()) << how;
}

/// `damage` gets the name of a row that is being worked on.
template <class Damage>
void expect_harmless(const std::string& how, Damage damage) {
    const Table table(server());
    table.begin("a").value();
    const auto z = table.begin("z");
    ASSERT_TRUE(table.finish(finish_of("z", z->version, made)).value().applied);
    const auto version = table.begin(key).value().version;
    damage(table.row(key));
    expect_harmless(table, version, how);
}

TEST(RedisStoreRows, damaged_ones_are_named_by_hash_never_run_and_harm_no_other) {
    constexpr std::uint64_t all_bits = ~std::uint64_t{0};
    const std::vector<std::pair<nebis::test::Column, std::vector<std::uint64_t>>> damages{
        {column::format, {0, 2, 255}},
        {column::status, {6, 255}},
        {column::version, {0, greatest + 1, all_bits}},
        {column::attempts, {0, all_bits}},
        {column::lease, {greatest + 1, all_bits}},
        {column::expire, {greatest + 1, all_bits}},
        {column::update, {greatest + 1, all_bits}},
        {column::create, {greatest + 1, all_bits}},
        {column::member, {0, 0x3030303030303030}},
    };
    for (const auto& damage : damages)
        for (const std::uint64_t value : damage.second)
            expect_harmless(std::to_string(value) + " at " + std::to_string(damage.first.at),
                            [&](const std::string& row) { overwrite(server(), row, damage.first, value); });
    for (std::size_t cut = 0; cut < column::operation_size.at; ++cut)
        expect_harmless("cut after " + std::to_string(cut), [&](const std::string& row) {
            server().ask({"SET", row, server().ask({"GET", row}).text.substr(0, cut)});
        });
    const std::string rubbish("\x00\xff\r\n$-1\r\n*3\r\n\x01\x80", 15);
    const std::vector<std::vector<std::string>> strangers{
        {"SET", rubbish}, {"SET", std::string(400, '\x01')}, {"LPUSH", "x"}, {"SADD", "x"}, {"HSET", "status", "1"}};
    for (const auto& stranger : strangers)
        expect_harmless(stranger[0], [&](const std::string& row) {
            auto command = stranger;
            command.insert(command.begin() + 1, row);
            server().ask({"DEL", row});
            server().ask(command);
        });
}

TEST(RedisStoreRows, a_damaged_answer_is_never_replayed) {
    const Table table(server());
    const auto begun = table.begin(key);
    ASSERT_TRUE(table.finish(finish_of(key, begun->version, made)).value().applied);
    const std::string row = table.row(key), whole = server().ask({"GET", row}).text;
    const auto expect_refused = [&](const std::string& how) {
        expect_damaged(table.begin(key, 2), how);
        expect_damaged(table.find(key), how);
        expect_damaged(table.finish(finish_of(key, begun->version, made)), how);
        server().ask({"SET", row, whole});
    };
    for (std::size_t cut = column::operation_size.at; cut < whole.size(); ++cut) {
        server().ask({"SET", row, whole.substr(0, cut)});
        expect_refused("cut after " + std::to_string(cut));
    }
    server().ask({"APPEND", row, "x"});
    expect_refused("longer");
    for (const auto size : {column::request_size, column::response_size, column::operation_size})
        for (const std::uint64_t value : {0U, 1U, ~0U}) {
            overwrite(server(), row, size, value);
            expect_refused("a size at " + std::to_string(size.at));
        }
    for (std::size_t at = whole.find(key); at < whole.size(); ++at) {
        server().ask({"SETRANGE", row, std::to_string(at), std::string(1, static_cast<char>(whole[at] ^ 0x40))});
        expect_refused("another byte at " + std::to_string(at));
    }
    EXPECT_EQ(table.begin(key, 2)->record->response->body, "made");
}

TEST(RedisStoreRows, answers_that_are_too_long_for_one_reply_come_in_several) {
    const Table table(server());
    const Response large{200, {}, std::string(3 << 20, 'x'), false};
    std::vector<std::string> keys;
    for (char name = 'a'; name < 'm'; ++name) keys.emplace_back(1, name);
    std::vector<BeginRequest> begins;
    std::vector<FinishRequest> finishes;
    for (const auto& one : keys) {
        begins.push_back(begin_of(one, 2));
        finishes.push_back(finish_of(one, table.begin(one).value().version, large));
        ASSERT_TRUE(table.finish(finishes.back()).value().applied);
    }
    begins.push_back(begin_of("new"));
    std::vector<Result<FinishOutcome>> finished(finishes.size(), FinishOutcome{});
    std::vector<Result<BeginOutcome>> begun(begins.size(), BeginOutcome{});
    // More than 100 MB travel, which is slow under a sanitizer.
    table.session().write(finishes, finished, begins, begun, nebis::test::in(std::chrono::minutes(2)));
    for (std::size_t i = 0; i < keys.size(); ++i) {
        EXPECT_TRUE(finished[i].value().current.value().response->body == large.body) << i;
        EXPECT_TRUE(begun[i].value().record.value().response->body == large.body) << i;
    }
    EXPECT_TRUE(acquired(begun.back())) << "and it wasn't begun twice";
}

TEST(RedisStoreRows, a_table_keeps_the_number_of_buckets_that_it_was_begun_with) {
    auto options = nebis::test::spread_at(server().address());
    ASSERT_TRUE(redis::store(options).value()->verify(soon()));
    ASSERT_TRUE(redis::store(options).value()->verify(soon()));
    options.buckets = 0;
    const auto refused = redis::store(options).value()->verify(soon());
    ASSERT_FALSE(refused) << "it would find no record";
    EXPECT_EQ(refused.error().kind(), ErrorKind::misconfigured);
    EXPECT_NE(refused.error().hint().find("`buckets: 256`"), std::string::npos) << refused.error().text();
    options.buckets = 257;
    EXPECT_FALSE(redis::store(options));
}

TEST(RedisStoreRows, a_spoilt_index_or_floor_costs_its_bucket_alone_and_no_row_its_recovery) {
    for (const auto which : {&Table::leases, &Table::expiries}) {
        const Table table(nebis::test::spread_at(server().address()));
        auto brief = begin_of(key);
        brief.lease_millis = 1;
        const auto begun = table.begin(std::vector{brief})[0];
        ASSERT_TRUE(acquired(begun));
        std::vector<BeginRequest> others;
        std::vector<std::string> names;
        for (int i = 0; i < 64; ++i) names.push_back("other " + std::to_string(100 + i));
        for (const auto& name : names) {
            others.push_back(begin_of(name));
            others.back().lease_millis = 1;
        }
        table.begin(others);
        const std::string index = (table.*which)(key);
        const auto kept = server().ask({"TYPE", index}).text == "zset"
                              ? server().ask({"ZRANGE", index, "0", "-1"}).elements
                              : std::vector<redis::Reply>{};
        server().ask({"DEL", index});
        server().ask({"SET", index, "rubbish"});
        std::this_thread::sleep_for(milliseconds(5));
        expect_damaged(table.finish(finish_of(key, begun->version, made)), index);
        EXPECT_EQ(table.find(key)->record->status, RecordStatus::processing) << "and nothing of it was written";
        // Other buckets are looked after.
        std::size_t recovered = 0;
        for (int round = 0; round < 3; ++round) {
            auto some = table.session().recover({}, soon());
            if (some) recovered += some->size();
        }
        EXPECT_GE(recovered, 60U);
        // Mended, and all goes on.
        server().ask({"DEL", index});
        for (const auto& member : kept) server().ask({"ZADD", index, "1", member.text});
        if (which == &Table::expiries) {
            EXPECT_EQ(table.find(key)->record->status, RecordStatus::unknown) << "it was in its index still";
        }
        EXPECT_TRUE(table.finish(finish_of(key, begun->version, made)).value().applied);
    }
    const Table table(server());
    server().ask({"SET", table.floor(key), "rubbish"});
    expect_damaged(table.begin(key), "floor");
    EXPECT_FALSE(table.find(key)->record) << "nothing was written";
    server().ask({"DEL", table.floor(key)});
    server().ask({"LPUSH", table.floor(key), "1"});
    expect_damaged(table.begin(key), "floor");
    server().ask({"DEL", table.floor(key)});
    EXPECT_TRUE(acquired(table.begin(key)));
}

TEST(RedisStoreRows, versions_grow_over_purges_and_over_a_clock_that_steps_back) {
    constexpr std::uint64_t hour = 3'600'000'000;
    const Table table(nebis::test::spread_at(server().address()));
    const auto begun = table.begin(key);
    ASSERT_TRUE(acquired(begun));
    // As if the clock had stood an hour later when that was given out.
    const std::string later = std::to_string(begun->version + hour);
    overwrite(server(), table.row(key), column::version, begun->version + hour);
    server().ask({"SET", table.floor(key), later});
    auto back = finish_of(key, begun->version + hour, made);
    back.status = RecordStatus::fail;
    ASSERT_TRUE(table.finish(back).value().applied);
    const auto second = table.begin(key, 2);
    ASSERT_TRUE(acquired(second));
    EXPECT_EQ(second->version, begun->version + hour + 1) << "over the row";
    ASSERT_TRUE(table.session().purge(key, second->version, soon()).value());
    const auto third = table.begin(key, 2);
    ASSERT_TRUE(acquired(third));
    EXPECT_EQ(third->version, second->version + 1) << "over a row that is gone";
    const auto elsewhere = table.begin("in another bucket");
    ASSERT_TRUE(acquired(elsewhere));
    EXPECT_LT(elsewhere->version, third->version) << "by the clock";
    EXPECT_FALSE(table.finish(finish_of(key, second->version, made, 2)).value().applied) << "fenced off by its token";
    EXPECT_FALSE(table.finish(finish_of(key, third->version, made, 1)).value().applied) << "somebody else's";
    EXPECT_TRUE(table.finish(finish_of(key, third->version, made, 2)).value().applied);
}

TEST(RedisStoreRows, a_version_or_count_that_cannot_grow_is_refused_and_stays_readable) {
    const Table table(server());
    const auto begun = table.begin(key);
    auto back = finish_of(key, begun->version, made);
    back.status = RecordStatus::fail;
    ASSERT_TRUE(table.finish(back).value().applied);
    const std::string was = std::to_string(begun->version);

    overwrite(server(), table.row(key), column::version, greatest);
    expect_damaged(table.begin(key, 2), "version");
    EXPECT_EQ(table.find(key).value().record->version, greatest) << "as it was";
    EXPECT_EQ(table.find(key).value().record->status, RecordStatus::fail);
    overwrite(server(), table.row(key), column::version, begun->version);
    overwrite(server(), table.row(key), column::attempts, 4294967294);
    expect_damaged(table.begin(key, 2), "attempts");
    overwrite(server(), table.row(key), column::attempts, 1);

    server().ask({"SET", table.floor(key), std::to_string(greatest)});
    expect_damaged(table.begin(key, 2), "floor");
    server().ask({"SET", table.floor(key), was});
    EXPECT_TRUE(acquired(table.begin(key, 2)));
}

TEST(RedisStoreRows, a_key_rule_that_is_no_text_is_somebody_else_s) {
    const Table table(server());
    const std::string rule = table.names().rule("order");
    server().ask({"LPUSH", rule, "x"});
    const auto out = table.session().key_rule("order", "digest", false, soon());
    ASSERT_FALSE(out);
    EXPECT_EQ(out.error().kind(), ErrorKind::misconfigured) << out.error().text();
    server().ask({"DEL", rule});
    EXPECT_EQ(table.session().key_rule("order", "digest", false, soon()).value(), "digest");
}

}  // namespace
