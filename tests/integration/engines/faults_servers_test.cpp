// SPDX-License-Identifier: Apache-2.0
#include "instance.hpp"
#include "support/eventually.hpp"
#include "support/small_disk.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <random>
#include <string>
#include <thread>

// What an engine makes of a database that refuses, is full, or is out of reach for one instance alone.
namespace {

using namespace nebis;
using nebis::test::eventually;
using nebis::test::Instance;
using nebis::test::RedisServer;
using nebis::test::SmallDisk;
using nebis::test::SqlServer;
using std::chrono::milliseconds;

const std::string table = "idempotent_record";

Handler counting(std::atomic<int>& runs) {
    return Handler([&runs](const Request&, Execution&) { return ++runs, Response{201, {}, "made", false}; });
}

class EngineFaults : public testing::TestWithParam<const char*> {};

TEST_P(EngineFaults, fault_16_a_refused_finish_is_tried_again_and_its_caller_has_the_true_answer_all_the_same) {
    constexpr milliseconds budget{2'500};  // MariaDB waits a second for a row before it refuses
    const auto database = SqlServer::start(GetParam());
    const RedisServer redis;
    const nebis::test::Settings settings{.idempotent = "budget-millis: " + std::to_string(budget.count()),
                                         .redis = false};
    Instance one(*database, redis, settings), two(*database, redis, settings);
    const Operation at_one = one.operation("order"), at_two = two.operation("order");
    std::atomic<int> runs{0};
    // Somebody else's transaction holds the row, so that the server refuses every finish of it.
    const auto foreign = database->session();
    const auto started = std::chrono::steady_clock::now();
    const Answer answer = one.run(at_one, "k", Handler([&](const Request&, Execution&) {
                                      foreign->run("BEGIN");
                                      foreign->run("SELECT status FROM " + table + " FOR UPDATE");
                                      return ++runs, Response{201, {}, "made", false};
                                  }));
    EXPECT_LT(std::chrono::steady_clock::now() - started, budget + milliseconds(1'000));
    EXPECT_EQ(answer.outcome, Outcome::fresh);
    EXPECT_EQ(answer.response.body, "made");
    EXPECT_FALSE(answer.recorded);
    EXPECT_GE(one.metric(R"(nebis_finish_failures_total{operation="order"})"), 2);
    EXPECT_EQ(two.run(at_two, "k", counting(runs)).outcome, Outcome::in_progress);
    foreign->run("ROLLBACK");
    EXPECT_TRUE(eventually([&] {
        const Answer again = two.run(at_two, "k", counting(runs));
        return again.outcome == Outcome::replayed && again.response.body == "made";
    })) << "the record follows";
    EXPECT_EQ(runs, 1);
}

TEST_P(EngineFaults, faults_39_42_43_an_owner_that_only_the_database_is_cut_off_from_is_held_never_run_again) {
    constexpr milliseconds lease{1'200};
    const auto database = SqlServer::start(GetParam());
    const RedisServer redis;
    const nebis::test::Settings settings{.idempotent = "lock-expire-millis: " + std::to_string(lease.count())};
    Instance owner(*database, redis, settings), other(*database, redis, settings);
    const Operation at_owner = owner.operation("pay"), at_other = other.operation("pay");
    std::atomic<int> paid{0}, again{0};
    const Answer answer =
        owner.run(at_owner, "k", Handler([&](const Request&, Execution& execution) {
                      owner.to_database.proxy().black_hole(true);
                      ++paid;  // its upstream is in reach
                      const auto cut = std::chrono::steady_clock::now();
                      EXPECT_TRUE(eventually([&] { return !execution.holds_lease(); }));
                      EXPECT_LT(std::chrono::steady_clock::now() - cut, lease + milliseconds(1'000))
                          << "a renewal without an answer is none";
                      EXPECT_TRUE(execution.stop_token().stop_requested());
                      EXPECT_THROW(execution.check(), OutcomeUnknown);
                      EXPECT_TRUE(eventually([&] {
                          return other.run(at_other, "k", counting(again)).outcome == Outcome::outcome_unknown;
                      })) << "held";
                      return Response{201, {}, "paid", false};
                  }));
    EXPECT_EQ(answer.outcome, Outcome::fresh);
    EXPECT_EQ(answer.response.body, "paid");
    EXPECT_FALSE(answer.recorded);
    owner.to_database.proxy().heal();
    EXPECT_TRUE(eventually([&] {
        const Answer replay = other.run(at_other, "k", counting(again));
        return replay.outcome == Outcome::replayed && replay.response.body == "paid";
    })) << "the same owner's late word settles it";
    EXPECT_EQ(paid, 1);
    EXPECT_EQ(again, 0);
}

/// While it lives, PostgreSQL's commits wait for a synchronous replica that does not exist.
class MissingReplica {
public:
    explicit MissingReplica(const SqlServer& database) : admin_(database.session()) {
        admin_->run("CREATE TABLE probe (n int)");
        require("missing");
        // The setting takes effect a moment after the reload.
        prober_ = std::jthread([session = database.session()](const std::stop_token& stop) {
            session->run("SET synchronous_commit = on");
            while (!stop.stop_requested()) session->run("INSERT INTO probe VALUES (1)");
        });
        EXPECT_TRUE(eventually(
            [&] { return admin_->run("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'") != "0"; }));
    }
    ~MissingReplica() { require(""); }
    MissingReplica(const MissingReplica&) = delete;
    MissingReplica& operator=(const MissingReplica&) = delete;

private:
    void require(const std::string& replicas) {
        admin_->run("ALTER SYSTEM SET synchronous_standby_names = '" + replicas + "'");
        admin_->run("SELECT pg_reload_conf()");
    }

    std::unique_ptr<nebis::test::SqlSession> admin_;
    std::jthread prober_;
};

TEST(SlowCommit, a_claim_that_waits_long_for_a_replica_does_not_hold_its_key) {
    const auto database = SqlServer::start("postgres");
    const RedisServer redis;
    const nebis::test::Settings settings{.idempotent = "lock-expire-millis: 4000, budget-millis: 2000", .redis = false};
    Instance one(*database, redis, settings), two(*database, redis, settings);
    const Operation at_one = one.operation("order"), at_two = two.operation("order");
    std::atomic<int> runs{0};
    std::string key = "k";
    {
        const MissingReplica missing(*database);
        // "In progress" means that the resent begin has met the first one, which waits in its commit.
        ASSERT_TRUE(
            eventually([&] { return one.run(at_one, key += "k", counting(runs)).outcome == Outcome::in_progress; }));
        // The instance looks for its claim in vain, and the drain waits for that commit even beyond the lease.
        ASSERT_FALSE(one.engine().drain(std::chrono::seconds(5)));
    }
    EXPECT_TRUE(one.engine().drain(std::chrono::seconds(60)));
    EXPECT_TRUE(eventually([&] { return two.run(at_two, key, counting(runs)).response.status == 201; }));
    EXPECT_EQ(runs, 1);
}

/// Nothing that a server could make smaller.
std::string noise(std::size_t size) {
    std::minstd_rand random(7);
    std::uniform_int_distribution<int> letter('a', 'z');
    std::string text(size, ' ');
    for (char& one : text) one = static_cast<char>(letter(random));
    return text;
}

TEST_P(EngineFaults, fault_35_a_full_disk_refuses_new_keys_replays_go_on_and_it_recovers_by_itself) {
    const SmallDisk disk("12m");  // before the server starts: it must see it
    ASSERT_TRUE(disk.mounted()) << "this test needs the right to mount: run it as root";
    const auto database = SqlServer::start(GetParam());
    const RedisServer redis;
    (void)database->store(database->server().address(), table);
    database->move_table(table, disk.folder());
    Instance instance(*database, redis, {.idempotent = "store-request: true, budget-millis: 500", .redis = false});
    const Operation order = instance.operation("order");
    std::atomic<int> runs{0};
    // What a page holds twice: room for a new row is soon used up, and little is to be undone when there is none.
    const std::string note = noise(5'000);
    const auto send = [&](int number) {
        Request request = nebis::test::order_request("k" + std::to_string(number));
        request.body = R"({"note":")" + note + "\"}";
        return instance.engine().run(order, request, counting(runs));
    };
    constexpr int known = 5, most = 2'000, in_a_row = 20;
    for (int number = 0; number < known; ++number) ASSERT_EQ(send(number).outcome, Outcome::fresh);
    const std::string ballast = disk.folder() + "/ballast";
    {
        std::ofstream file(ballast, std::ios::binary);
        while (file.write(note.data(), 4'096).flush()) {}
    }
    int refused = 0, next = known;
    for (; refused < in_a_row && next < most; ++next) {
        const int before = runs;
        const Answer answer = send(next);
        // A disk that is busy, too, may take longer than the budget: that is no refusal.
        const bool late = answer.error && answer.error->kind() == ErrorKind::maybe_applied;
        refused = answer.outcome == Outcome::unavailable && !late ? refused + 1 : 0;
        if (refused == 0) continue;
        EXPECT_EQ(runs, before) << "nothing runs";
        ASSERT_TRUE(answer.error);
        EXPECT_TRUE(answer.error->code().ends_with("-full")) << answer.error->text();
    }
    ASSERT_EQ(refused, in_a_row);
    for (int number = 0; number < known; ++number)
        EXPECT_EQ(send(number).outcome, Outcome::replayed) << "after so many refusals";

    std::filesystem::remove(ballast);
    const int before = runs;
    EXPECT_TRUE(eventually([&] { return send(next - 1).outcome == Outcome::fresh; }));
    EXPECT_EQ(runs, before + 1);
}

INSTANTIATE_TEST_SUITE_P(On, EngineFaults, testing::Values("postgres", "mariadb"),
                         [](const auto& about) { return std::string(about.param); });

}  // namespace
