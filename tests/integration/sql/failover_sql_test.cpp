// SPDX-License-Identifier: Apache-2.0
#include "nebis/nebis.hpp"
#include "support/eventually.hpp"
#include "support/mariadb_server.hpp"
#include "support/order_request.hpp"
#include "support/postgres_server.hpp"

#include <gmock/gmock.h>

#include <atomic>
#include <map>
#include <mutex>
#include <thread>
#include <vector>

// A primary that dies and a replica that takes its place, below instances that know both addresses.
namespace {

using namespace nebis;
using nebis::test::eventually;
using nebis::test::ForeignMysql;
using nebis::test::ForeignSession;
using nebis::test::Server;
using std::chrono::seconds;

struct Instance {
    Engine engine;
    Operation operation;
};

class SqlFailover : public testing::TestWithParam<const char*> {
protected:
    const std::string kind = std::string(GetParam()) + "-replicated";
    const std::string primary = kind + "-primary", replica = kind + "-replica";
    Server servers{kind, !postgres()};  // a quick PostgreSQL has `fsync=off`, which is a warning

    static bool postgres() { return std::string(GetParam()) == "postgres"; }

    /// One that has seen nothing so far.
    Instance instance() const {
        Engine::Parts parts;
        parts.store = store();
        parts.configuration = "nebis: { idempotent: { local-cache-millis: 0 } }";
        parts.options.use_environment = false;
        parts.log = nebis::test::quiet_log;
        Engine engine = Engine::make(std::move(parts)).value();
        Operation operation = engine.operation({.operation = "order", .key = header("Idempotency-Key")}).value();
        return {std::move(engine), std::move(operation)};
    }

    static Answer run(const Instance& at, const std::string& key, const Handler& handler) {
        return at.engine.run(at.operation, nebis::test::order_request(key), handler);
    }

    void promote() {
        if (postgres()) {
            ForeignSession(servers.address(replica)).run("SELECT pg_promote()");
            return;
        }
        apply_what_came();
        ForeignMysql server(servers.address(replica));
        const std::string itself = server.is_mysql() ? "REPLICA" : "SLAVE";
        server.run("STOP " + itself);
        server.run("RESET " + itself + " ALL");
        server.run("SET GLOBAL read_only=OFF");
    }

    /// A commit waits until a replica of MariaDB has it, not until it has applied it: `RESET SLAVE` would forget the
    /// rest.
    void apply_what_came() {
        if (postgres()) return;  // promotes after that by itself
        ForeignMysql server(servers.address(replica));
        if (server.is_mysql()) {
            constexpr unsigned retrieved_gtid_set = 51;
            const std::string received = server.run("SHOW REPLICA STATUS", retrieved_gtid_set);
            ASSERT_THAT(received, testing::HasSubstr(":"));
            ASSERT_EQ(server.run("SELECT WAIT_FOR_EXECUTED_GTID_SET('" + received + "', 30)"), "0");
            return;
        }
        ASSERT_TRUE(eventually([&] {
            return server.run(
                       "SELECT count(*) FROM information_schema.processlist WHERE state LIKE "
                       "'Slave has read all relay log%'") == "1";
        }));
    }

