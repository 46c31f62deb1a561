// SPDX-License-Identifier: Apache-2.0
#include "faultproxy/fault_proxy.hpp"
#include "on_sql.hpp"
#include "support/eventually.hpp"
#include "support/lose_replies.hpp"

#include <future>
#include <thread>

// Replies that never come though what was asked for is done.
namespace {

using namespace nebis;
using faultproxy::After;
using faultproxy::Counts;
using faultproxy::FaultProxy;
using faultproxy::Way;
using nebis::test::begin_of;
using nebis::test::Crowd;
using nebis::test::eventually;
using nebis::test::finish_of;
using nebis::test::lose_replies_in_turn;
using nebis::test::made;
using nebis::test::OnSql;
using nebis::test::owner_of;
using nebis::test::RecordTable;
using nebis::test::soon;
using std::chrono::milliseconds;
using std::chrono::seconds;
using Kind = BeginOutcome::Kind;

class SqlLostReplies : public OnSql {
protected:
    RecordTable table_through_proxy() { return table_at(proxy.address()); }

    FaultProxy proxy{database().server().port()};
    // What the text that asks for it holds, and its answer is the whole batch's. MariaDB gets a batch as one text with
    // its COMMIT in it.
    const std::string begins = postgres() ? run_of("insert_new") : "INSERT INTO `";
    const std::string finishes = postgres() ? run_of("finish") : " SET expire_time=";
    const std::string takes_over = postgres() ? run_of("take") : ",response_body=NULL";

private:
    /// PostgreSQL's Bind names the portal, none, then the prepared statement. Its name alone would be found where it is
    /// prepared too: under steady losses no connection would ever get beyond that.
    static std::string run_of(const std::string& statement) { return std::string(1, '\0') + statement; }
};

TEST_P(SqlLostReplies, fault_13_of_a_begin_is_maybe_applied_and_its_owner_alone_goes_on) {
    const RecordTable table = table_through_proxy();
    int number = 0;
    for (const After after : {After::keep, After::cut, After::reset}) {
        const std::string key = "k" + std::to_string(number++);
        proxy.lose_reply_to(begins, after);
        const auto out =
            table.begin(key, 1, after == After::keep ? nebis::test::in(milliseconds(500)) : nebis::test::soon());
        ASSERT_FALSE(out);
        EXPECT_EQ(out.error().kind(), ErrorKind::maybe_applied) << out.error().text();
        EXPECT_TRUE(proxy.wait_until(
            [&](const Counts& counts) { return counts.lost_replies == static_cast<std::uint64_t>(number); }));
        const auto other = table.begin(key, 2);
        ASSERT_TRUE(other && other->kind == Kind::in_progress) << "it was applied";
        EXPECT_EQ(other->owner, owner_of(1));
        const auto own = table.begin(key, 1);
        ASSERT_TRUE(own && own->kind == Kind::in_progress);
        EXPECT_TRUE(table.finish(finish_of(key, own->version, made)).value().applied) << "the version read back counts";
    }
}

TEST_P(SqlLostReplies, fault_39_in_a_black_hole_every_call_keeps_its_deadline_and_its_late_begin_comes_to_nothing) {
    const RecordTable table = table_through_proxy();
    ASSERT_TRUE(table.begin("before"));
    auto late = begin_of("k");
    late.not_after = table.session().now(soon()).value() + 300;
    proxy.black_hole(true);
    auto started = std::chrono::steady_clock::now();
    const auto sent = table.begin(std::vector{late}, nebis::test::in(milliseconds(300)))[0];
    const auto never_sent = table.begin("k", 2, nebis::test::in(milliseconds(300)));
    EXPECT_LT(std::chrono::steady_clock::now() - started, seconds(5));
    ASSERT_FALSE(sent);
    EXPECT_EQ(sent.error().kind(), ErrorKind::maybe_applied) << sent.error().text();
    ASSERT_FALSE(never_sent);
    EXPECT_EQ(never_sent.error().kind(), ErrorKind::unavailable) << "it didn't even log in";
    proxy.heal();
    EXPECT_TRUE(eventually([&] {
        const auto out = table.begin("k", 3);
        return out && out->kind == Kind::acquired;
    })) << "the first begin arrived after its time, or never";
}

TEST_P(SqlLostReplies, fault_15_of_a_finish_is_maybe_applied_and_said_twice_it_shows_itself) {
    const RecordTable table = table_through_proxy();
    for (const After after : {After::cut, After::reset}) {
        const std::string key = after == After::cut ? "a" : "b";
        const auto begun = table.begin(key);
        ASSERT_TRUE(begun);
        proxy.lose_reply_to(finishes, after);
        const auto lost = table.finish(finish_of(key, begun->version, made));
        ASSERT_FALSE(lost);
        EXPECT_EQ(lost.error().kind(), ErrorKind::maybe_applied) << lost.error().text();
        const auto again = table.finish(finish_of(key, begun->version, made));
        ASSERT_TRUE(again && again->current);
        EXPECT_FALSE(again->applied);
        EXPECT_EQ(again->current->status, RecordStatus::success);
        EXPECT_EQ(again->current->owner, owner_of(1)) << "its own work";
    }
}

TEST_P(SqlLostReplies, of_a_shared_commit_leaves_every_row_of_both_kinds_maybe_applied) {
    const RecordTable table = table_through_proxy();
    const auto begun = table.begin({begin_of("a"), begin_of("b")});
    ASSERT_TRUE(begun[0] && begun[1]);
    const std::vector ends{finish_of("a", begun[0]->version, made), finish_of("b", begun[1]->version, made)};
    const std::vector starts{begin_of("c"), begin_of("d")};
    std::vector<Result<FinishOutcome>> finished(2, Result<FinishOutcome>(FinishOutcome{}));
    std::vector<Result<BeginOutcome>> started(2, Result<BeginOutcome>(BeginOutcome{}));
    proxy.lose_reply_to(finishes, After::cut);
    table.session().write(ends, finished, starts, started, soon());
    for (const auto& one : finished) {
        ASSERT_FALSE(one);
        EXPECT_EQ(one.error().kind(), ErrorKind::maybe_applied);
    }
    for (const auto& one : started) {
        ASSERT_FALSE(one);
        EXPECT_EQ(one.error().kind(), ErrorKind::maybe_applied);
    }
    for (const auto* key : {"a", "b"}) EXPECT_EQ(table.find(key)->record->status, RecordStatus::success);
    for (const auto* key : {"c", "d"}) EXPECT_EQ(table.find(key)->record->status, RecordStatus::processing);
}

TEST_P(SqlLostReplies, of_a_take_over_is_maybe_applied_and_read_back) {
    const RecordTable table = table_through_proxy();
    auto first = begin_of("k");
    first.lease_millis = 1;
    ASSERT_TRUE(table.begin(std::vector{first})[0]);
    std::this_thread::sleep_for(milliseconds(5));  // the store's clock passes the lease
    auto second = begin_of("k", 2);
    second.take_over_lease = true;
    proxy.lose_reply_to(takes_over, After::cut);
    const auto lost = table.begin(std::vector{second})[0];
    ASSERT_FALSE(lost);
    EXPECT_EQ(lost.error().kind(), ErrorKind::maybe_applied) << lost.error().text();
    const auto own = table.find("k");
    ASSERT_TRUE(own && own->record);
    EXPECT_EQ(own->record->owner, owner_of(2));
    EXPECT_EQ(own->record->attempts, 2U);
}

TEST_P(SqlLostReplies, fault_41_a_record_that_comes_half_is_never_taken_for_none) {
    const RecordTable table = table_through_proxy();
    const auto begun = table.begin("k");
    ASSERT_TRUE(begun);
    const Response long_answer{201, {}, std::string(200'000, 'x'), false};
    ASSERT_TRUE(table.finish(finish_of("k", begun->version, long_answer)).value().applied);
    proxy.cut();
    proxy.set(Way::to_client, {.cut_after = 100'000});  // far behind what is said before any record
    EXPECT_FALSE(table.find("k"));
    EXPECT_FALSE(table.begin("k", 2));
    proxy.heal();
    EXPECT_EQ(table.find("k").value().record.value().response, long_answer);
}

TEST_P(SqlLostReplies, fault_14_a_begin_that_never_arrives_is_sent_again_and_runs_once) {
    Crowd crowd(1);
    crowd.join(database().store(proxy.address(), "lost_requests"));
    ASSERT_EQ(crowd.ask(0, 0).outcome, Outcome::fresh) << "connected";
    proxy.set(Way::to_server, {.drop = true});
    auto asked = std::async(std::launch::async, [&] { return crowd.ask(0, 1); });
    ASSERT_TRUE(proxy.wait_until([](const Counts& counts) { return counts.swallowed_bytes > 0; }));
    const RecordTable known = table("lost_requests");
    EXPECT_TRUE(known.find("||order|k0")->record);
    EXPECT_FALSE(known.find("||order|k1")->record);
    proxy.heal();
    proxy.reset();
    const Answer answer = asked.get();
    EXPECT_EQ(answer.outcome, Outcome::fresh) << "its caller needn't ask twice: " << answer.response.body;
    EXPECT_EQ(crowd.ask(0, 1).outcome, Outcome::replayed);
    EXPECT_EQ(crowd.witness().histories().at("k1").effects.size(), 1U);
}

// Packets are lost in one direction only: the server hears everybody, nobody hears the server.
TEST_P(SqlLostReplies, fault_40_while_no_reply_comes_every_call_keeps_its_deadline_and_what_was_done_is_found) {
    const RecordTable table = table_through_proxy();
    const auto before = table.begin("before");
    ASSERT_TRUE(before);
    proxy.set(Way::to_client, {.drop = true});
    const auto started = std::chrono::steady_clock::now();
    const auto heard = table.begin("k", 1, nebis::test::in(milliseconds(300)));
    const auto stranger = table.begin("other", 1, nebis::test::in(milliseconds(300)));
    EXPECT_LT(std::chrono::steady_clock::now() - started, seconds(5));
    ASSERT_FALSE(heard);
    EXPECT_EQ(heard.error().kind(), ErrorKind::maybe_applied) << heard.error().text();
    ASSERT_FALSE(stranger);
    EXPECT_EQ(stranger.error().kind(), ErrorKind::unavailable) << "its login was never answered";
    const RecordTable direct = table_at(database().server().address(), table.name());
    EXPECT_TRUE(eventually([&] { return direct.find("k")->record.has_value(); }));
    EXPECT_FALSE(direct.find("other")->record);
    proxy.heal();
    const auto own = table.begin("k");
    ASSERT_TRUE(own && own->kind == Kind::in_progress);
    EXPECT_EQ(own->owner, owner_of(1));
    EXPECT_TRUE(table.finish(finish_of("k", own->version, made)).value().applied);
    EXPECT_TRUE(table.finish(finish_of("before", before->version, made)).value().applied);
}

TEST_P(SqlLostReplies, fault_41_in_slices_every_reply_and_request_is_whole) {
    const RecordTable table = table_through_proxy();
    const Response kept{
        201, {{"Location", "/orders/1"}}, std::string("\0\n'\\", 4) + std::string(300, 'x') + "last", false};
    const auto admin = database().session();
    const std::string newest = admin->run(postgres() ? "SELECT max(backend_start) FROM pg_stat_activity"
                                                     : "SELECT max(id) FROM information_schema.processlist");
    const std::string later_sessions =
        postgres() ? "SELECT count(*) FROM pg_stat_activity WHERE usename = 'app' AND backend_start > '" + newest + "'"
                   : "SELECT count(*) FROM information_schema.processlist WHERE id > " + newest;
    proxy.set(Way::to_client, {.slice = 1});
    proxy.set(Way::to_server, {.slice = 7});
    const auto begun = table.begin({begin_of("a"), begin_of("b")});
    ASSERT_TRUE(begun[0] && begun[1]);
    EXPECT_EQ(begun[1]->kind, Kind::acquired);
    const auto other = table.begin("a", 2);
    ASSERT_TRUE(other && other->kind == Kind::in_progress);
    EXPECT_EQ(other->owner, owner_of(1));
    ASSERT_TRUE(table.finish(finish_of("a", begun[0]->version, kept)).value().applied);
    const auto again = table.begin("a", 2);
    ASSERT_TRUE(again && again->kind == Kind::finished);
    EXPECT_EQ(again->record->response, kept);
    // The spare connection that has asked about the slow replies closes by itself. A replacement would stay.
    proxy.heal();
    EXPECT_TRUE(nebis::test::eventually([&] { return admin->run(later_sessions) == "0"; }))
        << "nothing looked like a broken connection";

    // A login and all that is prepared.
    proxy.set(Way::to_client, {.slice = 16});
    proxy.set(Way::to_server, {.slice = 64});
    EXPECT_TRUE(table.store().verify(soon()));
}

// Each a commit of a batch.
TEST_P(SqlLostReplies, faults_13_15_under_64_clients_no_key_runs_twice_and_every_client_gets_its_answer) {
    Crowd crowd(240);
    for (int instance = 0; instance < 2; ++instance) crowd.join(database().store(proxy.address(), "lost_replies"));
    std::uint64_t lost = 0;
    crowd.run([&] { lost = lose_replies_in_turn(proxy, {begins, finishes}, crowd); });
    EXPECT_GE(lost, 12U) << "replies were lost while they worked";
    crowd.expect_one_effect_and_its_answer_for_each_client();
}

NEBIS_ON_SQL(SqlLostReplies);

}  // namespace
