// SPDX-License-Identifier: Apache-2.0
// The admin session of the Redis store: its limits, its cost and its failures.
#include "support/admin_probes.hpp"
#include "table.hpp"

#include <gmock/gmock.h>

namespace nebis::test {
namespace {

using namespace std::chrono_literals;
using testing::Each;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class RedisAdmin : public testing::Test {
protected:
    /// Adds records in batches, so that many have the same times. Returns their keys.
    Strings add(const std::string& prefix, int count, RecordStatus status) const {
        Strings keys;
        for (int i = 0; i < count; ++i) keys.push_back(prefix + std::to_string(10'000 + i));
        std::vector<BeginRequest> batch;
        for (const std::string& key : keys) {
            batch.push_back(begin_of(key));
            batch.back().status = status;
            if (batch.size() < 32 && &key != &keys.back()) continue;
            for (const auto& begun : table_.begin(std::exchange(batch, {}))) EXPECT_TRUE(acquired(begun));
        }
        return keys;
    }
    long calls_of(const std::string& command) const {
        const std::string stats = server_.ask({"INFO", "commandstats"}).text, label = "cmdstat_" + command + ":calls=";
        const std::size_t at = stats.find(label);
        return at == std::string::npos ? 0 : std::stol(stats.substr(at + label.size()));
    }

    RedisServer server_;
    const Table table_{server_};
    const std::unique_ptr<AdminSession> admin_ = admin_of(table_.store());
};

TEST_F(RedisAdmin, lists_of_open_records_do_not_read_finished_ones) {
    const Strings finished = add("f", 1'500, RecordStatus::marked), open = add("p", 3, RecordStatus::processing);
    const long before = calls_of("getrange");
    EXPECT_EQ(sorted(listed(*admin_, {.statuses = {RecordStatus::processing, RecordStatus::unknown}})), open);
    EXPECT_LT(calls_of("getrange") - before, 20);
    EXPECT_EQ(sorted(listed(*admin_, {.statuses = {RecordStatus::marked}, .limit = 400})), finished);
}

TEST_F(RedisAdmin, an_index_with_one_score_is_read_to_its_end) {
    const Strings keys = add("f", 1'100, RecordStatus::marked);
    std::vector<std::string> same_score{"ZADD", table_.expiries(keys[0])};
    for (const std::string& key : keys)
        same_score.insert(same_score.end(), {"4000000000000", redis::records::member_of(key)});
    server_.ask(same_score);
    EXPECT_EQ(sorted(listed(*admin_, {.limit = 1'000})), keys);
}

TEST_F(RedisAdmin, damaged_rows_do_not_shorten_a_page) {
    const Strings keys = add("k", 9, RecordStatus::marked);
    for (std::size_t i = 0; i < keys.size(); ++i) overwrite(server_, table_.row(keys[i]), column::create, 1000 + i);
    for (std::size_t i = 3; i < 7; ++i) overwrite(server_, table_.row(keys[i]), column::attempts, 0);
    server_.ask({"DEL", table_.row(keys[7])});
    server_.ask({"LPUSH", table_.row(keys[7]), "foreign"});
    EXPECT_THAT(listed(*admin_, {.limit = 3}), ElementsAre(keys[8], keys[2], keys[1], keys[0]));
}

TEST_F(RedisAdmin, the_oldest_search_entries_are_dropped_at_the_limit) {
    for (std::int64_t tag = 0; tag < 101'000;) {
        std::vector<SearchEntry> entries;
        for (; entries.size() < 1'000; ++tag) entries.push_back({std::to_string(tag + 1), {tag + 1, 0, 0}, 3'600'000});
        admin_->add_entries(entries, soon()).value();
    }
    EXPECT_THAT(admin_->search(std::array<std::int64_t, 2>{1'000, 1'001}, 5, soon()).value(), ElementsAre("1001"));
    for (const char* const index : {"search-entries", "search-tags", "search-expiries"})
        EXPECT_EQ(server_.ask({"ZCARD", table_.names().shared(index)}).integer, 100'000) << index;
}

TEST_F(RedisAdmin, the_oldest_notes_are_dropped_at_the_limit_and_expiry_leaves_no_keys) {
    const auto put = [&](int number, std::int64_t keep_millis) {
        const Note note{"t", std::to_string(number), std::string(keep_millis == 0 ? 1 : 1 << 20, 'x'), keep_millis};
        admin_->put_notes({&note, 1}, soon()).value();
    };
    for (int i = 10; i < 50; ++i) put(i, 3'600'000);
    const auto notes = admin_->notes("t", "0", "9", 100, soon()).value();
    ASSERT_THAT(notes, SizeIs(31));
    EXPECT_EQ(notes.front().name, "19");
    for (int i = 19; i < 50; ++i) put(i, 0);
    EXPECT_EQ(admin_->expire(1'000, soon()).value(), 31U);
    EXPECT_EQ(server_.ask({"DBSIZE"}).integer, 1);
    EXPECT_EQ(server_.ask({"GET", table_.names().shared("note-size")}).text, "0");
}

TEST_F(RedisAdmin, a_full_memory_refuses_writes_but_not_reads_or_expiry) {
    const Strings keys = add("k", 2, RecordStatus::processing);
    EXPECT_THAT(use_admin_tables(table_.store()), Each("ok"));
    const Note expired{"t", "old", "{}", 0};
    admin_->put_notes({&expired, 1}, soon()).value();
    server_.ask({"CONFIG", "SET", "maxmemory", "1"});
    EXPECT_THAT(use_admin_tables(table_.store()),
                ElementsAre("redis-oom", "ok", "redis-oom", "ok", "ok", "redis-oom", "ok"));
    EXPECT_EQ(server_.ask({"ZCARD", table_.names().shared("note-ages")}).integer, 0);
    EXPECT_EQ(sorted(listed(*admin_)), keys);
}

TEST_F(RedisAdmin, a_hanging_or_dead_server_is_unavailable) {
    server_.pause();
    EXPECT_EQ(admin_->list({}, in(200ms)).error().kind(), ErrorKind::unavailable);
    server_.kill();
    EXPECT_EQ(admin_->schema(in(2s)).error().kind(), ErrorKind::unavailable);
    EXPECT_EQ(admin_->put_audit(audit_entry(1), in(2s)).error().kind(), ErrorKind::unavailable);
    server_.start();
    EXPECT_TRUE(eventually([&] { return admin_->schema(soon()).has_value(); }));
    EXPECT_THAT(admin_->audit({}, soon()).value(), IsEmpty());
}

TEST_F(RedisAdmin, an_audit_entry_waits_for_the_replicas) {
    redis::StoreOptions options = store_at(server_.address());
    options.wait_replicas = 1;
    EXPECT_THAT(use_admin_tables(*redis::store(options).value()),
                ElementsAre("ok", "ok", "ok", "ok", "ok", "redis-unconfirmed", "ok"));
}

}  // namespace
}  // namespace nebis::test