    /// The primary commits without its replica from now on.
    void stop_waiting_for_the_replica() {
        if (!postgres()) {
            ForeignMysql server(servers.address(primary));
            server.run(server.is_mysql() ? "SET GLOBAL rpl_semi_sync_source_enabled=OFF"
                                         : "SET GLOBAL rpl_semi_sync_master_enabled=OFF");
            return;
        }
        ForeignSession server(servers.address(primary));
        server.run("ALTER SYSTEM SET synchronous_standby_names = ''");
        server.run("SELECT pg_reload_conf()");
        ASSERT_TRUE(eventually([&] { return server.run("SHOW synchronous_standby_names").empty(); }));
    }

private:
    template <class Options>
    Options both(Options options) const {
        options.addresses = {servers.address(primary), servers.address(replica)};
        options.username = "app";
        options.password = "app-secret";
        options.create_schema = true;
        options.connect_timeout = seconds(10);
        return options;
    }
    std::shared_ptr<Store> store() const {
        if (postgres()) return postgres::store(both(postgres::Options{}));
        auto options = both(mysql::Options{});
        options.database = "app";
        options.require_durable_commits = false;  // what is killed here never comes back
        return mysql::store(std::move(options));
    }
};

TEST_P(SqlFailover, fault_29_to_a_replica_that_is_waited_for_loses_no_answer_and_runs_no_key_twice) {
    constexpr std::size_t clients = 8;
    const Instance one = instance(), two = instance();
    EXPECT_THAT(one.engine.warnings(), testing::IsEmpty());
    std::mutex mutex;
    std::map<std::string, int> runs;
    std::map<std::string, std::string> answers;  // that a client was given, recorded
    std::atomic<bool> over{false};
    std::atomic<int> before{0}, after{0};
    std::atomic<bool> failed_over{false};
    {
        std::vector<std::jthread> all;
        for (std::size_t client = 0; client < clients; ++client)
            all.emplace_back([&, client] {
                // Two clients ask for each key, at different instances.
                for (int n = 0; !over; ++n) {
                    const std::string key = std::to_string(client / 2) + "/" + std::to_string(n);
                    const Handler handler([&, key](const Request&, Execution&) {
                        const std::lock_guard lock(mutex);
                        return Response{201, {}, key + " run " + std::to_string(++runs[key]), false};
                    });
                    const Answer answer = run(client % 2 ? one : two, key, handler);
                    if (!answer.recorded || (answer.outcome != Outcome::fresh && answer.outcome != Outcome::replayed))
                        continue;
                    ++(failed_over ? after : before);
                    const std::lock_guard lock(mutex);
                    EXPECT_EQ(answers.try_emplace(key, answer.response.body).first->second, answer.response.body);
                }
            });
        EXPECT_TRUE(eventually([&] { return before >= 200; }));
        servers.kill(primary);
        promote();
        failed_over = true;
        EXPECT_TRUE(eventually([&] { return after >= 200; })) << "they work on the promoted server";
        over = true;
    }
    for (const auto& [key, count] : runs) EXPECT_EQ(count, 1) << key;
    const Instance fresh = instance();
    std::atomic<int> again{0};
    const Handler never([&](const Request&, Execution&) {
        ++again;
        return Response{201, {}, "a second run", false};
    });
    for (const auto& [key, body] : answers) {
        const Answer answer = run(fresh, key, never);
        EXPECT_EQ(answer.outcome, Outcome::replayed) << key;
        EXPECT_EQ(answer.response.body, body);
    }
    EXPECT_EQ(again, 0);
}

// docs/guarantees.md says so: what only the dead primary had is forgotten, and runs again.
TEST_P(SqlFailover, fault_29_to_a_replica_that_lagged_forgets_what_only_the_primary_had) {
    const Instance at = instance();
    std::atomic<int> runs{0};
    const Handler counting([&](const Request&, Execution&) {
        return Response{201, {}, "run " + std::to_string(++runs), false};
    });
    ASSERT_EQ(run(at, "kept", counting).outcome, Outcome::fresh);
    stop_waiting_for_the_replica();
    EXPECT_THAT(instance().engine.warnings(), testing::Contains(testing::HasSubstr("a failover can lose")))
        << "who starts now is told";
    apply_what_came();
    servers.stop(replica);
    const Answer lost = run(at, "lost", counting);
    ASSERT_EQ(lost.outcome, Outcome::fresh);
    EXPECT_TRUE(lost.recorded);
    servers.kill(primary);
    servers.start(replica);
    promote();

    const auto answered = [](const Answer& answer) {
        return answer.outcome == Outcome::fresh || answer.outcome == Outcome::replayed;
    };
    Answer kept, again;
    EXPECT_TRUE(eventually([&] { return answered(kept = run(at, "kept", counting)); }));
    EXPECT_EQ(kept.outcome, Outcome::replayed);
    EXPECT_TRUE(eventually([&] { return answered(again = run(at, "lost", counting)); }));
    EXPECT_EQ(again.outcome, Outcome::fresh);
    EXPECT_EQ(runs, 3) << "its record died with the primary";
}

INSTANTIATE_TEST_SUITE_P(On, SqlFailover, testing::Values("postgres", "mariadb"),
                         [](const auto& chosen) { return std::string(chosen.param); });

}  // namespace
