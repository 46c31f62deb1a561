// SPDX-License-Identifier: Apache-2.0
// Retries that cross the upgrade from release 0.1.0, on the records that it wrote into records.sql.
#include "scenario.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <sqlite3.h>

#include <fstream>
#include <mutex>
#include <sstream>

namespace upgrade {
namespace {

using nebis::Outcome;
using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using testing::Not;
using Sets = std::vector<std::string>;

class Upgrade : public testing::Test {
protected:
    void load_old_records() const {
        std::ostringstream dump;
        dump << std::ifstream(NEBIS_SOURCE_DIR "/tests/compat/upgrade/records.sql").rdbuf();
        sql(dump.str());
        sql("UPDATE idempotent_record SET expire_time = (unixepoch() + 3600) * 1000");
    }
    /// The first column of all rows, joined.
    std::string sql(const std::string& statements) const {
        sqlite3* db = nullptr;
        sqlite3_open(path_.c_str(), &db);
        sqlite3_busy_timeout(db, 10'000);
        std::string rows;
        const auto append = [](void* out, int, char** row, char**) {
            return *static_cast<std::string*>(out) += row[0], 0;
        };
        EXPECT_EQ(sqlite3_exec(db, statements.c_str(), append, &rows, nullptr), SQLITE_OK) << sqlite3_errmsg(db);
        sqlite3_close(db);
        return rows;
    }
    nebis::Engine engine(Sets sets = {}) const { return open_engine(path_, std::move(sets)).value(); }

    static void expect_replays(const nebis::Engine& on, int id, const std::string& answer) {
        for (const Case& one : cases())
            for (const bool retry : {false, true}) {
                const nebis::Answer got = one.send(on, {id, retry}, "ran again");
                EXPECT_EQ(got.outcome, Outcome::replayed) << one.name << (retry ? ", changed by the client" : "");
                EXPECT_EQ(got.response.body, answer) << one.name;
            }
    }
    static void expect_runs(const nebis::Engine& on, int id, const std::string& answer) {
        for (const Case& one : cases())
            EXPECT_EQ(one.send(on, {id, false}, answer).outcome, Outcome::fresh) << one.name;
    }
    static Outcome transfer(const nebis::Engine& on, long id, const char* request_id) {
        return call(on, "empty optional", nebis::all_parameters(), Pay{id, request_id, "note"}, "new").outcome;
    }

    nebis::test::TemporaryFolder folder_;
    std::string path_ = folder_.file("records.db");
};

TEST_F(Upgrade, old_records_are_replayed_and_new_requests_run_once) {
    int id = 1;
    load_old_records();
    const std::string digests =
        sql("SELECT hex(digest) FROM idempotent_key_rule WHERE operation NOT LIKE '#id %' ORDER BY operation");
    for (const Sets& sets :
         {Sets{}, Sets{"default-noise=true"}, Sets{"default-noise=false"}, Sets{"key-rule-guard=false"}}) {
        SCOPED_TRACE(testing::PrintToString(sets));
        const nebis::Engine upgraded = engine(sets);
        expect_replays(upgraded, 1, "old");
        expect_runs(upgraded, ++id, "new");
        expect_replays(upgraded, id, "new");
    }
    EXPECT_EQ(sql("SELECT hex(digest) FROM idempotent_key_rule WHERE operation NOT LIKE '#id %' ORDER BY operation"),
              digests)
        << "the key rules stay as they were stored";
}

TEST_F(Upgrade, an_old_record_still_tells_another_request_where_it_can) {
    load_old_records();
    for (const Sets& sets : {Sets{}, Sets{"default-noise=false"}})
        EXPECT_EQ(call(engine(sets), "empty optional with key", "#request.id", Pay{1, "A", "note"}, "").outcome,
                  Outcome::mismatch);
}

TEST_F(Upgrade, a_known_operation_keeps_the_long_noise_list_with_a_warning_until_it_chooses) {
    load_old_records();
    const auto warning = Contains(AllOf(HasSubstr("operations.empty optional.default-noise"), HasSubstr("requestId")));
    const nebis::Engine unset = engine();
    EXPECT_EQ(transfer(unset, 2, "A-1"), Outcome::fresh);
    EXPECT_EQ(transfer(unset, 2, "A-2"), Outcome::replayed);
    EXPECT_THAT(unset.warnings(), warning);
    expect_runs(unset, 3, "new");

    const nebis::Engine kept = engine({"default-noise=true"});
    EXPECT_EQ(transfer(kept, 2, "A-3"), Outcome::replayed);
    EXPECT_THAT(kept.warnings(), Not(warning));

    const nebis::Engine exact = engine({"default-noise=false"});
    expect_replays(exact, 3, "new");
    EXPECT_EQ(transfer(exact, 4, "A-1"), Outcome::fresh);
    EXPECT_EQ(transfer(exact, 4, "A-2"), Outcome::fresh);
    EXPECT_EQ(transfer(exact, 4, "A-1"), Outcome::replayed);
    EXPECT_THAT(exact.warnings(), Not(warning));
    EXPECT_EQ(transfer(unset, 4, "A-1"), Outcome::unavailable)
        << "an instance with the long list does not run it again";
}

TEST_F(Upgrade, a_new_operation_tells_requests_apart_and_warns_once_about_what_looks_like_noise) {
    std::vector<std::string> log;
    std::mutex mutex;
    {
        const nebis::Engine fresh = open_engine(path_, {}, [&](const std::string& line) {
                                        const std::lock_guard lock(mutex);
                                        log.push_back(line);
                                    }).value();
        for (const char* request_id : {"A-1", "A-2", "A-3"}) EXPECT_EQ(transfer(fresh, 1, request_id), Outcome::fresh);
        EXPECT_THAT(fresh.warnings(), Not(Contains(HasSubstr("default-noise"))));
        expect_runs(fresh, 2, "new");
    }
    EXPECT_THAT(log, Contains(AllOf(HasSubstr("/*/requestId"), HasSubstr(".noise"))).Times(1));
    EXPECT_EQ(sql("SELECT count(*) FROM idempotent_record WHERE status = 5"), "0") << "no key is reserved";
    EXPECT_EQ(transfer(engine(), 1, "A-4"), Outcome::fresh) << "after a restart";
}

TEST_F(Upgrade, one_key_with_another_timestamp_is_a_mismatch) {
    const nebis::Engine fresh = engine();
    const auto book = [&](const char* time) {
        return request_case("book",
                            [=](Try) {
                                return post("application/json",
                                            R"({"room":1,"timestamp":")" + std::string(time) + "\"}", 1);
                            })
            .send(fresh, {}, "booked")
            .outcome;
    };
    EXPECT_EQ(book("2027-01-04T09:00"), Outcome::fresh);
    EXPECT_EQ(book("2027-01-04T15:00"), Outcome::mismatch);
}

TEST_F(Upgrade, a_new_request_reserves_no_old_key_while_old_records_remain) {
    load_old_records();
    expect_runs(engine(), 2, "new");
    EXPECT_EQ(sql("SELECT count(*) FROM idempotent_record WHERE status = 5"), "0");
}

TEST_F(Upgrade, batches_and_operators_find_old_records) {
    load_old_records();
    const nebis::Engine upgraded = engine();
    const auto pay = upgraded.idempotent({.operation = "empty optional", .key = nebis::all_parameters()},
                                         nebis::args("request"), [](const Pay&) { return std::string("new"); });
    const Pay old{1, "A", std::nullopt}, other{2, "A", std::nullopt};
    const auto answers = pay.batch({{old}, {other}, {other}});
    EXPECT_EQ(answers.at(0).value, "old");
    EXPECT_EQ(answers.at(1).value, "new");
    EXPECT_NE(answers.at(1).answer.handler_ran, answers.at(2).answer.handler_ran);
    EXPECT_EQ(upgraded.inspect(pay.operation(), pay.request(old)).value().value().response.value().body, "old");
    EXPECT_EQ(upgraded.inspect(pay.operation(), pay.request(other)).value().value().response.value().body, "new");
    EXPECT_TRUE(upgraded.purge(pay.operation(), pay.request(old), "test").value());
    EXPECT_EQ(pay(old), "new");
}

TEST_F(Upgrade, a_changed_key_rule_is_still_refused) {
    load_old_records();
    EXPECT_EQ(engine().operation({.operation = "json", .key = "#request.id"}).error().code(), "key-rule-changed");
}

TEST_F(Upgrade, check_previous_keys_does_not_hide_old_records) {
    load_old_records();
    expect_replays(engine({"check-previous-keys=false"}), 1, "old");
    expect_replays(engine({"check-previous-keys=false", "default-noise=false"}), 1, "old");
}

}  // namespace
}  // namespace upgrade
