// SPDX-License-Identifier: Apache-2.0
// What the admin sessions of SQLite and the memory store do beyond the conformance suite.
#include "nebis/memory.hpp"
#include "nebis/migrate.hpp"
#include "nebis/sqlite.hpp"
#include "support/admin_probes.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <sys/wait.h>
#include <unistd.h>

#include <fstream>
#include <sstream>

namespace nebis::test {
namespace {

using namespace std::chrono_literals;
using testing::Each;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

/// A file as release 0.1.0 makes it.
class SqliteAdmin : public testing::Test {
protected:
    SqliteAdmin() {
        sqlite3* handle = nullptr;
        sqlite3_open(path_.c_str(), &handle);
        foreign_.reset(handle);
        sql("PRAGMA journal_mode = WAL");
        apply("schema.sql");
    }

    /// The last column of all rows, joined.
    std::string sql(const std::string& statements) const {
        std::string rows;
        const auto append = [](void* out, int width, char** row, char**) {
            static_cast<std::string*>(out)->append(row[width - 1]).append(";");
            return 0;
        };
        EXPECT_EQ(sqlite3_exec(foreign_.get(), statements.c_str(), append, &rows, nullptr), SQLITE_OK)
            << sqlite3_errmsg(foreign_.get());
        return rows;
    }
    void apply(const std::string& file) const {
        std::ostringstream text;
        text << std::ifstream(NEBIS_SOURCE_DIR "/drivers/stores/sqlite/" + file).rdbuf();
        sql(text.str());
    }
    void fill(int count) const {
        sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < " + std::to_string(count) +
            ") INSERT INTO idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, "
            "lease_expire_time, expire_time, create_time, update_time) SELECT CAST('k' || i AS BLOB), 'op' || (i % 5), "
            "i % 6, 1, "
            "zeroblob(16), 1, zeroblob(33), i, i, 1000 + i % 7, 1 FROM n");
    }
    std::shared_ptr<Store> store(bool create_schema = false) const {
        sqlite::Options options;
        options.path = path_;
        options.create_schema = create_schema;
        return sqlite::store(options);
    }
    std::shared_ptr<Migrations> migrations() const {
        Drivers drivers;
        sqlite::add_to(drivers);
        return drivers.migrations.at("sqlite")({"primary", "idempotent_record", {{"path", path_}}}).value();
    }
    SchemaStatus status() const { return migrations()->status({}, soon()).value(); }

