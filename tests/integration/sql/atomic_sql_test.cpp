// SPDX-License-Identifier: Apache-2.0
#include "atomic_bench.hpp"
#include "faultproxy/fault_proxy.hpp"
#include "nebis/mysql.hpp"
#include "nebis/postgres.hpp"

#include <future>
#include <thread>

// The rules of every `atomic` transaction, on both servers.
namespace {

using namespace nebis;
using namespace nebis::test;
using faultproxy::After;
using faultproxy::FaultProxy;
using std::chrono::milliseconds;
using std::chrono::seconds;
using Kind = AtomicReport::Kind;

class SqlAtomic : public testing::TestWithParam<ServerAndClaim> {
protected:
    static SqlServer& database() { return SqlServer::shared(GetParam().kind); }
    static bool inside() { return GetParam().inside; }

    /// A claim that may run: begun first with `claim: before`.
    static AtomicClaim claim(const SqlBench& bench, std::string_view key, std::uint64_t owner = 1) {
        return inside() ? bench.inside(key, owner) : bench.before(key, bench.acquire(key, owner), owner);
    }
    /// What a failed attempt leaves.
    static void expect_untouched(const SqlBench& bench, std::string_view key) {
        if (inside())
            EXPECT_FALSE(bench.there(key));
        else
            EXPECT_EQ(bench.row(key).status, RecordStatus::processing);
    }
};

TEST_P(SqlAtomic, S46_effect_and_record_commit_together) {
    const SqlBench bench(database());
    const auto report = bench.run(claim(bench, "k"), [&](void* tx) {
        const Response response = bench.place(tx);
        EXPECT_EQ(bench.count(), 0) << "nobody sees it before the commit";
        expect_untouched(bench, "k");
        return response;
    });
    EXPECT_EQ(report.kind, Kind::committed) << (report.error ? report.error->text() : "");
    EXPECT_EQ(report.status, RecordStatus::success);
    EXPECT_EQ(bench.count(), 1);
    EXPECT_EQ(bench.row("k").status, RecordStatus::success);
    EXPECT_EQ(bench.row("k").response->body, "o1");
    EXPECT_EQ(bench.table().begin("k", 2)->kind, BeginOutcome::Kind::finished) << "a duplicate replays";
}

TEST_P(SqlAtomic, thrown_failure_rolls_back_and_is_handed_on) {
    const SqlBench bench(database());
    const auto mine = claim(bench, "k");
    const auto report = bench.run(mine, [&](void* tx) -> Response {
        bench.place(tx);
        throw NotExecuted("no stock");
    });
    EXPECT_EQ(report.kind, Kind::rolled_back);
    ASSERT_TRUE(report.failure);
    EXPECT_THROW(std::rethrow_exception(report.failure), NotExecuted);
    EXPECT_EQ(bench.count(), 0);
    expect_untouched(bench, "k");
    EXPECT_EQ(bench.run(mine, bench.placing()).kind, Kind::committed) << "nothing is left open";
}

TEST_P(SqlAtomic, refusal_rolls_the_business_back_and_keeps_the_record_even_after_an_SQL_error) {
    const SqlBench bench(database());
    for (const bool with_error : {false, true}) {
        const std::string key = with_error ? "b" : "a";
        const auto report = bench.run(claim(bench, key), [&](void* tx) -> Response {
            bench.place(tx);
            if (with_error) {
                EXPECT_EQ(database().error_of(tx, bench.insert("o1")), database().either("23505", "1062"));
            }
            throw Rejected("insufficient balance", 402);
        });
        EXPECT_EQ(report.kind, Kind::committed) << (report.error ? report.error->text() : "");
        EXPECT_EQ(report.status, RecordStatus::rejected);
        EXPECT_EQ(bench.count(), 0);
        EXPECT_EQ(bench.row(key).status, RecordStatus::rejected);
        EXPECT_EQ(bench.row(key).response->body, "insufficient balance");
    }
}

TEST_P(SqlAtomic, S53_large_answer_leaves_a_tombstone) {
    const SqlBench bench(database());
    auto mine = claim(bench, "k");
    mine.max_response_bytes = 10;
    const auto report = bench.run(mine, bench.placing(std::string(11, 'x')));
    EXPECT_EQ(report.kind, Kind::committed);
    EXPECT_EQ(report.response.body.size(), 11U);
    EXPECT_TRUE(bench.row("k").response->tombstone);
}

TEST_P(SqlAtomic, body_that_deletes_its_own_record_is_fenced_off) {
    const SqlBench bench(database());
    const auto report = bench.run(claim(bench, "k"), [&](void* tx) {
        EXPECT_EQ(database().error_of(tx, "DELETE FROM " + bench.table().name()), "");
        return bench.place(tx);
    });
    EXPECT_EQ(report.kind, Kind::fenced_off);
    EXPECT_EQ(bench.count(), 0);
    expect_untouched(bench, "k");
}

TEST_P(SqlAtomic, F38_a_connection_is_waited_for_a_bounded_time) {
    const SqlBench bench(database(), {.connections = 1, .connection_wait = milliseconds(50)});
    const auto inner = claim(bench, "inner");
    const auto report = bench.run(claim(bench, "outer"), [&](void* tx) {
        bool ran = false;
        const auto nested = bench.run(inner, [&](void*) { return ran = true, Response(); });
        EXPECT_EQ(nested.kind, Kind::rolled_back);
        EXPECT_EQ(nested.error->kind(), ErrorKind::overloaded);
        EXPECT_EQ(code_of(nested), database().code("pool"));
        EXPECT_FALSE(ran);
        return bench.place(tx);
    });
    EXPECT_EQ(report.kind, Kind::committed);
    EXPECT_EQ(bench.run(inner, bench.placing("o2")).kind, Kind::committed);
    EXPECT_EQ(database().is_postgres() ? postgres::Options().connection_wait : mysql::Options().connection_wait,
              milliseconds(800));
}

TEST_P(SqlAtomic, unprotected_is_a_plain_transaction) {
    const SqlBench bench(database());
    auto plain = inside() ? bench.inside("k") : bench.before("k", 0);
    plain.unprotected = true;
    EXPECT_EQ(bench.run(plain, bench.placing()).kind, Kind::committed);
    EXPECT_EQ(bench.count(), 1);
    EXPECT_FALSE(bench.there("k"));
}

INSTANTIATE_TEST_SUITE_P(On, SqlAtomic, all_servers_and_claims(), testing::PrintToStringParamName());

// ---- a deadline or a server crash ends the transaction

class SqlAtomicInterrupted : public SqlAtomic {};

TEST_P(SqlAtomicInterrupted, the_deadline_ends_a_statement_of_the_body_and_nothing_is_committed_after_it) {
    const SqlBench bench(database());
    const std::string slow =
        database().either("SELECT pg_sleep(60)", "SELECT 1 FROM " + bench.orders() + " WHERE SLEEP(60)");
    const std::string timed_out = database().either("57014", database().is_mysql() ? "3024" : "1969");
    const auto first = claim(bench, "a");
    auto report = bench.run(
        first,
        [&](void* tx) -> Response {
            bench.place(tx);
            EXPECT_EQ(database().error_of(tx, slow), timed_out);
            throw std::runtime_error("too slow");
        },
        in(seconds(3)));
    EXPECT_EQ(report.kind, Kind::rolled_back);
    report = bench.run(
        database().is_postgres() ? first : claim(bench, "b"),
        [&](void* tx) {
            const Response response = bench.place(tx);
            std::this_thread::sleep_until(in(seconds(3)));
            return response;
        },
        in(seconds(3)));
    EXPECT_EQ(report.kind, Kind::rolled_back);
    EXPECT_EQ(code_of(report), database().code("slow"));
    EXPECT_EQ(bench.count(), 0);
}

TEST_P(SqlAtomicInterrupted, F27_server_killed_in_the_body_has_committed_nothing) {
    const auto own = SqlServer::start_durable(GetParam().kind);
    const SqlBench bench(*own);
    const auto mine = claim(bench, "k");
    const auto report = bench.run(mine, [&](void* tx) {
        const Response response = bench.place(tx);
        own->server().kill();
        return response;
    });
    EXPECT_EQ(report.kind, Kind::rolled_back);
    own->server().start();
    expect_untouched(bench, "k");
    EXPECT_EQ(bench.count(), 0);
    EXPECT_EQ(bench.run(mine, bench.placing()).kind, Kind::committed);
}

TEST_P(SqlAtomicInterrupted,
       F5_F27_server_killed_when_it_has_committed_is_ambiguous_and_a_write_tells_that_it_happened) {
    const auto own = SqlServer::start_durable(GetParam().kind);
    FaultProxy proxy(own->server().port());
    const SqlBench bench(*own, {.address = proxy.address(), .statement_timeout = seconds(60)});
    const auto mine = claim(bench, "k");
    auto running = std::async(std::launch::async, [&] {
        return bench.run(
            mine,
            [&](void* tx) {
                proxy.lose_reply_to(own->either("commit", "XA COMMIT"), After::keep);
                return bench.place(tx);
            },
            in(seconds(60)));
    });
    EXPECT_TRUE(proxy.wait_until([](const faultproxy::Counts& counts) { return counts.lost_replies == 1; }));
    EXPECT_EQ(bench.count(), 1);
    own->server().kill();
    EXPECT_EQ(running.get().kind, Kind::ambiguous);
    own->server().start();
    EXPECT_EQ(bench.row("k").status, RecordStatus::success);
    if (inside()) {
        EXPECT_EQ(bench.table().begin("k")->kind, BeginOutcome::Kind::finished) << "what the engine asks";
    } else {
        const Response none;
        auto disprove = finish_of("k", mine.version, none);
        disprove.status = RecordStatus::fail;
        EXPECT_FALSE(bench.table().finish(disprove)->applied);
    }
    EXPECT_EQ(bench.count(), 1);
}

// For PostgreSQL with `claim: inside`, see ../postgres/atomic_inside_postgres_test.cpp.
INSTANTIATE_TEST_SUITE_P(On, SqlAtomicInterrupted,
                         testing::Values(ServerAndClaim{"postgres", false}, ServerAndClaim{"mariadb", false},
                                         ServerAndClaim{"mariadb", true}),
                         testing::PrintToStringParamName());

// ---- claim before alone

class SqlAtomicBefore : public OnSql {};

TEST_P(SqlAtomicBefore, fenced_off_attempt_does_not_run) {
    const SqlBench bench(database());
    const auto version = bench.acquire("k");
    bool ran = false;
    const auto body = [&](void* tx) { return ran = true, bench.place(tx); };
    EXPECT_EQ(bench.run(bench.before("k", version + 1), body).kind, Kind::fenced_off);
    EXPECT_EQ(bench.run(bench.before("k", version, 2), body).kind, Kind::fenced_off);
    EXPECT_EQ(bench.run(bench.before("other", version), body).kind, Kind::fenced_off);
    EXPECT_FALSE(ran);
    EXPECT_EQ(bench.count(), 0);
}

TEST_P(SqlAtomicBefore, F9_F43_a_slow_owner_is_alive_and_one_that_lost_its_connection_is_fenced_off) {
    const SqlBench bench(database());
    auto slow = begin_of("k");
    slow.lease_millis = 1;
    const auto version = bench.table().begin({slow}).front()->version;
    auto successor = begin_of("k", 2);
    successor.take_over_lease = true;
    const auto take_over = [&] { return bench.table().begin({successor}).front(); };
    auto report = bench.run(bench.before("k", version), [&](void* tx) {
        const Response response = bench.place(tx);
        EXPECT_EQ(take_over()->kind, BeginOutcome::Kind::in_progress) << "its lease is over, but it holds the row";
        database().terminate(tx);
        EXPECT_TRUE(eventually([&] { return take_over()->kind == BeginOutcome::Kind::acquired; }));
        return response;
    });
    EXPECT_EQ(report.kind, Kind::rolled_back);
    EXPECT_EQ(bench.count(), 0) << "its effect went with its connection";
    report = bench.run(bench.before("k", version), bench.placing());
    EXPECT_EQ(report.kind, Kind::fenced_off);
    EXPECT_EQ(bench.run(bench.before("k", bench.row("k").version, 2), bench.placing()).kind, Kind::committed);
    EXPECT_EQ(bench.count(), 1);
}

TEST_P(SqlAtomicBefore, S15_serves_every_table_of_its_own_database_only) {
    const SqlBench bench(database());
    EXPECT_TRUE(bench.runner().serves(bench.table().store()));
    EXPECT_TRUE(bench.runner().serves(*bench.database().store("another_table")));
    EXPECT_FALSE(bench.runner().serves(*database().store_with({.database = "else"})));
}

NEBIS_ON_SQL(SqlAtomicBefore);

}  // namespace
