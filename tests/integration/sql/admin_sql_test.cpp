// SPDX-License-Identifier: Apache-2.0
// The admin tables and the list index on PostgreSQL and MariaDB: their migration, privileges, plans and failures.
#include "faultproxy/fault_proxy.hpp"
#include "nebis/backlog.hpp"
#include "nebis/migrate.hpp"
#include "nebis/mysql.hpp"
#include "nebis/postgres.hpp"
#include "on_sql.hpp"
#include "support/admin_probes.hpp"
#include "support/eventually.hpp"

#include <gmock/gmock.h>

#include <future>

namespace nebis::test {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::Each;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

/// A new record table with an archive, which `app` owns.
class AdminTables : public OnSql {
protected:
    AdminTables() {
        postgres::add_to(drivers_);
        mysql::add_to(drivers_);
        create();
    }

    std::string sql(const std::string& statement) const { return foreign_->run(statement); }
    static std::string either(const std::string& pg, const std::string& maria) { return database().either(pg, maria); }

    DriverSettings settings(const std::string& user = "app", bool create_schema = false) const {
        DriverSettings made{"primary", name_, {{"address", database().server().address()}, {"username", user}}};
        made.values["connect-timeout-millis"] = "10000";
        made.values["archive"] = "true";
        made.values["create-schema"] = create_schema ? "true" : "false";
        made.values["password"] = "app-secret";
        if (!postgres()) made.values.insert({{"database", "app"}, {"require-durable-commits", "false"}});
        return made;
    }
    std::shared_ptr<Store> store(const std::string& user = "app", bool create_schema = false) const {
        return drivers_.stores.at(either("postgres", "mysql"))(settings(user, create_schema)).value();
    }
    std::shared_ptr<Migrations> migrations(const std::string& user = "app") const {
        return drivers_.migrations.at(either("postgres", "mysql"))(settings(user)).value();
    }
    void create() const { store("app", true)->verify(soon()).value(); }
    SchemaStatus status(const std::string& user = "app") const { return migrations(user)->status({}, soon()).value(); }

    /// Leaves the tables as release 0.1.0 makes them.
    void remove_admin_objects() const {
        sql("DROP TABLE idempotent_search, idempotent_note, idempotent_audit");
        sql("DELETE FROM idempotent_meta WHERE name = 'admin'");
        sql(either("DROP INDEX " + name_ + "_listing", "DROP INDEX idx_listing ON " + name_));
        sql(either("DROP INDEX " + name_ + "_arclist", "DROP INDEX idx_listing ON " + name_ + "_archive"));
    }

    /// Row `seq` has the trace id k<seq>. The other arguments are SQL.
    void fill(const std::string& table, int count, const std::string& status, const std::string& create_time) const {
        sql("INSERT INTO " + table +
            " (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, "
            "create_time, update_time, instance, outcome_ref) SELECT " +
            either("('k' || seq)::bytea", "CONCAT('k', seq)") + ", CONCAT('op', seq % 3), " + status +
            ", seq, '0123456789abcdef', 1, '" + std::string(33, 'h') + "', 1, 4000000000000, " + create_time +
            ", 1, '', '' FROM " +
            either("generate_series(1, " + std::to_string(count) + ") seq",
                   numbers(1, static_cast<std::size_t>(count))));
    }

    void grant(const std::string& rights, std::initializer_list<std::string> tables, const std::string& user) const {
        for (const std::string& table : tables) sql("GRANT " + rights + " ON " + table + " TO " + user);
    }
    /// A user with the privileges that requests need.
    std::string request_user() const {
        std::string user = "user_" + name_;
        sql(either("CREATE ROLE " + user + " LOGIN PASSWORD 'app-secret'",
                   "CREATE USER " + user + " IDENTIFIED BY 'app-secret'"));
        grant("SELECT, INSERT, UPDATE, DELETE", {name_, name_ + "_archive"}, user);
        grant("SELECT, INSERT, UPDATE", {"idempotent_meta", "idempotent_key_rule"}, user);
        return user;
    }