    TemporaryFolder folder_;
    const std::string path_ = folder_.file("r.db");
    std::unique_ptr<sqlite3, int (*)(sqlite3*)> foreign_{nullptr, sqlite3_close};
};

TEST_F(SqliteAdmin, an_unmigrated_file_serves_and_lists_and_up_adds_the_rest) {
    fill(60);
    const RecordTable old(store(), "idempotent_record");
    ASSERT_TRUE(old.store().verify(soon()));
    ASSERT_EQ(old.begin("new").value().kind, BeginOutcome::Kind::acquired);
    EXPECT_THAT(use_admin_tables(old.store()), Each(admin_tables_missing));
    const auto admin = admin_of(old.store());
    const auto lists = [&] {
        return std::vector{listed(*admin, {.limit = 4}),
                           listed(*admin, {.operation = "op1", .oldest_first = true, .limit = 5})};
    };
    const auto unindexed = lists();
    EXPECT_THAT(unindexed, ElementsAre(SizeIs(61), SizeIs(12)));
    EXPECT_EQ(status().state, SchemaState::older);
    EXPECT_THAT(status().missing, SizeIs(4));

    const std::string versions =
        "SELECT name || '=' || value FROM idempotent_meta WHERE name LIKE '%schema%' ORDER BY name";
    EXPECT_THAT(migrations()->up({}, soon()).value(), SizeIs(5));
    EXPECT_EQ(sql(versions), "idempotent_record/schema=1;idempotent_record/schema/1=1183974005505098196;schema=1;")
        << "release 0.1.0 checks these";
    EXPECT_EQ(status().state, SchemaState::current);
    EXPECT_TRUE(admin->schema(soon())->tables && admin->schema(soon())->list_index);
    EXPECT_EQ(lists(), unindexed);
    EXPECT_THAT(use_admin_tables(old.store()), Each("ok"));
    EXPECT_EQ(old.begin("newer").value().kind, BeginOutcome::Kind::acquired);

    EXPECT_EQ(migrations()->down(62, {}, soon()).value(), 62);
    EXPECT_EQ(sql("SELECT reason FROM idempotent_audit"), "why;");
}

TEST_F(SqliteAdmin, down_works_on_an_unmigrated_file) { EXPECT_EQ(migrations()->down(0, {}, soon()).value(), 0); }

TEST_F(SqliteAdmin, create_schema_indexes_only_a_small_table) {
    fill(10'001);
    ASSERT_TRUE(store(true)->verify(soon()));
    EXPECT_THAT(status().missing, ElementsAre("the index for lists of idempotent_record is missing"));
    sql("DELETE FROM idempotent_record WHERE rowid = 1");
    ASSERT_TRUE(store(true)->verify(soon()));
    EXPECT_EQ(status().state, SchemaState::current);
}

TEST_F(SqliteAdmin, create_schema_starts_although_an_admin_table_cannot_be_made) {
    sql("CREATE VIEW idempotent_note AS SELECT 1");
    EXPECT_TRUE(store(true)->verify(soon()));
    EXPECT_THAT(status().missing, SizeIs(4));
}

TEST_F(SqliteAdmin, maintenance_never_reads_the_list_index) {
    apply("admin.sql");
    EXPECT_EQ(status().state, SchemaState::current);
    fill(5'000);
    sql("ANALYZE");
    for (const char* const rest :
         {"status = 4 ORDER BY lease_expire_time", "status != 0 AND status != 4 AND status BETWEEN 0 AND 5"})
        EXPECT_THAT(sql(std::string("EXPLAIN QUERY PLAN SELECT biz_type, status FROM idempotent_record WHERE ") + rest),
                    Not(HasSubstr("listing")));
}

TEST_F(SqliteAdmin, reads_pass_a_writer_and_writes_wait_until_their_deadline) {
    apply("admin.sql");
    fill(6);
    const auto admin = admin_of(*store());
    sql("BEGIN IMMEDIATE; DELETE FROM idempotent_record");
    EXPECT_THAT(listed(*admin), SizeIs(6));
    EXPECT_EQ(admin->expire(10, soon()).value(), 0U);
    EXPECT_FALSE(admin->put_audit(audit_entry(1), in(100ms)));
    sql("ROLLBACK");
    EXPECT_THAT(admin->audit({}, soon()).value(), IsEmpty());
    EXPECT_EQ(admin->list({}, in(0ms)).error().kind(), ErrorKind::unavailable);
}

TEST_F(SqliteAdmin, the_child_of_a_fork_cannot_use_an_inherited_session) {
    apply("admin.sql");
    auto admin = admin_of(*store());
    const pid_t child = ::fork();
    if (child == 0) {
        const auto written = admin->put_audit(audit_entry(1), soon());
        admin.reset();
        ::_exit(!written && written.error().code() == "forked" ? 0 : 1);
    }
    int ended = -1;
    ::waitpid(child, &ended, 0);
    EXPECT_EQ(ended, 0);
    admin->put_audit(audit_entry(2), soon()).value();
    EXPECT_THAT(admin->audit({}, soon()).value(), ElementsAre(audit_entry(2)));
}

TEST(MemoryAdmin, drops_the_oldest_at_its_limits) {
    const auto admin = admin_of(*memory::store());
    for (std::int64_t tag = 1; tag <= 100'001; ++tag) {
        const SearchEntry entry{std::to_string(tag), {tag, 0, 0}, 3'600'000};
        ASSERT_TRUE(admin->add_entries({&entry, 1}, soon()));
    }
    EXPECT_THAT(admin->search(std::array<std::int64_t, 3>{1, 2, 100'001}, 5, soon()).value(),
                ElementsAre("100001", "2"));

    for (int i = 10; i < 50; ++i) {
        const Note note{"t", std::to_string(i), std::string(1 << 20, 'x'), 3'600'000};
        ASSERT_TRUE(admin->put_notes({&note, 1}, soon()));
    }
    const auto notes = admin->notes("t", "0", "9", 100, soon()).value();
    ASSERT_THAT(notes, SizeIs(31));
    EXPECT_EQ(notes.front().name, "19");

    for (std::size_t i = 1; i <= 10'001; ++i) ASSERT_TRUE(admin->put_audit(audit_entry(i), soon()));
    EXPECT_THAT(admin->audit({.before = audit_entry(3).id}, soon()).value(), ElementsAre(audit_entry(2)));
}

TEST(MemoryAdmin, the_tables_of_a_data_source_share_the_audit_log) {
    Drivers drivers;
    memory::add_to(drivers);
    const auto admin = [&](const char* data_source, const char* table) {
        return admin_of(*drivers.stores.at("memory")({data_source, table, {}}).value());
    };
    admin("primary", "a")->put_audit(audit_entry(1), soon()).value();
    EXPECT_THAT(admin("primary", "b")->audit({}, soon()).value(), SizeIs(1));
    EXPECT_THAT(admin("other", "a")->audit({}, soon()).value(), IsEmpty());
}

}  // namespace
}  // namespace nebis::test
