// SPDX-License-Identifier: Apache-2.0
// What the plain SQL store promises beyond the conformance suites.
#include "nebis/admin_store.hpp"
#include "nebis/lease_census.hpp"
#include "nebis/rewrite.hpp"
#include "test_pool.hpp"

#include <gmock/gmock.h>

#include <array>
#include <future>
#include <thread>

namespace nebis::test {
namespace {

using Begun = BeginOutcome::Kind;
using testing::EndsWith;
using testing::HasSubstr;

Deadline limit() { return std::chrono::steady_clock::now() + std::chrono::minutes(1); }

bool contains(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }
bool commits(const std::string& sql) {
    return sql.ends_with("COMMIT") || contains(sql, "COMMIT AND") || contains(sql, "WHERE @nebis_locks");
}

template <class T>
std::string code_of(const Result<T>& result) {
    return result ? "no error" : result.error().code();
}

BeginRequest claim_of(std::string_view key) {
    BeginRequest request;
    request.trace_id = key;
    request.operation = "订单 \"{a,b}\" \\ '?'";
    request.owner.bytes.fill(0xF1);
    request.lease_millis = request.retention_millis = 600'000;
    return request;
}

FinishRequest result_of(std::string_view key, std::uint64_t version) {
    FinishRequest request;
    request.trace_id = key;
    request.version = version;
    request.owner = claim_of(key).owner;
    return request;
}

Result<BeginOutcome> claim(StoreSession& session, const BeginRequest& request) {
    Result<BeginOutcome> outcome = BeginOutcome{};
    session.begin({&request, 1}, {&outcome, 1}, limit());
    return outcome;
}

Result<FindOutcome> look_up(StoreSession& session, std::string_view key) {
    const FindRequest request{key};
    Result<FindOutcome> outcome = FindOutcome{};
    session.find({&request, 1}, {&outcome, 1}, limit());
    return outcome;
}

class PlainSql : public testing::TestWithParam<std::string> {
protected:
    static bool postgres() { return GetParam() == "postgres"; }
    static bool tidb() { return GetParam() == "tidb"; }

    std::uint64_t acquire(std::string_view key) {
        const BeginOutcome outcome = claim(*session_, claim_of(key)).value();
        EXPECT_EQ(outcome.kind, Begun::acquired);
        return outcome.version;
    }

    Result<FinishOutcome> finish(const FinishRequest& request) {
        Result<FinishOutcome> outcome = FinishOutcome{};
        session_->finish({&request, 1}, {&outcome, 1}, limit());
        return outcome;
    }

    /// Returns a claim that shares its batch with a finish, and so takes several messages on every server.
    std::function<Result<BeginOutcome>()> claim_beside_finish(const std::string& key) {
        const std::string other = "beside " + key;
        return [this, key, other, version = acquire(other)] {
            const FinishRequest result = result_of(other, version);
            const BeginRequest request = claim_of(key);
            Result<FinishOutcome> finished = FinishOutcome{};
            Result<BeginOutcome> begun = BeginOutcome{};
            session_->write({&result, 1}, {&finished, 1}, {&request, 1}, {&begun, 1}, limit());
            return begun;
        };
    }

    /// Runs `action` once, before the first statement that contains `part`.
    void before(const std::string& part, std::function<void()> action) {
        pool_->before = [part, action](const std::string& sql) mutable {
            if (action && contains(sql, part)) std::exchange(action, nullptr)();
            return true;
        };
    }

