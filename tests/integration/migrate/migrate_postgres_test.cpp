// SPDX-License-Identifier: Apache-2.0
#include "article.hpp"
#include "identify/trace_id.hpp"
#include "migrate_fixture.hpp"
#include "nebis/migrate.hpp"
#include "nebis/nebis.hpp"
#include "nebis/starter.hpp"
#include "program.hpp"
#include "support/postgres_server.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <atomic>
#include <thread>

// `nebis migrate` on a real PostgreSQL: every state and command, tables made by hand, online, two at a time, kills.
namespace {

using namespace nebis;
using namespace nebis::test;
using std::chrono::milliseconds;
using std::chrono::steady_clock;
using testing::HasSubstr;
using testing::Not;

PostgresServer& server() {
    static PostgresServer one;
    return one;
}

class PostgresMigrate : public MigrateFixture {
protected:
    PostgresMigrate() : foreign_(server().address()) {
        static int number = 0;
        schema_ = "world_" + std::to_string(++number);
        role_ = "owner_" + std::to_string(number);
        // A database's shared tables are its schema's, so each test has one of its own, through its role.
        foreign_.run("CREATE ROLE " + role_ + " LOGIN PASSWORD 'app-secret'");
        foreign_.run("CREATE SCHEMA " + schema_ + " AUTHORIZATION " + role_);
        foreign_.run("ALTER ROLE " + role_ + " SET search_path = " + schema_);
        foreign_.run("ALTER ROLE " + role_ + " SET TimeZone = 'Asia/Shanghai'");
        foreign_.run("SET search_path = " + schema_);
        foreign_.run("SET ROLE " + role_);
        std::ofstream(folder_.file("nebis.yaml"))
            << "nebis:\n  idempotent:\n    datasources: {primary: {driver: postgres, address: '" << server().address()
            << "', username: " << role_
            << ", password: app-secret, connect-timeout-millis: 10000}}\n    lock: {driver: none}\n    scope: public\n";
    }

    std::string sql(const std::string& text) override { return foreign_.run(text); }
    Result<void> verify() override {
        return postgres::store(options())->verify(steady_clock::now() + std::chrono::seconds(20));
    }
    /// Columns, keys and indexes of the record table.
    std::string shape() {
        return sql(
            "SELECT (SELECT string_agg(attname || format_type(atttypid, NULL) || attnotnull, ';' ORDER BY attnum) "
            "FROM pg_attribute WHERE attrelid = 'idempotent_record'::regclass AND attnum > 0) || (SELECT "
            "string_agg(indexdef, ';' ORDER BY indexdef) FROM pg_indexes WHERE schemaname = '" +
            schema_ + "') || (SELECT string_agg(name || value, ';' ORDER BY name) FROM idempotent_meta)");
    }
    postgres::Options options() const {
        auto options = server().options();
        options.username = role_;  // with the password of `app`
        options.create_schema = false;
        return options;
    }