    const std::string name_ = RecordTable::fresh_name();
    const std::unique_ptr<SqlSession> foreign_ = database().session();
    Drivers drivers_;
};

TEST_P(AdminTables, an_unmigrated_table_serves_and_lists_and_up_adds_the_rest) {
    remove_admin_objects();
    fill(name_, 60, "seq % 6", "1000 + seq % 7");
    const RecordTable old(store(), name_);
    ASSERT_TRUE(old.store().verify(soon()));
    ASSERT_EQ(old.begin("new").value().kind, BeginOutcome::Kind::acquired);
    const auto admin = admin_of(old.store());
    EXPECT_FALSE(admin->schema(soon())->tables);
    EXPECT_FALSE(admin->schema(soon())->list_index);
    EXPECT_THAT(use_admin_tables(old.store()), Each(admin_tables_missing));
    EXPECT_THAT(admin_of(old.store())->audit({}, soon()).error().hint(), HasSubstr("nebis migrate up"));
    const auto lists = [&] {
        return std::vector{
            listed(*admin, {.limit = 4}), listed(*admin, {.operation = "op1", .oldest_first = true, .limit = 3}),
            listed(*admin, {.statuses = {RecordStatus::unknown, RecordStatus::fail}, .to = 1006, .limit = 3})};
    };
    const auto unindexed = lists();
    EXPECT_THAT(unindexed, ElementsAre(SizeIs(61), SizeIs(20), SizeIs(18)));

    EXPECT_EQ(status().state, SchemaState::older);
    EXPECT_THAT(status().missing,
                ElementsAre(HasSubstr("idempotent_search"), HasSubstr("idempotent_note"), HasSubstr("idempotent_audit"),
                            HasSubstr("lists of " + name_), HasSubstr("lists of " + name_ + "_archive")));
    const auto plan = migrations()->plan(newest_schema, {}, soon()).value();
    EXPECT_THAT(plan.back().sql, HasSubstr(either("CREATE INDEX CONCURRENTLY", "ALGORITHM=INPLACE, LOCK=NONE")));
    EXPECT_EQ(migrations()->up({}, soon()).value().size(), plan.size());
    EXPECT_EQ(status().state, SchemaState::current);
    EXPECT_THAT(migrations()->up({}, soon()).value(), IsEmpty());

    EXPECT_TRUE(admin->schema(soon())->tables && admin->schema(soon())->list_index) << "an open session sees it";
    EXPECT_THAT(use_admin_tables(old.store()), Each("ok"));
    EXPECT_EQ(lists(), unindexed);
    EXPECT_EQ(old.begin("newer").value().kind, BeginOutcome::Kind::acquired);
}

TEST_P(AdminTables, down_needs_no_admin_objects_and_keeps_the_audit_log) {
    remove_admin_objects();
    ASSERT_EQ(migrations()->down(0, {}, soon()).value(), 0);
    migrations()->up({}, soon()).value();
    EXPECT_EQ(status().state, SchemaState::current);
    admin_of(*store())->put_audit(audit_entry(5), soon()).value();
    ASSERT_EQ(migrations()->down(0, {}, soon()).value(), 0);
    EXPECT_EQ(status().state, SchemaState::missing);
    EXPECT_EQ(sql("SELECT CONCAT(actor, ' ', action, ' ', reason) FROM idempotent_audit"), "ann purge why");
}

TEST_P(AdminTables, create_schema_indexes_only_a_small_table) {
    remove_admin_objects();
    fill(name_, 10'001, "1", "seq");
    fill(name_ + "_archive", 10'000, "1", "seq");
    create();
    EXPECT_THAT(status().missing, ElementsAre("the index for lists of " + name_ + " is missing"));
    EXPECT_THAT(use_admin_tables(*store()), Each("ok"));
}

TEST_P(AdminTables, create_schema_starts_without_the_privileges_or_the_lock) {
    remove_admin_objects();
    const RecordTable limited(store(request_user(), true), name_);
    EXPECT_TRUE(limited.store().verify(soon()));
    EXPECT_EQ(limited.begin("k").value().kind, BeginOutcome::Kind::acquired);
    EXPECT_THAT(status().missing, SizeIs(5));

    sql("BEGIN");
    sql("UPDATE " + name_ + " SET attempts = 2");
    create();
    sql("COMMIT");
    EXPECT_THAT(status().missing, ElementsAre("the index for lists of " + name_ + " is missing"));
    create();
    EXPECT_EQ(status().state, SchemaState::current);
}

TEST_P(AdminTables, the_documented_privileges_suffice_and_a_missing_one_is_named) {
    const std::string user = request_user(), denied = database().code("permission");
    EXPECT_THAT(use_admin_tables(*store(user)), Each(denied));
    EXPECT_THAT(admin_of(*store(user))->expire(1, soon()).error().hint(),
                AllOf(HasSubstr("grant"), HasSubstr("idempotent_note")));
    EXPECT_THAT(listed(*admin_of(*store(user))), IsEmpty());

    grant("SELECT, INSERT, UPDATE, DELETE", {"idempotent_search", "idempotent_note"}, user);
    EXPECT_THAT(use_admin_tables(*store(user)), ElementsAre("ok", "ok", "ok", "ok", "ok", denied, denied));
    EXPECT_TRUE(admin_of(*store(user))->schema(soon())->tables);
    EXPECT_EQ(status(user).state, SchemaState::current);

    grant("SELECT, INSERT, UPDATE", {"idempotent_audit"}, user);
    EXPECT_THAT(use_admin_tables(*store(user)), Each("ok"));
}

TEST_P(AdminTables, the_archive_is_listed_and_found_and_its_search_entries_stay) {
    fill(name_ + "_archive", 5, "1", "seq");
    sql("UPDATE " + name_ + "_archive SET trace_id = 'k1', request_body = 'second' WHERE version = 4");
    const auto admin = admin_of(*store());
    EXPECT_THAT(listed(*admin, {.archive = true, .limit = 2}), ElementsAre("k5", "k1", "k3", "k2", "k1"));
    EXPECT_THAT(listed(*admin), IsEmpty());
    const Record found = admin->find_archived("k1", soon()).value().value();
    EXPECT_EQ(found.version, 4U);
    EXPECT_EQ(found.request_body, "second");
    EXPECT_FALSE(admin->find_archived("k4", soon()).value());

    const SearchEntry entry{"k1", {4242, 0, 0}, 0};
    admin->add_entries({&entry, 1}, soon()).value();
    admin->expire(100, soon()).value();
    EXPECT_THAT(admin->search(entry.tags, 5, soon()).value(), ElementsAre("k1"));
}

TEST_P(AdminTables, damaged_and_locked_rows_do_not_shorten_a_page) {
    fill(name_, 12, "1", "seq");
    sql("UPDATE " + name_ + " SET attempts = 0 WHERE create_time BETWEEN 4 AND 11");
    sql("BEGIN");
    sql("UPDATE " + name_ + " SET status = 2");
    const auto page = admin_of(*store())->list({.limit = 3}, soon());
    sql("ROLLBACK");
    ASSERT_THAT(page.value(), SizeIs(3));
    EXPECT_EQ(page->back().trace_id, "k2");
}

TEST_P(AdminTables, a_page_reads_few_rows_among_50_000_with_the_same_time) {
    sql(either("ALTER TABLE " + name_ + " SET (autovacuum_enabled = false)", "SELECT 1"));
    fill(name_, 50'000, "CASE WHEN seq <= 30 THEN seq % 6 ELSE 1 END", "1000");
    const auto sessions = [&] {
        return sql(either("SELECT count(*) FROM pg_stat_activity WHERE usename = 'app'", "SELECT 0"));
    };
    // PostgreSQL adds a session's counts when it ends.
    const auto reads = [&] {
        EXPECT_TRUE(eventually([&] { return sessions() == "0"; }));
        long sum = 0;
        for (const auto& [name, count] : foreign_->pairs(either(
                 "SELECT 1, idx_tup_read FROM pg_stat_user_indexes WHERE relname = '" + name_ +
                     "' UNION ALL SELECT 1, seq_tup_read FROM pg_stat_user_tables WHERE relname = '" + name_ + "'",
                 "SHOW GLOBAL STATUS LIKE 'Handler_read_%'")))
            sum += std::stol(count);
        return sum;
    };
    const RecordPosition middle{1000, "k3"};
    for (const bool analyzed : {false, true}) {
        if (analyzed) sql(either("ANALYZE ", "ANALYZE TABLE ") + name_);
        for (const RecordQuery& query : {RecordQuery{},
                                         {.after = middle},
                                         {.oldest_first = true, .after = middle},
                                         {.operation = "op2"},
                                         {.statuses = {RecordStatus::fail}},
                                         {.statuses = {RecordStatus::processing}},
                                         {.from = 900, .to = 2000, .after = middle}}) {
            const long before = reads();
            EXPECT_FALSE(admin_of(*store())->list(query, soon()).value().empty());
            EXPECT_LT(reads() - before, 2'500) << "analyzed: " << analyzed << ", cursor: " << query.after.has_value();
        }
    }
}

TEST_P(AdminTables, instances_write_and_expire_at_the_same_time) {
    const auto work = [&](bool reversed) {
        const auto admin = admin_of(*database().store_with({.create_schema = false}, name_));
        std::vector<Note> notes;
        notes.reserve(50);
        for (int i = 0; i < 50; ++i) notes.push_back({"race", std::to_string(reversed ? 49 - i : i), "{}", 60'000});
        const std::vector<SearchEntry> entries(50, {"k", {1, 2, 3}, 0});
        for (int round = 0; round < 20; ++round) {
            admin->put_notes(notes, soon()).value();
            admin->add_entries(entries, soon()).value();
            admin->expire(1000, soon()).value();
        }
    };
    auto other = std::async(std::launch::async, work, true);
    work(false);
    other.get();
    EXPECT_EQ(sql("SELECT count(*) FROM idempotent_note WHERE topic = 'race'"), "50");
}

TEST_P(AdminTables, a_hanging_or_dead_server_is_unavailable_and_a_restarted_one_has_the_audit_log) {
    const auto server = SqlServer::start_durable(GetParam());
    const auto own = server->store_with({});
    const auto admin = admin_of(*own);
    admin->put_audit(audit_entry(9), soon()).value();
    server->server().pause();
    EXPECT_EQ(admin->list({}, in(200ms)).error().kind(), ErrorKind::unavailable);
    server->server().kill();
    EXPECT_EQ(admin->put_audit(audit_entry(10), in(5s)).error().kind(), ErrorKind::unavailable);
    EXPECT_EQ(dynamic_cast<AdminStore&>(*own).open_admin(in(5s)).error().kind(), ErrorKind::unavailable);
    server->server().start();
    EXPECT_THAT(admin->audit({}, soon()).value(), ElementsAre(audit_entry(9)));
}

TEST_P(AdminTables, a_note_is_written_in_one_round_trip_and_read_in_one) {
    const faultproxy::FaultProxy proxy(database().server().port());
    const RecordTable table = table_at(proxy.address());
    const auto admin = admin_of(table.store());
    const std::uint64_t before = proxy.counts().requests;
    admin->put_notes(std::vector<Note>{{name_, "a", "text", 60'000}}, soon()).value();
    EXPECT_EQ(proxy.counts().requests - before, 1U);
    EXPECT_THAT(admin->notes(name_, "a", "a", 1, soon()).value(), SizeIs(1));
    EXPECT_EQ(proxy.counts().requests - before, 2U);
}

NEBIS_ON_SQL(AdminTables);

class PostgresListIndex : public AdminTables {};

TEST_P(PostgresListIndex, an_interrupted_build_is_not_used_and_up_repairs_it) {
    fill(name_, 5, "1", "seq");
    sql("UPDATE pg_index SET indisvalid = false WHERE indexrelid = '" + name_ + "_listing'::regclass");
    const auto admin = admin_of(*store());
    EXPECT_FALSE(admin->schema(soon())->list_index);
    EXPECT_THAT(listed(*admin), SizeIs(5));
    EXPECT_EQ(status().state, SchemaState::older);
    EXPECT_THAT(migrations()->up({}, soon()).value(), SizeIs(2));
    EXPECT_TRUE(admin->schema(soon())->list_index);
}

TEST_P(PostgresListIndex, requests_never_read_it) {
    const auto sessions = [&] { return sql("SELECT count(*) FROM pg_stat_activity WHERE usename = 'app'"); };
    {
        const RecordTable table(store(), name_);
        const std::uint64_t version = table.begin("k").value().version;
        EXPECT_TRUE(table.finish(finish_of("k", version, made)).value().applied);
        EXPECT_TRUE(table.session().recover({}, soon()));
        EXPECT_TRUE(table.session().clean({}, soon()));
        EXPECT_TRUE(dynamic_cast<BacklogCensus&>(table.session()).backlog(soon()));
    }
    ASSERT_TRUE(eventually([&] { return sessions() == "0"; }));
    EXPECT_NE(sql("SELECT idx_scan FROM pg_stat_user_indexes WHERE indexrelname = '" + name_ + "_lease'"), "0");
    EXPECT_EQ(sql("SELECT idx_scan FROM pg_stat_user_indexes WHERE indexrelname = '" + name_ + "_listing'"), "0");
}

INSTANTIATE_TEST_SUITE_P(On, PostgresListIndex, testing::Values("postgres"), [](const auto&) { return "postgres"; });

}  // namespace
}  // namespace nebis::test
