// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "eventually.hpp"
#include "nebis/archive.hpp"
#include "nebis/nebis.hpp"
#include "record_table.hpp"

#include <gtest/gtest.h>

#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

/// S22: what clean-up moves into the archive, and what it leaves. A program instantiates `Archive` with its database.
namespace nebis::test {

struct ArchiveWorld {
    std::function<std::shared_ptr<Store>(const std::string& table, const ArchiveOptions&)> store;
    std::function<std::string(const std::string& sql)> sql;  ///< somebody else's; the first value of the first row
    /// A digest of every column of every row, in an order of its own.
    std::function<std::string(const std::string& table)> digest;
    std::function<void()> kill_and_restart;
    /// Somebody else does the upkeep of this table until the pointer goes.
    std::function<std::shared_ptr<void>(const std::string& table)> hold_upkeep;
};

class Archive : public ::testing::TestWithParam<ArchiveWorld (*)()> {
protected:
    static ArchiveOptions moving(std::chrono::milliseconds after = {},
                                 std::chrono::milliseconds keep = std::chrono::hours(24)) {
        return {.enabled = true, .after = after, .keep = keep};
    }
    RecordTable open(const ArchiveOptions& options) { return {world_.store(table_, options), table_}; }

    /// One finished row whose retention has ended.
    static std::uint64_t past(const RecordTable& table, const std::string& key,
                              RecordStatus status = RecordStatus::success, std::int64_t retention = 1) {
        auto begin = begin_of(key);
        begin.lease_millis = status == RecordStatus::marked ? 0 : 60'000;
        begin.retention_millis = retention;
        if (status == RecordStatus::marked) begin.status = status;
        const auto begun = table.begin(std::vector{begin}).front().value();
        EXPECT_EQ(begun.kind, BeginOutcome::Kind::acquired);
        if (status == RecordStatus::marked) return begun.version;
        const Response response{201, {{"x", "y"}}, "answer of " + key, false};
        auto finish = finish_of(key, begun.version, response);
        finish.status = status;
        finish.retention_millis = retention;
        if (status != RecordStatus::success && status != RecordStatus::rejected) finish.response = nullptr;
        EXPECT_TRUE(table.finish(finish).value().applied);
        return begun.version;
    }
    static void past(const RecordTable& table, int from, int to) {
        constexpr int batch = 64;
        for (int first = from; first < to; first += batch) {
            std::vector<std::string> keys;
            for (int i = first; i < std::min(to, first + batch); ++i) keys.push_back("k" + std::to_string(100'000 + i));
            std::vector<BeginRequest> begins;
            for (const auto& key : keys) begins.push_back(begin_of(key));
            const auto begun = table.begin(begins);
            const Response response{200, {}, "answer", false};
            std::vector<FinishRequest> finishes;
            for (std::size_t i = 0; i < keys.size(); ++i) {
                finishes.push_back(finish_of(keys[i], begun[i].value().version, response));
                finishes.back().retention_millis = 1;
            }
            std::vector<Result<FinishOutcome>> out(keys.size(), Result<FinishOutcome>(FinishOutcome{}));
            table.session().finish(finishes, out, soon());
            for (const auto& one : out) ASSERT_TRUE(one.value().applied);
        }
    }
    static void a_moment() { std::this_thread::sleep_for(std::chrono::milliseconds(20)); }
    static std::size_t clean(const RecordTable& table, std::size_t limit = 500) {
        return table.session().clean({limit}, soon()).value();
    }
    /// A server may take a moment to notice that whoever did the upkeep has died.
    static void move_all(const RecordTable& table, std::size_t limit, std::size_t most = SIZE_MAX) {
        const auto until = soon();
        for (std::size_t moved = 0; moved < most && std::chrono::steady_clock::now() < until;) {
            const auto rows = table.session().clean({limit}, soon());
            if (rows && *rows == 0) return;
            if (!rows) a_moment();
            if (rows) moved += *rows;
        }
    }
    int hot() { return std::stoi(world_.sql("SELECT count(*) FROM " + table_)); }
    int archived() { return std::stoi(world_.sql("SELECT count(*) FROM " + table_ + "_archive")); }
    /// Keys that are in none of the two, or in both.
    int astray(int rows) {
        const int together =
            std::stoi(world_.sql("SELECT count(*) FROM (SELECT trace_id FROM " + table_ +
                                 " UNION SELECT trace_id FROM " + table_ + "_archive) AS both_tables"));
        const int twice = std::stoi(world_.sql("SELECT count(*) FROM " + table_ + " r JOIN " + table_ +
                                               "_archive a ON a.trace_id = r.trace_id"));
        return rows - together + twice;
    }

    ArchiveWorld world_ = GetParam()();
    const std::string table_ = "archive_" + RecordTable::fresh_name();
};

TEST_P(Archive, S22_final_rows_past_their_retention_move_byte_for_byte_and_nothing_else_does) {
    const auto deleting = open({});
    const auto table = open(moving());
    int number = 0;
    for (const auto status :
         {RecordStatus::success, RecordStatus::rejected, RecordStatus::fail, RecordStatus::marked}) {
        past(table, "due" + std::to_string(number), status);
        past(table, "counts" + std::to_string(number++), status, 3'600'000);
    }
    past(table, "unknown", RecordStatus::unknown);
    ASSERT_TRUE(table.begin("running"));
    a_moment();
    const auto before = world_.digest(table_ + " WHERE trace_id LIKE 'due%'");
    EXPECT_EQ(clean(table, 3), 3U);
    EXPECT_EQ(clean(table, 3), 1U);
    EXPECT_EQ(clean(table), 0U);
    EXPECT_EQ(hot(), 6);
    EXPECT_EQ(archived(), 4);
    EXPECT_EQ(world_.sql("SELECT count(*) FROM " + table_ + "_archive WHERE status IN (1, 2, 3, 5)"), "4");
    EXPECT_EQ(world_.digest(table_ + "_archive"), before);
    EXPECT_EQ(clean(deleting), 0U);
}

TEST_P(Archive, S22_a_duplicate_across_the_move_replays_and_an_archived_key_is_new_under_a_greater_token) {
    const auto table = open(moving());
    past(table, "kept", RecordStatus::success, 3'600'000);
    const auto first = past(table, "gone");
    a_moment();
    EXPECT_EQ(clean(table), 1U);
    const auto replay = table.begin("kept", 2).value();
    ASSERT_EQ(replay.kind, BeginOutcome::Kind::finished);
    EXPECT_EQ(replay.record->response->body, "answer of kept");
    const auto second = past(table, "gone");
    EXPECT_GT(second, first);
    a_moment();
    EXPECT_EQ(clean(table), 1U);
    EXPECT_EQ(archived(), 2);
}

TEST_P(Archive, S22_rows_stay_hot_for_their_days_and_are_forgotten_after_theirs) {
    const auto hot_for_an_hour = open(moving(std::chrono::hours(1)));
    past(hot_for_an_hour, "a");
    a_moment();
    EXPECT_EQ(clean(hot_for_an_hour), 0U);
    EXPECT_EQ(hot(), 1);
    const auto kept_for_a_day = open(moving());
    EXPECT_EQ(clean(kept_for_a_day), 1U);
    EXPECT_EQ(clean(kept_for_a_day), 0U);
    EXPECT_EQ(archived(), 1);
    past(kept_for_a_day, "b"), past(kept_for_a_day, "c");
    a_moment();
    // What is forgotten counts as a part of the batch.
    const auto forgetting = open(moving({}, std::chrono::milliseconds(1)));
    EXPECT_EQ(clean(forgetting, 4), 4U);
    EXPECT_EQ(hot(), 0);
    EXPECT_EQ(archived(), 1);
    EXPECT_EQ(clean(forgetting, 4), 1U);
    EXPECT_EQ(archived(), 0);
}

TEST_P(Archive, one_instance_at_a_time_does_a_table_s_upkeep) {
    const auto table = open(moving());
    const RecordTable other{world_.store(table_ + "_2", moving()), table_ + "_2"};
    past(table, "a"), past(other, "a");
    auto lapsed = begin_of("lapsed");
    lapsed.lease_millis = 1;
    ASSERT_TRUE(table.begin(std::vector{lapsed}).front());
    a_moment();
    {
        const auto held = world_.hold_upkeep(table_);
        const auto refused = table.session().clean({10}, soon());
        ASSERT_FALSE(refused);
        EXPECT_EQ(refused.error().code(), "upkeep-elsewhere");
        EXPECT_TRUE(table.session().recover({}, soon()).value().empty());
        EXPECT_EQ(hot(), 2);
        EXPECT_EQ(clean(other), 1U);  // another table is another table
    }
    EXPECT_EQ(clean(table), 1U);
    EXPECT_EQ(table.session().recover({}, soon()).value().size(), 1U);
}

TEST_P(Archive, killed_in_the_middle_of_a_move_no_row_is_lost_or_in_both) {
    constexpr int rows = 4'000, kills = 6;
    const auto table = open(moving());
    past(table, 0, rows);
    a_moment();
    for (int kill_after = 0; kill_after < kills; ++kill_after) {
        const pid_t child = fork();
        ASSERT_GE(child, 0);
        if (child == 0) {
            const auto mine = open(moving());
            move_all(mine, 5, rows / (kills + 1));  // leaves rows even if the kill comes late
            _exit(0);
        }
        const int before = archived();
        EXPECT_TRUE(eventually([&] { return archived() >= before + 10 || hot() == 0; }));
        ASSERT_EQ(kill(child, SIGKILL), 0);
        ASSERT_EQ(waitpid(child, nullptr, 0), child);
        EXPECT_EQ(astray(rows), 0);
    }
    EXPECT_GT(hot(), 0) << "the last one must have been killed in the middle, too";
    std::atomic<bool> over{false};
    const auto mine = open(moving());  // before the server goes
    std::thread mover([&] {
        while (!over) (void)mine.session().clean({5}, soon());
    });
    a_moment();
    world_.kill_and_restart();
    over = true;
    mover.join();
    EXPECT_EQ(astray(rows), 0);
    const auto after = open(moving());
    move_all(after, 500);
    EXPECT_EQ(hot(), 0);
    EXPECT_EQ(archived(), rows);
}

TEST_P(Archive, fault_58_a_clean_up_that_races_with_begins_and_replays_takes_nothing_that_counts) {
    constexpr std::uint64_t writers = 4;
    constexpr int rounds = 150;
    const auto first = open(moving());
    past(first, "kept", RecordStatus::success, 3'600'000);
    std::atomic<int> running{writers}, acquired{0}, torn{0}, lost_replays{0}, moved{0};
    std::mutex mutex;
    std::map<std::string, std::set<std::uint64_t>> tokens;
    std::vector<std::thread> all;
    for (std::uint64_t writer = 0; writer < writers; ++writer)
        all.emplace_back([&, writer] {
            const auto mine = open(moving());
            for (int round = 0; round < rounds; ++round) {
                const std::string key = "hot" + std::to_string(round % 3);
                const std::uint64_t owner = 1'000 * (writer + 1) + static_cast<std::uint64_t>(round);
                auto begin = begin_of(key, owner);
                begin.retention_millis = 1;
                const auto begun = mine.begin(std::vector{begin}).front().value();
                if (begun.kind == BeginOutcome::Kind::acquired) {
                    ++acquired;
                    {
                        const std::lock_guard lock(mutex);
                        if (!tokens[key].insert(begun.version).second) ++torn;
                    }
                    const Response response{200, {}, "mine", false};
                    auto finish = finish_of(key, begun.version, response, owner);
                    finish.retention_millis = 1;
                    if (!mine.finish(finish).value().applied) ++torn;
                }
                const auto replay = mine.begin("kept", owner).value();
                if (replay.kind != BeginOutcome::Kind::finished || replay.record->response->body != "answer of kept")
                    ++lost_replays;
            }
            --running;
        });
    for (int cleaner = 0; cleaner < 2; ++cleaner)
        all.emplace_back([&] {
            const auto mine = open(moving());
            while (running > 0) {
                if (const auto rows = mine.session().clean({2}, soon())) moved += static_cast<int>(*rows);
                (void)mine.session().recover({}, soon());
            }
        });
    for (auto& one : all) one.join();
    EXPECT_EQ(torn, 0);
    EXPECT_EQ(lost_replays, 0);
    EXPECT_GT(acquired, rounds / 2);
    EXPECT_GT(moved, 10);
    EXPECT_EQ(archived(), moved);
    EXPECT_EQ(world_.sql("SELECT count(*) FROM " + table_ + "_archive WHERE status <> 1"), "0");
}

TEST_P(Archive, without_its_table_a_start_is_refused_with_the_step_that_makes_it) {
    const auto table = open({});
    const auto store = world_.store(table_ + "_never", {});
    ASSERT_TRUE(store->create_schema(soon()));
    // A store that may not make tables, told to archive where nobody has made the archive.
    world_.sql("DROP TABLE IF EXISTS " + table_ + "_never_archive");
    auto options = moving();
    const auto strict = world_.store("!" + table_ + "_never", options);
    const auto refused = strict->verify(soon());
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().kind(), ErrorKind::misconfigured);
    EXPECT_NE(refused.error().hint().find("nebis migrate up"), std::string::npos) << refused.error().hint();
    EXPECT_FALSE(strict->open(soon()));
}

}  // namespace nebis::test