    ForeignSession foreign_;
    std::string schema_, role_;
};

TEST_F(PostgresMigrate, S22_an_archive_is_one_more_table_that_down_leaves_alone) { check_archive(); }

TEST_F(PostgresMigrate, nothing_there_then_current_and_as_create_schema_makes_it) {
    EXPECT_EQ(run("status").code, 3);
    EXPECT_THAT(run("plan").out, HasSubstr("CREATE TABLE"));
    EXPECT_EQ(sql("SELECT count(*) FROM pg_tables WHERE schemaname = '" + schema_ + "'"), "0") << "nothing was changed";
    EXPECT_EQ(run("down").code, 0);
    ASSERT_EQ(run("up").code, 0);
    EXPECT_EQ(run("status").code, 0);
    EXPECT_THAT(run("up").err, HasSubstr("already current"));
    EXPECT_EQ(run("plan").out, "");
    const std::string by_up = shape();
    EXPECT_EQ(run("down").code, 0);
    sql("DROP TABLE idempotent_meta, idempotent_key_rule");
    auto asked = options();
    asked.create_schema = true;
    ASSERT_TRUE(postgres::store(asked)->verify(steady_clock::now() + std::chrono::seconds(20)));
    EXPECT_EQ(shape(), by_up);
    EXPECT_EQ(run("status").code, 0);
}

TEST_F(PostgresMigrate, start_up_names_the_command) {
    sql(article_table("idempotent_record"));
    const auto verified = postgres::store(options())->verify(steady_clock::now() + std::chrono::seconds(20));
    ASSERT_FALSE(verified);
    EXPECT_THAT(verified.error().hint(), HasSubstr("nebis migrate up"));
}

TEST_F(PostgresMigrate, articles_table_with_rows_is_taken_over_and_an_engine_goes_on_with_it) {
    sql(article_table("idempotent_record"));
    sql(article_rows("idempotent_record"));
    EXPECT_EQ(run("status").code, 3);
    const Ended done = run("up");
    ASSERT_EQ(done.code, 0) << done.err;
    EXPECT_THAT(done.err, HasSubstr("trace_id_before"));
    EXPECT_EQ(sql("SELECT count(trace_id_before) FROM idempotent_record"), "5") << "nothing is lost";
    const Ended status = run("status");
    EXPECT_EQ(status.code, 0) << status.out;
    EXPECT_EQ(sql("SELECT count(*) FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace WHERE nspname = '" +
                  schema_ + "'"),
              "0")
        << "no function is left";
    check_engine_continues();
}

TEST_F(PostgresMigrate, trace_ids_in_sql_are_those_of_the_library) {
    sql(article_table("idempotent_record"));
    const std::vector<std::string> keys{"plain",
                                        " blank",
                                        "blank ",
                                        "sha256:abc",
                                        "a|b",
                                        "tab\there",
                                        "订单-7",
                                        "~",
                                        std::string(119, 'x'),
                                        std::string(120, 'x'),
                                        std::string(128, 'x'),
                                        "é\"'\\"};
    for (const std::string operation : {"pay", "pay|back", "支付"}) {
        for (const auto& key : keys) {
            std::string quoted;
            for (const char c : key + "#" + operation) quoted += c == '\'' ? "''" : std::string(1, c);
            const auto at = quoted.find("#" + operation);
            // The table's own index allows a key once, so the operation is part of the longer list only where it fits.
            sql("DELETE FROM idempotent_record WHERE trace_id = '" + quoted.substr(0, at) + "'");
            sql("INSERT INTO idempotent_record (trace_id, biz_type, status, expire_time) VALUES ('" +
                quoted.substr(0, at) + "', '" + operation + "', 1, now() + interval '1 day')");
        }
        ASSERT_EQ(run("up").code, 0);
        for (const auto& key : keys) {
            std::string hex;
            for (const char c : identify::make_trace_id({}, {}, operation, key)) {
                constexpr const char* digits = "0123456789abcdef";
                hex += digits[static_cast<unsigned char>(c) >> 4];
                hex += digits[static_cast<unsigned char>(c) & 15];
            }
            EXPECT_EQ(sql("SELECT count(*) FROM idempotent_record WHERE trace_id = '\\x" + hex + "'"), "1")
                << operation << " " << key;
        }
        sql("DROP TABLE idempotent_record, idempotent_meta, idempotent_key_rule");
        sql(article_table("idempotent_record"));
    }
}

TEST_F(PostgresMigrate, times_without_a_zone_are_read_as_the_role_s_or_as_told) {
    for (const std::string zone : {"", "UTC"}) {
        sql("DROP TABLE IF EXISTS idempotent_record, idempotent_meta, idempotent_key_rule");
        sql(article_table("idempotent_record", "TIMESTAMP"));
        sql("INSERT INTO idempotent_record (trace_id, biz_type, status, expire_time, create_time, update_time) VALUES "
            "('k', 'pay', 1, '2024-05-01 08:00:00', '2024-05-01 08:00:00', '2024-05-01 08:00:00')");
        const Ended done = zone.empty() ? run("up") : run("up", {"--time-zone", zone});
        ASSERT_EQ(done.code, 0) << done.err;
        EXPECT_EQ(sql("SELECT create_time FROM idempotent_record"), zone.empty() ? "1714521600000" : "1714550400000");
    }
    refused("up", 4, "the server does not know the time zone", {"--time-zone", "Moon/Base"});
    refused("up", 4, "not a time zone", {"--time-zone", "'; DROP"});
    sql("DROP TABLE idempotent_record, idempotent_meta, idempotent_key_rule");
    sql(article_table("idempotent_record", "TIMESTAMP"));
    sql("INSERT INTO idempotent_record (trace_id, biz_type, status, expire_time, update_time) VALUES ('k', 'pay', 1, "
        "now(), now() AT TIME ZONE 'UTC' + interval '9 hours')");
    refused("up", 4, "1 rows have a update_time in the future if it is read as Asia/Shanghai");
}

TEST_F(PostgresMigrate, rows_that_no_index_can_hold_are_counted_and_never_shown) {
    const std::string insert = "INSERT INTO idempotent_record (trace_id, biz_type, status, expire_time) VALUES ";
    struct Case {
        std::string prepare, why;
    };
    for (const auto& [prepare, why] : {
             Case{insert + "('s3cret', 'pay', 1, now()), ('s3cret', 'pay', 1, now())", "1 keys have more than one row"},
             Case{"ALTER TABLE idempotent_record ALTER trace_id TYPE text; " + insert +
                      "(repeat('s', 129), 'pay', 1, now())",
                  "1 rows have a trace_id longer than 128 bytes"},
             Case{"ALTER TABLE idempotent_record ALTER trace_id DROP NOT NULL; " + insert + "(NULL, 'pay', 1, now())",
                  "1 rows have no trace_id"},
             Case{insert + "('s3cret', 'pay', 9, now())", "1 rows have a status other than 0 to 2"},
             Case{insert + "('s3cret', 'pay', 1, 'infinity')", "1 rows have no expire_time"},
             Case{"ALTER TABLE idempotent_record ADD region text NOT NULL", "column region must have a value"},
             Case{"ALTER TABLE idempotent_record DROP expire_time", "it has no column expire_time"},
             Case{"ALTER TABLE idempotent_record ALTER expire_time TYPE date", "cannot be converted to bigint"},
         }) {
        sql("DROP TABLE IF EXISTS idempotent_record");
        sql(article_table("idempotent_record", "TIMESTAMPTZ", ""));
        sql(prepare);
        for (const char* const command : {"plan", "up"}) {
            refused(command, 4, why);
            EXPECT_THAT(run(command).err, Not(HasSubstr("s3cret")));
        }
        EXPECT_EQ(run("status").code, 4);
        EXPECT_EQ(sql("SELECT count(*) FROM pg_tables WHERE schemaname = '" + schema_ + "'"), "1") << "untouched";
    }
    sql("DROP TABLE idempotent_record");
    sql("CREATE VIEW idempotent_record AS SELECT 1 AS trace_id");
    refused("up", 4, "it is not a plain table");
}

TEST_F(PostgresMigrate, missing_pieces_are_brought_and_rows_stay) {
    ASSERT_EQ(run("up").code, 0);
    sql("INSERT INTO idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, "
        "lease_expire_time, expire_time, create_time, update_time) SELECT 'k', 'pay', 1, 7, "
        "uuid_send(gen_random_uuid()), "
        "1, decode(repeat('00', 33), 'hex'), 1, 9999999999999, 1, 1");
    for (const char* const damage :
         {"DROP INDEX idempotent_record_lease", "DROP TABLE idempotent_key_rule",
          "ALTER TABLE idempotent_record DROP outcome_ref", "ALTER TABLE idempotent_record DROP owner",
          "ALTER TABLE idempotent_record ALTER version DROP NOT NULL",
          "ALTER TABLE idempotent_record DROP CONSTRAINT idempotent_record_pkey",
          "ALTER TABLE idempotent_record ALTER biz_type TYPE varchar(64)",
          "ALTER TABLE idempotent_record ALTER attempts TYPE integer",
          "DELETE FROM idempotent_meta WHERE name <> 'schema'",
          "UPDATE idempotent_meta SET value = 0 WHERE name = 'schema'", "DROP TABLE idempotent_meta"}) {
        sql(damage);
        EXPECT_EQ(run("status").code, 3) << damage;
        const Ended up = run("up");
        ASSERT_EQ(up.code, 0) << damage << ": " << up.err;
        EXPECT_EQ(run("status").code, 0) << damage;
        EXPECT_TRUE(postgres::store(options())->verify(steady_clock::now() + std::chrono::seconds(20))) << damage;
        EXPECT_EQ(sql("SELECT encode(trace_id, 'escape') || version || outcome_ref FROM idempotent_record"), "k7")
            << damage;
    }
}

TEST_F(PostgresMigrate, newer_and_altered_schemas_are_left_alone) { check_newer_and_altered_schemas(); }

TEST_F(PostgresMigrate, down_loses_only_what_was_accepted) {
    sql(article_table("idempotent_record"));
    sql(article_rows("idempotent_record"));
    check_down();
}

TEST_F(PostgresMigrate, a_role_without_rights_is_told_what_it_lacks) {
    ASSERT_EQ(run("up").code, 0);
    sql("DROP INDEX idempotent_record_lease");
    sql("RESET ROLE");
    const std::string clerk = "clerk_" + schema_;
    sql("CREATE ROLE " + clerk + " LOGIN PASSWORD 'app-secret'");
    sql("ALTER ROLE " + clerk + " SET search_path = " + schema_);
    sql("GRANT USAGE ON SCHEMA " + schema_ + " TO " + clerk);
    const std::vector<std::string> as{"--set", "datasources.primary.username=" + clerk};
    refused("status", 5, "run the migration as the role that owns the tables", as);
    sql("GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA " + schema_ + " TO " + clerk);
    EXPECT_EQ(run("status", as).code, 3);
    refused("up", 5, "run the migration as the role that owns the tables", as);
    refused("up", 5, "new tables need CREATE on the schema", {"--table", "other", as[0], as[1]});
}

TEST_F(PostgresMigrate, two_at_once_do_it_once_and_the_wait_is_bounded) {
    for (int round = 0; round < 3; ++round) {
        sql("DROP TABLE IF EXISTS idempotent_record, idempotent_meta, idempotent_key_rule");
        sql(article_table("idempotent_record"));
        sql(article_rows("idempotent_record"));
        check_two_at_once("done: swap the old and new columns");
    }
    sql("SELECT pg_advisory_lock(hashtextextended('nebis schema', 0))");
    const auto before = steady_clock::now();
    refused("up", 6, "another program is changing the schema", {"--lock-wait-seconds", "1"});
    EXPECT_LT(steady_clock::now() - before, std::chrono::seconds(10));
    // An instance that makes its tables itself waits as long as its caller does, and hears the same reason.
    auto asked = options();
    asked.create_schema = true;
    EXPECT_TRUE(postgres::store(asked)->verify(steady_clock::now() + std::chrono::seconds(20))) << "nothing to make";
    const auto made = postgres::store(asked, "missing")->verify(steady_clock::now() + std::chrono::seconds(4));
    ASSERT_FALSE(made);
    EXPECT_EQ(made.error().code(), "schema-lock") << made.error().message();
    sql("SELECT pg_advisory_unlock(hashtextextended('nebis schema', 0))");
}

TEST_F(PostgresMigrate, killed_anywhere_the_next_one_finishes) {
    // After each of its steps, and at moments of no meaning.
    constexpr int steps = 14, moments = 25;
    int unfinished = 0;
    for (int point = 0; point < steps + moments; ++point) {
        sql("DROP TABLE IF EXISTS idempotent_record, idempotent_meta, idempotent_key_rule");
        sql(article_table("idempotent_record"));
        sql(article_rows("idempotent_record"));
        sql(many_rows("idempotent_record", 5000));
        {
            Program up(folder_.path(), words("up"));
            if (point < steps)
                while (up.said("done: ") < point && !up.ended())
                    std::this_thread::sleep_for(std::chrono::microseconds(200));
            else
                std::this_thread::sleep_for(milliseconds(5 * (point - steps)));
            up.kill();
            if (up.wait().code != 0) ++unfinished;
        }
        const Ended next = run("up");
        ASSERT_EQ(next.code, 0) << "killed at point " << point << ": " << next.err;
        const Ended status = run("status");
        EXPECT_EQ(status.code, 0) << status.out;
        ASSERT_EQ(sql("SELECT count(*) FROM idempotent_record WHERE encode(trace_id, 'escape') = '||pay|' || "
                      "trace_id_before OR trace_id_before = '订单'"),
                  "5005");
        EXPECT_EQ(sql("SELECT count(*) FROM pg_trigger WHERE tgrelid = 'idempotent_record'::regclass"), "0");
    }
    EXPECT_GT(unfinished, 15) << "the kills came too late to show anything";
}

/// drivers/common/sql/README.md promises 100 ms in line and the statement itself; the rest is for a busy machine.
constexpr long longest_block = 1000;

TEST_F(PostgresMigrate, begins_go_on_while_an_index_is_made) {
    ASSERT_EQ(run("up").code, 0);
    sql("INSERT INTO idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, "
        "lease_expire_time, expire_time, create_time, update_time) SELECT convert_to('k' || i, 'UTF8'), 'pay', 1, 7, "
        "uuid_send(gen_random_uuid()), 1, decode(repeat('00', 33), 'hex'), 1, 9999999999999, 1, 1 FROM "
        "generate_series(1, 300000) i");
    const auto store = postgres::store(options());
    auto session = store->open(steady_clock::now() + std::chrono::seconds(20)).value();
    sql("DROP INDEX idempotent_record_expire");
    sql("ALTER TABLE idempotent_record DROP outcome_ref");  // the prepared statements of the load don't survive it
    ASSERT_EQ(run("up").code, 0);
    sql("DROP INDEX idempotent_record_expire");
    session = store->open(steady_clock::now() + std::chrono::seconds(20)).value();
    check_claims_during_migration(*session, longest_block);
}

TEST_F(PostgresMigrate, the_old_component_goes_on_until_the_names_change_and_no_row_of_its_is_lost) {
    sql(article_table("idempotent_record"));
    sql(many_rows("idempotent_record", 100000));
    ForeignSession old(server().address());
    old.run("SET search_path = " + schema_);
    std::atomic<int> written{0};
    long longest = 0;
    std::string ending;
    std::jthread component([&](const std::stop_token& stop) {
        try {
            for (int i = 0; !stop.stop_requested(); ++i) {
                const auto before = steady_clock::now();
                const std::string key = "'live" + std::to_string(i) + "'";
                old.run(
                    "INSERT INTO idempotent_record (trace_id, biz_type, status, expire_time) VALUES (" + key +
                    ", 'pay', 0, now() + interval '1 day'); UPDATE idempotent_record SET status = 1, response_body = "
                    "'{}' WHERE trace_id = " +
                    key);
                ++written;
                longest = std::max<long>(
                    longest, std::chrono::duration_cast<milliseconds>(steady_clock::now() - before).count());
            }
        } catch (const std::exception& failure) {
            ending = failure.what();
        }
    });
    std::this_thread::sleep_for(milliseconds(100));
    const Ended up = run("up");
    component.request_stop();
    component.join();
    ASSERT_EQ(up.code, 0) << up.err;
    std::printf("the old component wrote %d rows meanwhile, longest %ld ms, ended by: %s\n", written.load(), longest,
                ending.c_str());
    EXPECT_GT(written.load(), 20);
    if (!ending.empty()) {
        EXPECT_THAT(ending, HasSubstr("is of type bigint")) << "it must go on until the names change";
    }
    EXPECT_LT(longest, longest_block);
    EXPECT_EQ(sql("SELECT count(*) FROM idempotent_record WHERE trace_id LIKE '||pay|live%' AND status = 1 AND "
                  "response_body = '\\xe7fe7b7d'"),
              std::to_string(written.load()));
    EXPECT_EQ(sql("SELECT count(*) FROM idempotent_record"), std::to_string(100000 + written.load()));
}

TEST_F(PostgresMigrate, golden_plan) {
    sql(article_table("idempotent_record"));
    const std::string plan = run("plan").out;
    EXPECT_EQ(golden("plan_postgres_article.sql", plan), plan);
}

TEST_F(PostgresMigrate, a_server_that_is_away_is_unreachable) {
    EXPECT_EQ(run("status", {"--set", "datasources.primary.address=127.0.0.1:1"}).code, 6);
}

}  // namespace