    static inline int tables_ = 0;
    const std::string table_ = "plain_" + std::to_string(++tables_);
    const std::unique_ptr<TestConnection> other_ = TestConnection::open(GetParam(), true);
    const std::shared_ptr<TestPool> pool_ = std::make_shared<TestPool>(GetParam());
    plain_sql::Options options_{.create_schema = true, .require_durable_commits = false};
    const std::shared_ptr<Store> store_ = plain_sql::store(pool_, options_, table_);
    const std::unique_ptr<StoreSession> session_ = store_->open(limit()).value();
};

TEST_P(PlainSql, the_native_driver_shares_tables_and_records) {
    const auto native = native_store(GetParam(), table_);
    native->verify(limit()).value();
    EXPECT_EQ(store_->hold_mark(), native->hold_mark());
    const AdminSchema schema = dynamic_cast<AdminStore&>(*store_).open_admin(limit()).value()->schema(limit()).value();
    EXPECT_TRUE(schema.tables && schema.list_index);
    const std::uint64_t version = acquire("k");
    const Record seen = look_up(*native->open(limit()).value(), "k").value().record.value();
    EXPECT_EQ(seen.version, version);
    EXPECT_EQ(seen.operation, claim_of("k").operation);
    EXPECT_LT(std::abs(seen.now - seen.create_time), 600'000) << "the session's time zone must not matter";
    EXPECT_EQ(look_up(*session_, "k").value().record.value().operation, seen.operation);
    EXPECT_EQ(dynamic_cast<LeaseCensus&>(*session_).leases(limit()).value().live, 1U);
}

class PlainMySql : public PlainSql {};

TEST_P(PlainMySql, a_claim_is_acquired_only_if_it_is_stored_wherever_the_session_changes) {
    acquire("first");
    int moves = 0;
    for (int position = 1; moves == position - 1; ++position) {
        const std::string key = "moved at " + std::to_string(position);
        const auto send = claim_beside_finish(key);
        pool_->moves_before = [&, seen = 0](const std::string&) mutable { return seen++ == position && ++moves > 0; };
        const auto outcome = send();
        pool_->moves_before = nullptr;
        if (moves == position)
            EXPECT_EQ(code_of(outcome), "mysql-lost") << key;
        else
            EXPECT_TRUE(outcome && look_up(*session_, key).value().record);
    }
    EXPECT_GT(moves, 0);
}

TEST_P(PlainMySql, a_reader_of_aurora_is_not_a_primary) {
    const std::string variable = tidb() ? "@@global.tidb_super_read_only" : "@@global.innodb_read_only";
    pool_->rewrite = [&](std::string sql) {
        const std::size_t at = sql.find(variable);
        return at == std::string::npos ? sql : sql.replace(at, variable.size(), "1");
    };
    EXPECT_EQ(code_of(session_->now(limit())), "mysql-readonly");
}

TEST_P(PlainMySql, a_proxy_that_refuses_reads_outside_a_transaction_fails_no_claim) {
    acquire("first");
    int refused = 0;
    pool_->rewrite = [&](std::string sql) -> std::string {
        if (!contains(sql, "/*+ SET_VAR") || !contains(sql, "AS one_row")) return sql;
        ++refused;
        return "SIGNAL SQLSTATE 'Y0000' SET MYSQL_ERRNO = 9006";
    };
    for (const char* key : {"a", "b", "c"}) acquire(key);
    EXPECT_EQ(claim(*session_, claim_of("first")).value().kind, Begun::in_progress);
    EXPECT_EQ(refused, GetParam() == "mysql" ? 1 : 0);
    pool_->rewrite = nullptr;
}

std::vector<std::string> mysql_kinds() {
    std::vector<std::string> kinds = plain_sql_kinds();
    std::erase(kinds, "postgres");
    return kinds;
}

INSTANTIATE_TEST_SUITE_P(Servers, PlainMySql, testing::ValuesIn(mysql_kinds()));
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(PlainMySql);

TEST_P(PlainSql, the_session_is_left_as_it_was) {
    const std::string settings = postgres() ? "SELECT name, setting FROM pg_settings"
                                            : "SHOW SESSION VARIABLES WHERE Variable_name REGEXP "
                                              "'timeout|mode|isolation|^char|zone|checks|autocommit|in_transaction'";
    if (!postgres()) pool_->run("SELECT GET_LOCK('of the application', 0)");
    finish(result_of("k", acquire("k"))).value();
    EXPECT_EQ(session_->clean({}, limit()).value(), 1U);
    other_->run("ALTER TABLE " + table_ + " DROP COLUMN instance");
    EXPECT_THAT(code_of(claim(*session_, claim_of("k"))), EndsWith("-column"));
    EXPECT_THAT(code_of(look_up(*session_, "k")), EndsWith("-column"));
    EXPECT_EQ(pool_->discarded, 0);
    EXPECT_EQ(pool_->run(settings), TestPool(GetParam()).run(settings));
    EXPECT_EQ(pool_->run(postgres() ? "SELECT 1 + count(*) FROM pg_locks WHERE locktype = 'advisory'"
                                    : "SELECT RELEASE_ALL_LOCKS()"),
              "1");
}

TEST_P(PlainSql, a_batch_has_one_commit) {
    const std::array finishes{result_of("a", acquire("a")), result_of("b", acquire("b"))};
    const std::array begins{claim_of("c"), claim_of("d")};
    std::vector<Result<FinishOutcome>> finished(2, FinishOutcome{});
    std::vector<Result<BeginOutcome>> begun(2, BeginOutcome{});
    std::vector<std::string> sent;
    pool_->before = [&](const std::string& sql) { return sent.push_back(sql), true; };
    session_->write(finishes, finished, begins, begun, limit());
    for (const auto& outcome : finished) EXPECT_TRUE(outcome.value().applied);
    for (const auto& outcome : begun) EXPECT_EQ(outcome.value().kind, Begun::acquired);
    EXPECT_EQ(std::ranges::count_if(sent, commits), 1);
    EXPECT_EQ(sent.size(), postgres() || contains(other_->run("SELECT version()"), "MariaDB") ? 2U : tidb() ? 9U : 10U);
}

TEST_P(PlainSql, an_uncommitted_claim_blocks_only_its_key) {
    const std::array finishes{result_of("done", acquire("done"))};
    other_->run("BEGIN");
    other_->run("INSERT INTO " + table_ +
                " (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, "
                "expire_time, create_time, update_time) VALUES ('b', 'order', 0, 1, 'owner', 1, 'hash', 1, 1, 1, 1)");
    const std::string lock_waits = postgres() || tidb() ? "SELECT 0" : "SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_time'";
    const std::string waited = other_->run(lock_waits);
    const std::array begins{claim_of("a"), claim_of("b"), claim_of("c")};
    std::vector<Result<FinishOutcome>> finished(1, FinishOutcome{});
    std::vector<Result<BeginOutcome>> begun(3, BeginOutcome{});
    session_->write(finishes, finished, begins, begun, limit());
    EXPECT_TRUE(finished[0].value().applied);
    EXPECT_EQ(begun[0].value().kind, Begun::acquired);
    EXPECT_EQ(begun[1].value().kind, Begun::in_progress);
    EXPECT_EQ(begun[2].value().kind, Begun::acquired);
    EXPECT_EQ(other_->run(lock_waits), waited);
    EXPECT_FALSE(look_up(*session_, "b").value().record);
    other_->run("ROLLBACK");
    acquire("b");
}

TEST_P(PlainSql, a_locked_row_is_skipped) {
    const Owner owner = claim_of("a").owner;
    const std::array renewals{RenewRequest{"a", acquire("a"), owner, 600'000},
                              RenewRequest{"b", acquire("b"), owner, 600'000}};
    finish(result_of("expired", acquire("expired"))).value();
    other_->run("BEGIN");
    for (const char* key : {"a", "expired"})
        other_->run("UPDATE " + table_ + " SET attempts = 2 WHERE trace_id = '" + key + "'");
    std::vector<Result<RenewOutcome>> renewed(2, RenewOutcome{});
    session_->renew(renewals, renewed, limit());
    EXPECT_EQ(renewed[0].value().kind, RenewOutcome::Kind::locked);
    EXPECT_EQ(renewed[1].value().kind, RenewOutcome::Kind::renewed);

    const std::array finishes{result_of("a", renewals[0].version), result_of("b", renewals[1].version)};
    const std::array begins{claim_of("expired"), claim_of("new")};
    std::vector<Result<FinishOutcome>> finished(2, FinishOutcome{});
    std::vector<Result<BeginOutcome>> begun(2, BeginOutcome{});
    session_->write(finishes, finished, begins, begun, limit());
    EXPECT_THAT(code_of(finished[0]), EndsWith("-lock-timeout"));
    EXPECT_TRUE(finished[1].value().applied);
    EXPECT_EQ(begun[0].value().kind, Begun::in_progress);
    EXPECT_EQ(begun[1].value().kind, Begun::acquired);
    EXPECT_EQ(session_->clean({}, limit()).value(), 1U);
    other_->run("ROLLBACK");
    EXPECT_TRUE(finish(finishes[0]).value().applied);
}

TEST_P(PlainSql, the_native_driver_respects_its_locks) {
    const auto native = native_store(GetParam(), table_)->open(limit()).value();
    Result<BeginOutcome> rival = BeginOutcome{}, plain_rival = BeginOutcome{};
    const auto send = claim_beside_finish("k");
    before("INSERT INTO", [&] {
        rival = claim(*native, claim_of("k"));
        plain_rival = claim(*store_->open(limit()).value(), claim_of("k"));
    });
    EXPECT_EQ(send().value().kind, Begun::acquired);
    EXPECT_EQ(rival.value().kind, Begun::in_progress);
    EXPECT_EQ(plain_rival.value().kind, Begun::in_progress);
    std::string cleaning;
    before("DELETE", [&] { cleaning = code_of(native->clean({}, limit())); });
    EXPECT_EQ(session_->clean({}, limit()).value(), 1U);
    EXPECT_EQ(cleaning, tidb() ? "no error" : "upkeep-elsewhere");
}

TEST_P(PlainSql, a_delayed_claim_changes_nothing) {
    finish(result_of("expired", acquire("expired"))).value();
    for (const char* key : {"new", "expired"}) {
        BeginRequest request = claim_of(key);
        request.not_after = session_->now(limit()).value() + 300;
        before(" <= ", [] { std::this_thread::sleep_for(std::chrono::milliseconds(350)); });
        EXPECT_EQ(claim(*session_, request).value().kind, Begun::late);
        acquire(key);
    }
}

TEST_P(PlainSql, only_a_lost_commit_is_maybe_applied) {
    for (const bool at_commit : {false, true}) {
        const char* const key = at_commit ? "late" : "early";
        const auto send = claim_beside_finish(key);
        pool_->before = [&](const std::string& sql) { return at_commit && !commits(sql); };
        const auto lost = send();
        pool_->before = nullptr;
        ASSERT_FALSE(lost);
        EXPECT_EQ(lost.error().kind(), at_commit ? ErrorKind::maybe_applied : ErrorKind::unavailable);
        EXPECT_EQ(look_up(*session_, key).value().record.has_value(), at_commit);
    }
    EXPECT_EQ(pool_->discarded, 2);
}

TEST_P(PlainSql, a_single_claim_whose_commit_is_lost_is_maybe_applied) {
    pool_->before = [](const std::string& sql) { return !commits(sql); };
    const auto lost = claim(*session_, claim_of("k"));
    pool_->before = nullptr;
    ASSERT_FALSE(lost);
    EXPECT_EQ(lost.error().kind(), ErrorKind::maybe_applied);
    EXPECT_TRUE(look_up(*session_, "k").value().record);
}

TEST_P(PlainSql, a_read_only_server_is_refused) {
    const std::string set = tidb() ? "SET GLOBAL tidb_super_read_only = " : "SET GLOBAL read_only = ";
    postgres() ? pool_->run("SET default_transaction_read_only = on") : other_->run(set + "1");
    EXPECT_THAT(code_of(claim(*session_, claim_of("k"))), EndsWith("-readonly"));
    EXPECT_EQ(pool_->discarded, 1) << "a new connection may reach the new primary";
    if (!postgres()) other_->run(set + "0");
    acquire("next");
}

TEST_P(PlainSql, expired_records_pass_through_the_archive) {
    options_.archive = {true, {}, std::chrono::days(1)};
    const auto archiving = plain_sql::store(pool_, options_, table_)->open(limit()).value();
    for (int use = 0; use < 2; ++use) {
        finish(result_of("k", acquire("k"))).value();
        EXPECT_EQ(archiving->clean({}, limit()).value(), 1U);
    }
    const auto archive = dynamic_cast<RowRewriter&>(*archiving).archive(limit()).value();
    const Record second = archive->page(archive->page({}, 1, limit()).value().last, 1, limit()).value().rows.at(0);
    const RewriteRequest rewrite{&second, "resealed"};
    Result<bool> rewritten = false;
    archive->rewrite({&rewrite, 1}, {&rewritten, 1}, limit());
    EXPECT_TRUE(rewritten.value());
    EXPECT_EQ(other_->run("SELECT length(request_body) FROM " + table_ + "_archive ORDER BY version"), "0 8");
    options_.archive.keep = {};
    EXPECT_EQ(plain_sql::store(pool_, options_, table_)->open(limit()).value()->clean({}, limit()).value(), 2U);
}

TEST_P(PlainSql, versions_stay_above_those_of_deleted_records) {
    constexpr std::uint64_t future = std::uint64_t{1} << 60;
    acquire("k");
    other_->run("UPDATE " + table_ + " SET version = " + std::to_string(future));
    EXPECT_TRUE(session_->purge("k", future, limit()).value());
    EXPECT_GT(acquire("k"), future);
}

TEST_P(PlainSql, instances_create_a_table_at_the_same_time) {
    const auto start = [&] { return plain_sql::store(pool_, options_, table_ + "_new")->verify(limit()); };
    std::array starts{std::async(std::launch::async, start), std::async(std::launch::async, start)};
    for (auto& started : starts) started.get().value();
}

TEST_P(PlainSql, migrations_create_tables_and_refuse_the_rest) {
    const std::string table = table_ + "_new";
    options_.create_schema = false;
    const auto store = plain_sql::store(pool_, options_, table);
    const auto migrations = plain_sql::migrations(pool_, options_, table);
    EXPECT_THAT(code_of(store->verify(limit())), EndsWith("-no-table"));
    EXPECT_EQ(migrations->status({}, limit()).value().state, SchemaState::missing);
    migrations->up({}, limit()).value();
    EXPECT_EQ(migrations->status({}, limit()).value().state, SchemaState::current);
    store->verify(limit()).value();
    EXPECT_EQ(code_of(migrations->down(0, {}, limit())), "schema-down-unsupported");
    other_->run("ALTER TABLE " + table +
                (postgres() ? " DROP CONSTRAINT " + table + "_pkey" : " DROP KEY uk_trace_id"));
    EXPECT_THAT(code_of(store->verify(limit())), EndsWith("-no-key"));
    const auto refused = migrations->up({}, limit());
    ASSERT_FALSE(refused);
    EXPECT_THAT(refused.error().text(), HasSubstr("no unique key on trace_id"));
}

class PlainMysqlFamily : public PlainSql {};

TEST_P(PlainMysqlFamily, a_long_key_is_not_truncated) {
    const std::string key(300, 'k');
    EXPECT_EQ(code_of(claim(*session_, claim_of(key))), "mysql-data");
}

TEST_P(PlainMysqlFamily, a_response_above_the_limit_leaves_a_tombstone) {
    const Response large{200, {}, std::string(store_->response_limit().value().bytes + 20'000, 'x'), false};
    FinishRequest request = result_of("k", acquire("k"));
    request.response = &large;
    EXPECT_TRUE(finish(request).value().applied);
    EXPECT_TRUE(look_up(*session_, "k").value().record.value().response.value().tombstone);
}

TEST_P(PlainMysqlFamily, a_null_result_character_set_is_restored) {
    pool_->run("SET character_set_results = NULL");  // as Connector/J does
    acquire("k");
    EXPECT_EQ(pool_->run("SELECT @@character_set_results"), "");
    EXPECT_EQ(pool_->discarded, 0);
}

class PlainInnodb : public PlainSql {};

TEST_P(PlainInnodb, both_drivers_wait_for_its_commit_lock) {
    std::string name;
    pool_->before = [&](const std::string& sql) {
        if (const auto at = sql.find("GET_LOCK('nebis!"); at != std::string::npos) name = sql.substr(at + 9, 32);
        return true;
    };
    acquire("k");
    ASSERT_EQ(other_->run("SELECT GET_LOCK(" + name + ", 0)"), "1");
    EXPECT_EQ(code_of(look_up(*session_, "k")), "mysql-committing");
    EXPECT_EQ(code_of(claim(*session_, claim_of("k"))), "mysql-committing");
    EXPECT_EQ(code_of(look_up(*native_store(GetParam(), table_)->open(limit()).value(), "k")), "mysql-committing");
    other_->run("SELECT RELEASE_ALL_LOCKS()");
}

TEST_P(PlainInnodb, a_server_without_durable_commits_is_refused) {
    EXPECT_EQ(code_of(plain_sql::store(pool_, {}, table_)->verify(limit())), "mysql-not-durable");
}

/// MySQL's own way to claim keys. The pool has auto-commit off, as with JDBC.
class PlainMysqlClaims : public PlainSql {
protected:
    PlainMysqlClaims() { pool_->run("SET autocommit = 0"); }

    std::string stored(const std::string& key) {
        return other_->run("SELECT COUNT(*) FROM " + table_ + " WHERE trace_id = '" + key + "'");
    }

    void insert_as_other(const std::string& key) {
        other_->run("INSERT INTO " + table_ +
                    " (trace_id, biz_type, status, version, owner, attempts, request_hash, "
                    "lease_expire_time, expire_time, create_time, update_time) VALUES ('" +
                    key + "', 'order', 0, 1, 'owner', 1, 'hash', 1, 1, 1, 1)");
    }
};

TEST_P(PlainMysqlClaims, new_keys_take_four_statements_and_duplicates_two) {
    const std::array begins{claim_of("a"), claim_of("b")};
    std::vector<Result<BeginOutcome>> begun(2, BeginOutcome{});
    int sent = 0;
    pool_->before = [&](const std::string&) { return ++sent > 0; };
    session_->begin(begins, begun, limit());
    EXPECT_EQ(std::exchange(sent, 0), 4);
    for (const auto& outcome : begun) EXPECT_EQ(outcome.value().kind, Begun::acquired);
    EXPECT_EQ(stored("a") + stored("b"), "11");
    EXPECT_TRUE(finish(result_of("b", begun[1]->version)).value().applied);
    sent = 0;
    BeginRequest repeat = claim_of("a");
    repeat.owner.bytes.fill(2);
    EXPECT_EQ(claim(*session_, repeat).value().kind, Begun::in_progress);
    EXPECT_EQ(sent, 2);
    EXPECT_EQ(other_->run("SELECT COUNT(*) FROM information_schema.innodb_trx"), "0");
    EXPECT_EQ(pool_->run("SELECT @@autocommit, @@transaction_isolation, RELEASE_ALL_LOCKS()"), "0 REPEATABLE-READ 0");
}

TEST_P(PlainMysqlClaims, a_key_is_acquired_only_if_it_is_stored_wherever_the_session_changes) {
    for (int position = 0; position < 4; ++position) {
        const std::string key = "moved at " + std::to_string(position);
        pool_->moves_before = [position, seen = 0](const std::string&) mutable { return seen++ == position; };
        const auto outcome = claim(*session_, claim_of(key));
        pool_->moves_before = nullptr;
        EXPECT_EQ(stored(key), position == 2 ? "0" : "1") << key;
        if (position < 2)
            EXPECT_EQ(outcome.value().kind, Begun::acquired) << key;
        else
            EXPECT_TRUE(!outcome && outcome.error().kind() == ErrorKind::maybe_applied) << key;
    }
}

TEST_P(PlainMysqlClaims, a_lost_reply_is_maybe_applied_from_the_insert_on) {
    for (int position = 0; position < 4; ++position) {
        const std::string key = "lost at " + std::to_string(position);
        pool_->before = [position, seen = 0](const std::string&) mutable { return seen++ != position; };
        const auto outcome = claim(*session_, claim_of(key));
        pool_->before = nullptr;
        ASSERT_FALSE(outcome) << key;
        EXPECT_EQ(outcome.error().kind(), position < 2 ? ErrorKind::unavailable : ErrorKind::maybe_applied) << key;
        EXPECT_EQ(stored(key), position < 2 ? "0" : "1") << key;
    }
    EXPECT_EQ(pool_->discarded, 4);
}

TEST_P(PlainMysqlClaims, a_rival_between_the_read_and_the_locks_wins) {
    const auto native = native_store(GetParam(), table_)->open(limit()).value();
    BeginRequest rival = claim_of("k");
    rival.owner.bytes.fill(2);
    before("SET @nebis_", [&] { EXPECT_EQ(claim(*native, rival).value().kind, Begun::acquired); });
    EXPECT_EQ(claim(*session_, claim_of("k")).value().kind, Begun::in_progress);
}

TEST_P(PlainMysqlClaims, a_version_stays_above_that_of_a_record_that_came_and_went_after_the_read) {
    const auto native = native_store(GetParam(), table_)->open(limit()).value();
    std::uint64_t gone = 0;
    before("SET @nebis_", [&] {
        gone = claim(*native, claim_of("k")).value().version;
        EXPECT_TRUE(native->purge("k", gone, limit()).value());
    });
    const std::uint64_t version = acquire("k");
    EXPECT_GT(version, gone);
}

TEST_P(PlainMysqlClaims, an_uncommitted_claim_delays_no_key) {
    other_->run("BEGIN");
    insert_as_other("b");
    const std::string lock_waits = "SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_time'";
    const std::string waited = other_->run(lock_waits);
    const std::array begins{claim_of("a"), claim_of("b"), claim_of("c")};
    std::vector<Result<BeginOutcome>> begun(3, BeginOutcome{});
    session_->begin(begins, begun, limit());
    EXPECT_EQ(begun[0].value().kind, Begun::acquired);
    EXPECT_EQ(begun[1].value().kind, Begun::in_progress);
    EXPECT_EQ(begun[2].value().kind, Begun::acquired);
    EXPECT_EQ(other_->run(lock_waits), waited);
    EXPECT_EQ(pool_->discarded, 0);
    other_->run("ROLLBACK");
}

TEST_P(PlainMysqlClaims, an_uncommitted_success_is_not_replayed_if_the_pool_begins_to_read_such_rows) {
    acquire("k");
    pool_->run("SET transaction_isolation = 'READ-UNCOMMITTED'");
    other_->run("BEGIN");
    other_->run("UPDATE " + table_ + " SET status = 1");
    BeginRequest repeat = claim_of("k");
    repeat.owner.bytes.fill(2);
    EXPECT_EQ(claim(*session_, repeat).value().kind, Begun::in_progress);
    other_->run("ROLLBACK");
}

/// A time limit can also stop the statements that follow COMMIT in one of MariaDB's blocks.
TEST_P(PlainInnodb, a_statement_timeout_has_its_own_code_and_leaves_a_commit_in_doubt) {
    pool_->rewrite = [](const std::string& sql) {
        return commits(sql) ? std::string("SIGNAL SQLSTATE '70100' SET MYSQL_ERRNO = 1969") : sql;
    };
    const auto outcome = claim(*session_, claim_of("k"));
    ASSERT_EQ(code_of(outcome), "mysql-statement-timeout");
    EXPECT_EQ(outcome.error().kind(), ErrorKind::maybe_applied);
}

/// Answers like an H2 whose list of sessions fails `races` times. It denies the next transaction, which ends the call.
struct RacingH2 final : plain_sql::Connection {
    explicit RacingH2(int races) : races_(races) {}

    plain_sql::Replies run(std::span<const SqlStatement> statements, Deadline) override {
        const auto text = [](const char* bytes) { return plain_sql::Value{plain_sql::Value::Kind::text, 0, bytes}; };
        const std::string& sql = statements.front().text;
        if (contains(sql, "version()")) return {{{.rows = {{text("PostgreSQL 8.2.23 H2 2.3")}}}}, {}};
        if (contains(sql, "H2VERSION()"))
            return {{{.rows = {{text("2.3.232"), text("REGULAR"), text("0"), text("1")}}}}, {}};
        if (contains(sql, "SESSIONS") && races_-- > 0) return {{}, plain_sql::Failure{"HY000", 50000, "General error"}};
        return {{}, plain_sql::Failure{"90096", 90096, "Not enough rights"}};
    }
    void discard() noexcept override {}

private:
    int races_;
};

TEST(PlainH2, a_transaction_begins_again_if_the_list_of_sessions_fails) {
    struct Source final : plain_sql::ConnectionSource {
        Result<std::unique_ptr<plain_sql::Connection>> borrow(plain_sql::Purpose, Deadline) override {
            return std::unique_ptr<plain_sql::Connection>(std::make_unique<RacingH2>(races));
        }
        int races = 4;
    };
    const auto source = std::make_shared<Source>();
    EXPECT_EQ(code_of(plain_sql::store(source)->verify(limit())), "h2-permission");
    source->races = 5;
    EXPECT_EQ(code_of(plain_sql::store(source)->verify(limit())), "h2-lost");
}

auto kinds_except(std::initializer_list<std::string> left_out) {
    std::vector<std::string> kinds = plain_sql_kinds();
    for (const std::string& kind : left_out) std::erase(kinds, kind);
    return testing::ValuesIn(kinds);
}

std::string kind_name(const testing::TestParamInfo<std::string>& info) { return info.param; }

INSTANTIATE_TEST_SUITE_P(On, PlainSql, kinds_except({}), kind_name);
INSTANTIATE_TEST_SUITE_P(On, PlainMysqlFamily, kinds_except({"postgres"}), kind_name);
INSTANTIATE_TEST_SUITE_P(On, PlainInnodb, kinds_except({"postgres", "tidb"}), kind_name);
INSTANTIATE_TEST_SUITE_P(On, PlainMysqlClaims, kinds_except({"mariadb", "postgres", "tidb"}), kind_name);
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(PlainMysqlClaims);
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(PlainMysqlFamily);
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(PlainInnodb);

}  // namespace
}  // namespace nebis::test
