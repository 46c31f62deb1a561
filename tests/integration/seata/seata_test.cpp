// SPDX-License-Identifier: Apache-2.0
// `driver: seata` against Seata's server and its AT client, with branches on MariaDB and PostgreSQL.
#include "base/failpoint.hpp"
#include "faultproxy/fault_proxy.hpp"
#include "order_service.hpp"
#include "support/mariadb_server.hpp"
#include "support/postgres_server.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <spawn.h>
#include <sys/wait.h>

#include <csignal>
#include <fstream>
#include <future>

namespace nebis::test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

constexpr auto patience = 180s;
constexpr const char* coordinator = "seata-at-coordinator";
thread_local std::function<void(std::string_view point)> at_failpoint;

/// The servers that all cases share. The user `witness` has only the rights that the guide lists.
struct SeataServers {
    SeataServers() {
        const std::string effects = "CREATE TABLE effects (xid VARCHAR(128) PRIMARY KEY, name VARCHAR(64))";
        mariadb.run(effects);
        mariadb.run("CREATE USER witness IDENTIFIED BY 'secret'");
        postgres.run(effects);
        ForeignSession(group.address("seata-at-postgres")).run("CREATE ROLE witness LOGIN PASSWORD 'secret'");
        for (const char* grant :
             {"GRANT SELECT, DELETE ON nebis_witness TO witness", "GRANT SELECT ON undo_log TO witness"}) {
            mariadb.run(grant);
            postgres.run(grant);
        }
        const std::string mysql =
            "driver: mysql, database: app, require-durable-commits: false, "
            "connect-timeout-millis: 20000, address: '" +
            group.address("seata-at-mariadb") + "'";
        std::ofstream(file) << "nebis:\n idempotent:\n  scope: public\n  lock-expire-millis: 4000\n"
                            << "  mode: hooked\n  transaction-hooks: tc\n  datasources:\n"
                            << "   primary: {" << mysql
                            << ", username: nebis, password: app-secret, create-schema: true}\n"
                            << "   orders: {" << mysql << ", username: witness, password: secret}\n"
                            << "   stock: {driver: postgres, username: witness, password: secret, "
                               "connect-timeout-millis: 20000, address: '"
                            << group.address("seata-at-postgres") << "'}\n"
                            << "  coordinators:\n   tc: {driver: seata, address: '" << group.address(coordinator)
                            << "', timeout-millis: 30000, transaction-timeout-millis: 600000, "
                            << "witness-datasources: [orders, stock]}\n";
    }

    Server group{"seata-at", true};
    ForeignMysql mariadb{group.address("seata-at-mariadb")};
    ForeignSession postgres{group.address("seata-at-postgres"), "app"};
    TemporaryFolder folder;
    std::string file = folder.file("nebis.yaml");
};

class Seata : public testing::Test {
protected:
    static SeataServers& servers() {
        static SeataServers shared;
        return shared;
    }
    static std::uint16_t branch_port() { return servers().group.port("seata-at-branch"); }
    /// `setting` is one of the coordinator.
    static SeataOrders service(const std::string& setting = "application-id=orders") {
        return {servers().file, branch_port(), {"coordinators.tc." + setting}};
    }
    /// The number of rows in MariaDB and in PostgreSQL.
    static std::string effects(const std::string& key) {
        const std::string count = "SELECT COUNT(*) FROM effects WHERE name = '" + key + "'";
        return servers().mariadb.run(count) + "," + servers().postgres.run(count);
    }
    static bool has_witness(const std::string& xid) {
        return servers().postgres.run("SELECT COUNT(*) FROM nebis_witness WHERE xid = '" + xid + "'") == "1";
    }
    /// Retries as a client does, and expects exactly one effect, that of the transaction in the response.
    static void expect_one_order(const SeataOrders& orders, const std::string& key) {
        SCOPED_TRACE(key);
        std::string xid;
        ASSERT_TRUE(eventually(
            [&] {
                const Answer answer = orders.place(key);
                xid = answer.response.body;
                if (answer.response.status == 201) return true;
                std::this_thread::sleep_for(200ms);
                return false;
            },
            patience));
        EXPECT_EQ(effects(key), "1,1");
        EXPECT_EQ(servers().mariadb.run("SELECT xid FROM effects WHERE name = '" + key + "'"), xid);
    }
    /// Starts a service process that places an order and kills itself at a failpoint.
    static pid_t start_doomed(std::string key, std::string point) {
        std::string program = "/proc/self/exe";
        std::string flag = "--die";
        std::string port = std::to_string(branch_port());
        const std::array<char*, 7> words{program.data(), flag.data(), servers().file.data(), port.data(), key.data(),
                                         point.data(),   nullptr};
        pid_t child = -1;
        EXPECT_EQ(posix_spawn(&child, program.c_str(), nullptr, nullptr, words.data(), environ), 0);
        return child;
    }
    static void expect_killed(pid_t child) {
        int status = 0;
        ASSERT_EQ(waitpid(child, &status, 0), child);
        EXPECT_TRUE(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL) << status;
    }
    static std::string error_of(const Answer& answer) { return answer.error ? answer.error->text() : ""; }
    static void fail(const std::string& /*xid*/) { throw std::runtime_error("out of stock"); }
};

