// SPDX-License-Identifier: Apache-2.0
#include "on_sql.hpp"
#include "support/atomic_bench.hpp"
#include "support/atomic_race.hpp"
#include "support/lose_replies.hpp"
#include "support/take_over_race.hpp"

// Sixteen clients of two engines, on both servers and with both claims.
namespace {

using namespace nebis;
using namespace nebis::test;

/// A server of the test's own, with a table of orders.
class RaceServer {
protected:
    explicit RaceServer(const std::string& kind) : sql_(SqlServer::start_durable(kind)) {
        sql_->session()->run("CREATE TABLE orders (id VARCHAR(50), answer VARCHAR(100))");
    }

    RaceDatabase database(const SqlOptions& options = {}) {
        RaceDatabase parts;
        parts.store = [this, options] { return sql_->store_with(options); };
        parts.runner = [this, options] { return sql_->database(options).runner; };
        parts.place = [this](void* tx, const std::string& id, const std::string& answer) {
            const auto error = sql_->error_of(tx, "INSERT INTO orders VALUES ('" + id + "','" + answer + "')");
            if (!error.empty()) throw std::runtime_error(error);
        };
        parts.orders = [this] {
            return when_up([&] { return sql_->session()->pairs("SELECT id, answer FROM orders"); });
        };
        return parts;
    }

    const std::unique_ptr<SqlServer> sql_;
    Server& server_ = sql_->server();
    /// For PostgreSQL, the message that runs the prepared statement of this name.
    const std::string commit_ = sql_->either(std::string("\0commit\0", 8), "XA COMMIT");
};

class SqlTakeOverRace : public testing::TestWithParam<const char*>, protected RaceServer {
protected:
    SqlTakeOverRace() : RaceServer(GetParam()) {}
};

TEST_P(SqlTakeOverRace, owners_that_take_over_from_one_another_leave_one_end) {
    TakeOverRace race(database());
    race.run();
    race.expect_one_end_for_each_key();
}

TEST_P(SqlTakeOverRace, nobody_whose_COMMIT_lost_its_reply_is_told_that_it_did_not_happen) {
    faultproxy::FaultProxy proxy(server_.port());
    const SqlOptions options{.address = proxy.address()};
    TakeOverRace race(database(options));
    std::uint64_t lost = 0;
    race.run([&] { lost = lose_replies_in_turn(proxy, {commit_}, race); });
    EXPECT_GT(lost, 0U);
    race.expect_one_end_for_each_key();
}

NEBIS_ON_SQL(SqlTakeOverRace);

class SqlAtomicRace : public testing::TestWithParam<ServerAndClaim>, protected RaceServer {
protected:
    SqlAtomicRace() : RaceServer(GetParam().kind) {}
    static Claim claim() { return GetParam().inside ? Claim::inside : Claim::before; }
};

TEST_P(SqlAtomicRace, one_effect_and_one_answer_for_each_key_also_after_a_restart) {
    AtomicRace race(database(), claim());
    race.run([](const auto&) {});
    race.expect_one_effect_and_one_answer_each();
    server_.kill();
    server_.start();
    race.expect_replays();
}

TEST_P(SqlAtomicRace, the_same_while_the_server_is_killed_and_restarted) {
    AtomicRace race(database(), claim());
    race.run([&](const std::atomic<std::size_t>& answers) {
        for (const std::size_t so_far : {20, 60, 120}) {
            eventually([&] { return answers >= so_far; });
            server_.kill();
            server_.start();
        }
    });
    race.expect_one_effect_and_one_answer_each();
    race.expect_replays();
}

TEST_P(SqlAtomicRace, the_reply_to_one_COMMIT_after_the_other_lost_under_64_clients) {
    faultproxy::FaultProxy proxy(server_.port());
    const SqlOptions options{.address = proxy.address()};
    Crowd crowd(480);  // the slower a machine, the larger its batches, and the fewer their COMMITs
    for (int instance = 0; instance < 2; ++instance) crowd.join(database(options), claim());
    std::uint64_t lost = 0;
    crowd.run([&] { lost = lose_replies_in_turn(proxy, {commit_}, crowd); });
    EXPECT_GE(lost, 30U) << "replies were lost while they worked";
    crowd.found(database().orders());
    crowd.expect_one_effect_and_its_answer_for_each_client();
}

INSTANTIATE_TEST_SUITE_P(On, SqlAtomicRace, all_servers_and_claims(), testing::PrintToStringParamName());

}  // namespace
