// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "load.hpp"
#include "nebis/nebis.hpp"
#include "nebis/starter.hpp"
#include "program.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <thread>

namespace nebis::test {

/// Runs `nebis migrate` with the nebis.yaml that a subclass writes, and has the cases that all servers share.
class MigrateFixture : public testing::Test {
protected:
    virtual std::string sql(const std::string& text) = 0;
    /// Checks the tables as an instance does when it starts.
    virtual Result<void> verify() = 0;

    std::vector<std::string> words(const std::string& command, std::vector<std::string> more = {}) const {
        std::vector<std::string> all{"migrate", command, "--config", folder_.file("nebis.yaml")};
        all.insert(all.end(), more.begin(), more.end());
        return all;
    }
    Ended run(const std::string& command, std::vector<std::string> more = {}) const {
        return Program(folder_.path(), words(command, std::move(more))).wait();
    }
    void refused(const std::string& command, int code, const std::string& why,
                 const std::vector<std::string>& more = {}) const {
        const Ended ended = run(command, more);
        EXPECT_EQ(ended.code, code) << ended.err;
        EXPECT_THAT(ended.err, testing::HasSubstr(why));
        EXPECT_EQ(ended.out, "");
    }

    void check_archive() {
        const std::vector<std::string> archive{"--set", "datasources.primary.archive=true"};
        ASSERT_EQ(run("up").code, 0);
        const Ended status = run("status", archive);
        EXPECT_EQ(status.code, 3);
        EXPECT_THAT(status.out, testing::HasSubstr("the table idempotent_record_archive is missing"));
        const Ended plan = run("plan", archive);
        EXPECT_THAT(plan.out, testing::HasSubstr("idempotent_record_archive"));
        EXPECT_THAT(plan.out, testing::Not(testing::HasSubstr("idempotent_meta")));
        EXPECT_EQ(run("up", archive).code, 0);
        EXPECT_EQ(run("status", archive).code, 0);
        EXPECT_EQ(run("up", archive).code, 0);
        EXPECT_EQ(run("down", archive).code, 0);
        EXPECT_EQ(sql("SELECT count(*) FROM idempotent_record_archive"), "0");
        EXPECT_EQ(run("up", archive).code, 0);
        EXPECT_EQ(run("status", archive).code, 0);
        sql("DROP TABLE idempotent_record_archive");
        EXPECT_EQ(run("status").code, 0);
    }

    /// The table must have been converted from the original design's, with its sample rows.
    void check_engine_continues() {
        OpenOptions open;
        open.use_environment = false;
        Engine engine = Engine::open(folder_.file("nebis.yaml"), standard_drivers(), open).value();
        const Operation pay = engine.operation({.operation = "pay", .key = header("Idempotency-Key")}).value();
        int runs = 0;
        const auto ask = [&](const std::string& key) {
            Request request;
            request.method = "POST";
            request.path = "/pay";
            request.headers = {{"Idempotency-Key", "\"" + key + "\""}};
            return engine.run(pay, request, Handler([&](const Request&, Execution&) -> Response {
                                  ++runs;
                                  return {201, {}, "new", false};
                              }));
        };
        const Answer replay = ask("done");
        EXPECT_EQ(replay.outcome, Outcome::replayed) << (replay.error ? replay.error->text() : "");
        EXPECT_EQ(replay.response.body, "{\"order\":7}");
        EXPECT_EQ(replay.response.status, 200);
        EXPECT_TRUE(ask("done-long-ago").response.tombstone);
        EXPECT_EQ(ask("running").outcome, Outcome::in_progress);
        EXPECT_EQ(runs, 0);
        EXPECT_EQ(ask("failed").outcome, Outcome::fresh);
        EXPECT_EQ(ask("failed").outcome, Outcome::replayed);
        EXPECT_EQ(ask("new").outcome, Outcome::fresh);
        EXPECT_EQ(runs, 2);
    }

    void check_newer_and_altered_schemas() {
        ASSERT_EQ(run("up").code, 0);
        sql("UPDATE idempotent_meta SET value = 2 WHERE name = 'idempotent_record/schema'");
        EXPECT_EQ(run("status").code, 4);
        for (const char* const command : {"plan", "up", "down"}) refused(command, 4, "this program knows version 1");
        const auto verified = verify();
        ASSERT_FALSE(verified);
        EXPECT_THAT(verified.error().hint(), testing::HasSubstr("that created the schema"));
        sql("UPDATE idempotent_meta SET value = 1 WHERE name = 'idempotent_record/schema'");
        sql("UPDATE idempotent_meta SET value = value + 1 WHERE name = 'idempotent_record/schema/1'");
        EXPECT_THAT(run("status").out, testing::HasSubstr("altered"));
        for (const char* const command : {"plan", "up", "down"})
            refused(command, 4, "applied from a schema text that differs");
    }

    /// The original design's table must exist, with its sample rows.
    void check_down() {
        refused("down", 4, "run `nebis migrate up` first");
        ASSERT_EQ(run("up").code, 0);
        refused("down", 4, "would delete 5 records of idempotent_record, 1 of them in progress");
        refused("down", 4, "--lose 5", {"--lose", "4"});
        EXPECT_THAT(run("plan", {"--down"}).out, testing::HasSubstr("DROP TABLE"));
        const std::string greatest = sql("SELECT max(version) FROM idempotent_record");
        EXPECT_EQ(run("down", {"--lose", "5"}).code, 0);
        EXPECT_EQ(run("status").code, 3);
        ASSERT_EQ(run("up").code, 0);
        EXPECT_EQ(sql("SELECT value FROM idempotent_meta WHERE name = 'idempotent_record/version_floor'"), greatest);
    }

    /// Starts two migrations, of which exactly one must report `step`.
    void check_two_at_once(const char* step) {
        Program one(folder_.path(), words("up")), other(folder_.path(), words("up"));
        const Ended first = one.wait(), second = other.wait();
        EXPECT_EQ(first.code, 0) << first.err;
        EXPECT_EQ(second.code, 0) << second.err;
        EXPECT_NE(first.err.find(step) == std::string::npos, second.err.find(step) == std::string::npos);
    }

    void check_claims_during_migration(StoreSession& session, long max_millis) {
        Load load([&](int i) {
            const std::string key = "new" + std::to_string(i);
            BeginRequest request;
            request.trace_id = key;
            request.operation = "pay";
            request.owner.bytes.fill(1);
            request.lease_millis = 60'000;
            request.retention_millis = 3'600'000;
            Result<BeginOutcome> out(BeginOutcome{});
            session.begin({&request, 1}, {&out, 1}, std::chrono::steady_clock::now() + std::chrono::seconds(20));
            if (out.value().kind != BeginOutcome::Kind::acquired) throw std::runtime_error("not acquired");
        });
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
        const Ended up = run("up");
        load.end();
        EXPECT_EQ(up.code, 0) << up.err;
        EXPECT_EQ(load.failure(), "");
        EXPECT_GT(load.done(), 20);
        RecordProperty("longest_begin_millis", std::to_string(load.longest_millis()));
        std::printf("begins while an index on 300000 rows was made: %d, longest %ld ms\n", load.done(),
                    load.longest_millis());
        EXPECT_LT(load.longest_millis(), max_millis);
    }

    TemporaryFolder folder_;
};

}  // namespace nebis::test