TEST_F(Seata, replays_only_after_the_commit_and_then_deletes_the_witness) {
    const SeataOrders orders = service("witness-delay-millis=0");
    const SeataOrders other = service();
    const Answer first = orders.place("plain", {.after_branches = [&](const std::string& xid) {
                                          EXPECT_TRUE(has_witness(xid));
                                          EXPECT_EQ(other.place("plain").outcome, Outcome::in_progress);
                                      }});
    ASSERT_EQ(first.response.status, 201) << error_of(first);
    const Answer second = other.place("plain");
    EXPECT_EQ(second.outcome, Outcome::replayed);
    EXPECT_EQ(second.response, first.response);
    EXPECT_EQ(effects("plain"), "1,1");
    EXPECT_TRUE(eventually([&] { return !has_witness(first.response.body); }, patience));
}

TEST_F(Seata, a_rollback_lets_the_request_run_again) {
    const SeataOrders orders = service();
    EXPECT_TRUE(orders.place("failed", {.after_branches = fail}).failure);
    EXPECT_EQ(orders.record("failed").status, RecordStatus::fail);
    EXPECT_EQ(effects("failed"), "0,0");
    expect_one_order(orders, "failed");
}

TEST_F(Seata, refuses_to_commit_without_a_witness) {
    const SeataOrders orders = service();
    EXPECT_THAT(error_of(orders.place("bare", {.witness = false})), HasSubstr("insert the XID into `nebis_witness`"));
    EXPECT_EQ(orders.record("bare").status, RecordStatus::fail);
    EXPECT_EQ(effects("bare"), "0,0");
}

TEST_F(Seata, names_a_missing_table) {
    const Answer answer = service("undo-log-table=missing").place("no-table");
    EXPECT_THAT(error_of(answer), HasSubstr("the witness table of data source 'stock' cannot be used"));
    EXPECT_EQ(effects("no-table"), "0,0");
}

TEST_F(Seata, a_transaction_that_timed_out_is_no_success) {
    const auto await_timeout = [](const std::string& xid) {
        EXPECT_TRUE(eventually([&] { return !has_witness(xid); }, patience));
    };
    const Answer answer = service("transaction-timeout-millis=2000").place("slow", {.after_branches = await_timeout});
    EXPECT_NE(answer.response.status, 201);
    expect_one_order(service(), "slow");
}

TEST_F(Seata, a_lost_reply_to_the_commit_is_settled_on_another_connection) {
    faultproxy::FaultProxy proxy(servers().group.port(coordinator));
    // The first node speaks another protocol, so the second one is used.
    const SeataOrders orders =
        service("address=" + servers().group.address("seata-at-mariadb") + "," + proxy.address());
    const auto lose_commit = [&](const std::string& xid) { proxy.lose_reply_to(xid, faultproxy::After::reset); };
    const std::string xid = orders.place("lost-reply", {.after_branches = lose_commit}).response.body;
    EXPECT_EQ(proxy.counts().lost_replies, 1U);
    expect_one_order(orders, "lost-reply");
    EXPECT_EQ(orders.record("lost-reply").attempts, 1U);
}

TEST_F(Seata, a_silent_coordinator_costs_the_timeout_and_runs_nothing) {
    faultproxy::FaultProxy proxy(servers().group.port(coordinator));
    proxy.black_hole(true);
    const SeataOrders orders(servers().file, branch_port(),
                             {"coordinators.tc.address=" + proxy.address(), "coordinators.tc.timeout-millis=200"});
    const Answer answer = orders.place("silent");
    EXPECT_EQ(answer.outcome, Outcome::unavailable);
    EXPECT_THAT(error_of(answer), HasSubstr("Seata cannot be reached"));
    EXPECT_EQ(effects("silent"), "0,0");
}

