// SPDX-License-Identifier: Apache-2.0
#include "on_sql.hpp"
#include "support/eventually.hpp"
#include "support/other_host.hpp"

// How both stores handle a server that fails, foreign locks and damaged rows.
namespace {

using namespace nebis;
using namespace nebis::test;
using std::chrono::milliseconds;
using std::chrono::seconds;

bool acquired(const Result<BeginOutcome>& out) { return out && out->kind == BeginOutcome::Kind::acquired; }
bool in_progress(const Result<BeginOutcome>& out) { return out && out->kind == BeginOutcome::Kind::in_progress; }

class SqlFaults : public OnSql {};

TEST_P(SqlFaults, killed_and_restarted_it_has_what_was_reported_and_serves_again) {
    const auto own = SqlServer::start(GetParam());
    const auto table = open_table(*own);
    const auto begun = table.begin("k");
    ASSERT_TRUE(acquired(begun));
    ASSERT_TRUE(table.finish(finish_of("k", begun->version, made)).value().applied);
    if (!postgres()) {
        own->session()->run("SET GLOBAL innodb_flush_log_at_trx_commit=1");
        ASSERT_TRUE(acquired(table.begin("flushes what came before"))) << "a quick server writes its log now and then";
    }
    own->server().kill();
    const auto down = table.begin("other", 1, in(seconds(5)));
    ASSERT_FALSE(down);
    EXPECT_TRUE(down.error().kind() == ErrorKind::unavailable || down.error().kind() == ErrorKind::maybe_applied);
    own->server().start();
    ASSERT_TRUE(eventually([&] { return table.find("k").has_value(); }));
    const auto again = table.begin("k", 2);
    ASSERT_TRUE(again && again->record);
    EXPECT_EQ(again->kind, BeginOutcome::Kind::finished);
    EXPECT_EQ(again->record->response->body, "made");
}

TEST_P(SqlFaults, paused_beyond_the_deadline_a_batch_is_maybe_applied_in_time) {
    const auto own = SqlServer::start(GetParam());
    const auto table = open_table(*own), other = open_table(*own, {}, table.name());
    const auto before = other.begin("before");
    ASSERT_TRUE(acquired(before) && acquired(table.begin("connected")));
    own->server().pause();
    const auto started = std::chrono::steady_clock::now();
    const auto out = table.begin({begin_of("a"), begin_of("b")}, in(milliseconds(300)));
    const auto finished = other.finish(finish_of("before", before->version, made), in(milliseconds(300)));
    const auto took = std::chrono::steady_clock::now() - started;
    const auto connecting = table.begin("c", 1, in(milliseconds(300)));
    own->server().resume();
    EXPECT_LT(took, seconds(10));
    for (const auto& one : out) {
        ASSERT_FALSE(one);
        EXPECT_EQ(one.error().kind(), ErrorKind::maybe_applied);
    }
    ASSERT_FALSE(finished);
    EXPECT_EQ(finished.error().kind(), ErrorKind::maybe_applied) << "it may be recorded, so it didn't fail";
    ASSERT_FALSE(connecting) << "a new connection can't come about either";
    EXPECT_EQ(connecting.error().kind(), ErrorKind::unavailable);
    EXPECT_TRUE(eventually([&] {
        const auto own_row = table.begin("a");
        return acquired(own_row) || (in_progress(own_row) && own_row->owner == owner_of(1));
    })) << "the same owner finds out what became of it";
}

TEST_P(SqlFaults, a_row_locked_by_a_foreign_transaction_harms_no_other_and_is_answered_at_once) {
    const auto table = open_table(database());
    const auto begun = table.begin({begin_of("a"), begin_of("b"), begin_of("c")});
    for (const auto& one : begun) ASSERT_TRUE(acquired(one));
    auto back = finish_of("b", begun[1]->version, made);
    back.status = RecordStatus::fail;
    ASSERT_TRUE(table.finish(back).value().applied);
    // One lock that only locks, one of an update under way: an INSERT would wait for the second.
    for (const std::string how :
         {"SELECT 1 FROM @ WHERE trace_id = 'b' FOR UPDATE", "UPDATE @ SET outcome_ref = 'x' WHERE trace_id = 'b'"}) {
        const auto foreign = database().session();
        foreign->run("BEGIN");
        std::string sql = how;
        foreign->run(sql.replace(sql.find('@'), 1, table.name()));
        const auto started = std::chrono::steady_clock::now();
        const auto out =
            table.begin({begin_of("a", 7), begin_of("b", 7), begin_of("d" + std::to_string(sql.size()), 7)});
        EXPECT_LT(std::chrono::steady_clock::now() - started, milliseconds(postgres() ? 5000 : 900))
            << "no lock was waited for";
        EXPECT_TRUE(in_progress(out[0])) << "somebody's lease";
        EXPECT_TRUE(in_progress(out[1])) << "locked: somebody is alive";
        EXPECT_TRUE(acquired(out[2]));
        foreign->run("ROLLBACK");
    }
    EXPECT_TRUE(acquired(table.begin("b", 7)));
}

TEST_P(SqlFaults, renewal_counts_a_locked_row_as_alive_and_a_finish_says_that_it_came_to_nothing) {
    const auto table = open_table(database());
    const auto begun = table.begin({begin_of("a"), begin_of("b"), begin_of("c")});
    const auto foreign = database().session();
    foreign->run("BEGIN");
    foreign->run("SELECT 1 FROM " + table.name() + " WHERE trace_id = 'b' FOR UPDATE");
    const auto out = table.renew({{"a", begun[0]->version, owner_of(1), 90'000, false},
                                  {"b", begun[1]->version, owner_of(1), 90'000, false},
                                  {"c", begun[2]->version + 1, owner_of(1), 90'000, false}});
    EXPECT_EQ(out[0].value().kind, RenewOutcome::Kind::renewed);
    EXPECT_EQ(out[1].value().kind, RenewOutcome::Kind::locked);
    EXPECT_EQ(out[2].value().kind, RenewOutcome::Kind::lost);
    const auto held = table.finish(finish_of("b", begun[1]->version, made));
    ASSERT_FALSE(held);
    EXPECT_EQ(held.error().kind(), ErrorKind::overloaded);
    EXPECT_EQ(held.error().code(), database().code("lock-timeout"));
    foreign->run("ROLLBACK");
    EXPECT_TRUE(table.finish(finish_of("b", begun[1]->version, made)).value().applied);
}

TEST_P(SqlFaults, S12_a_foreign_constraint_is_no_duplicate_and_harms_its_own_row_only) {
    const auto table = open_table(database());
    database().session()->run(
        database().either("CREATE UNIQUE INDEX ON " + table.name() + " (instance) WHERE instance <> 'here'",
                          "ALTER TABLE " + table.name() + " ADD UNIQUE (instance)"));
    auto first = begin_of("a"), second = begin_of("secret-key"), third = begin_of("z");
    first.instance = second.instance = "twice";
    const auto out = table.begin({first, second, third});
    EXPECT_TRUE(acquired(out[0]));
    ASSERT_FALSE(out[1]);
    EXPECT_EQ(out[1].error().kind(), ErrorKind::misconfigured);
    EXPECT_EQ(out[1].error().code(), database().either("postgres-constraint", "mysql-duplicate"));
    EXPECT_EQ(out[1].error().text().find("twice"), std::string::npos) << "the server's words hold the row's values";
    EXPECT_TRUE(acquired(out[2]));
}

TEST_P(SqlFaults, a_damaged_row_runs_nothing_and_harms_no_other) {
    const auto table = open_table(database());
    const auto begun = table.begin({begin_of("a"), begin_of("b"), begin_of("c")});
    const auto foreign = database().session();
    std::vector<std::string> damages = {"status = 77",
                                        "request_hash = ''",
                                        "version = -1",
                                        "attempts = 0",
                                        "status = 1, response_body = 'no'",
                                        postgres() ? "status = 33" : "status = -1"};
    if (postgres()) damages.emplace_back("owner = 'x'");
    const std::string repair = database().either(
        " SET (status, owner, request_hash, version, attempts, response_body) = "
        "(SELECT status, owner, request_hash, version, attempts, response_body FROM " +
            table.name() + " WHERE trace_id = 'a') WHERE trace_id = 'b'",
        " b JOIN " + table.name() +
            " a ON a.trace_id='a' SET b.status=a.status, b.request_hash=a.request_hash, b.version=a.version, "
            "b.attempts=a.attempts, b.response_body=a.response_body WHERE b.trace_id='b'");
    for (const std::string& damage : damages) {
        foreign->run("UPDATE " + table.name() + " SET " + damage + " WHERE trace_id = 'b'");
        const auto out = table.begin({begin_of("a", 2), begin_of("b", 2), begin_of("c", 2)});
        EXPECT_TRUE(in_progress(out[0])) << damage;
        ASSERT_FALSE(out[1]) << damage;
        EXPECT_EQ(out[1].error().kind(), ErrorKind::corrupt) << damage;
        EXPECT_TRUE(in_progress(out[2])) << damage;
        foreign->run("UPDATE " + table.name() + repair);
    }
    EXPECT_EQ(begun.size(), 3U);
}

NEBIS_ON_SQL(SqlFaults);

class SqlSchema : public OnSql {};

TEST_P(SqlSchema, S15_two_tables_are_worlds_of_their_own) {
    const auto one = open_table(database()), two = open_table(database());
    EXPECT_TRUE(acquired(one.begin("k")));
    EXPECT_TRUE(acquired(two.begin("k")));
    EXPECT_TRUE(in_progress(one.begin("k", 2)));
}

NEBIS_ON_SQL(SqlSchema);

class SqlLogin : public OnSql {};

TEST_P(SqlLogin, unix_sockets) {
    const auto foreign = database().session();
    const std::string socket =
        postgres() ? foreign->run("SHOW unix_socket_directories") + "/.s.PGSQL." + foreign->run("SHOW port")
                   : foreign->run("SELECT @@socket");
    EXPECT_TRUE(acquired(open_table(database(), {.address = "unix:" + socket}).begin("k")));
}

TEST_P(SqlLogin, TLS_with_a_certificate_for_another_host_is_refused) {
    const auto own = SqlServer::start_with_tls(GetParam());
    certify_for_another_host(own->server());
    const Error refused = own->store_with({.ca_file = own->server().ca()})->verify(soon()).error();
    EXPECT_EQ(refused.code(), own->code("tls"));
    if (postgres()) {
        EXPECT_NE(refused.text().find("elsewhere.example"), std::string::npos) << refused.text();
    }
    EXPECT_NE(refused.hint().find("`address`"), std::string::npos) << refused.text();
}

NEBIS_ON_SQL(SqlLogin);

}  // namespace