TEST_F(Seata, a_service_killed_at_each_step_leaves_one_order) {
    const std::vector<std::string> points{"after-begin",          "seata-begun",         "between-branches",
                                          "after-branches",       "seata-before-commit", "seata-after-commit",
                                          "seata-after-rollback", "after-finish"};
    const SeataOrders orders = service("witness-delay-millis=0");
    for (const std::string& point : points) expect_killed(start_doomed(point, point));
    const std::string committed = orders.record("seata-after-commit").outcome_ref;
    for (const std::string& point : points) expect_one_order(orders, point);
    EXPECT_EQ(orders.place("seata-after-commit").response.body, committed);
    EXPECT_TRUE(eventually([&] { return !has_witness(committed); }, patience));
}

TEST_F(Seata, without_witness_databases_a_forgotten_outcome_stays_unknown) {
    expect_killed(start_doomed("forgotten", "seata-after-commit"));
    const std::string xid = servers().mariadb.run("SELECT xid FROM effects WHERE name = 'forgotten'");
    const std::string undo_rows = "SELECT COUNT(*) FROM undo_log WHERE xid = '" + xid + "'";
    ASSERT_TRUE(eventually([&] { return servers().mariadb.run(undo_rows) + servers().postgres.run(undo_rows) == "00"; },
                           patience));
    {
        const SeataOrders blind = service("witness-datasources=");
        ASSERT_TRUE(eventually([&] { return blind.place("forgotten").outcome != Outcome::in_progress; }, patience));
        EXPECT_EQ(blind.record("forgotten").status, RecordStatus::unknown);
    }
    const SeataOrders orders = service();
    expect_one_order(orders, "forgotten");
    EXPECT_EQ(orders.place("forgotten").response.body, xid);
}

TEST_F(Seata, a_coordinator_killed_at_each_step_leaves_one_order_and_a_failed_rollback_stays_unknown) {
    const SeataOrders orders = service();
    // Seata cannot undo a row that was changed outside the transaction. The witness may stay or go.
    const auto spoil = [&](const std::string& key, auto& database) {
        const auto change = [&](const std::string& xid) {
            database.run("UPDATE effects SET name = 'changed' WHERE xid = '" + xid + "'");
            fail(xid);
        };
        EXPECT_EQ(orders.place(key, {.after_branches = change}).outcome, Outcome::outcome_unknown);
    };
    spoil("spoiled-witness", servers().postgres);
    spoil("spoiled-other", servers().mariadb);

    // One request waits at each step, so that one restart serves them all.
    const std::vector<std::string> points{"after-begin",    "seata-begun",         "between-branches",
                                          "after-branches", "seata-before-commit", "seata-after-commit"};
    std::promise<void> killed;
    const std::shared_future<void> after_kill = killed.get_future();
    std::atomic<std::size_t> waiting = 0;
    std::vector<std::future<void>> requests;
    requests.reserve(points.size());
    for (const std::string& point : points)
        requests.push_back(std::async(std::launch::async, [&] {
            at_failpoint = [&](std::string_view reached) {
                if (reached != point) return;
                ++waiting;
                after_kill.wait();
            };
            orders.place("tc-" + point, {.after_branches = point == "after-branches" ? fail : nullptr});
        }));
    EXPECT_TRUE(eventually([&] { return waiting == points.size(); }, patience));
    servers().group.kill(coordinator);
    killed.set_value();
    for (auto& request : requests) request.get();
    EXPECT_EQ(orders.record("tc-seata-before-commit").status, RecordStatus::unknown);
    servers().group.start(coordinator);

    for (const std::string& point : points) expect_one_order(orders, "tc-" + point);
    EXPECT_EQ(orders.record("tc-seata-after-commit").attempts, 1U);
    EXPECT_TRUE(has_witness(orders.record("spoiled-witness").outcome_ref));
    for (const std::string key : {"spoiled-witness", "spoiled-other"})
        EXPECT_EQ(orders.place(key).outcome, Outcome::outcome_unknown);
}

/// The process of `start_doomed`. Its arguments are the configuration, the branch's port, the key and the failpoint.
int place_and_die(const std::vector<std::string>& words) {
    const std::string& point = words.at(3);
    at_failpoint = [&](std::string_view reached) {
        if (reached == point) (void)std::raise(SIGKILL);
    };
    const SeataOrders orders(words.at(0), static_cast<std::uint16_t>(std::stoi(words.at(1))));
    orders.place(words.at(2), {.after_branches = [&](const std::string&) {
                     if (point == "seata-after-rollback") throw std::runtime_error("out of stock");
                 }});
    return 1;
}

}  // namespace
}  // namespace nebis::test

int main(int count, char** words) {
    nebis::base::set_failpoint_handler([](std::string_view point) {
        if (nebis::test::at_failpoint) nebis::test::at_failpoint(point);
    });
    if (count > 1 && std::string_view(words[1]) == "--die")
        return nebis::test::place_and_die({words + 2, words + count});
    testing::InitGoogleMock(&count, words);
    return RUN_ALL_TESTS();
}
