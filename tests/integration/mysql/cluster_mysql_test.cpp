// SPDX-License-Identifier: Apache-2.0
#include "atomic_bench.hpp"
#include "service.hpp"

#include <gmock/gmock.h>

#include <array>
#include <atomic>
#include <barrier>
#include <cstdlib>
#include <functional>
#include <thread>

// Two nodes that both accept writes: Galera, or Group Replication when NEBIS_MYSQLD names a MySQL server.
namespace {

using namespace nebis;
using namespace nebis::test;

bool group_replication() {
    const char* const program = std::getenv("NEBIS_MYSQLD");
    return program != nullptr && *program != '\0';
}

MariadbServer& cluster() {
    static MariadbServer nodes(group_replication() ? "mysql-group" : "mariadb-galera");
    return nodes;
}

std::string node(std::size_t number) { return cluster().address(cluster().members().at(number)); }

mysql::Options options_of_node(std::size_t number) {
    auto options = cluster().options();
    options.addresses = {node(number)};
    options.create_schema = false;
    return options;
}

/// Creates a record table and waits until both nodes have it.
std::string replicated_table() {
    std::string name = RecordTable::fresh_name();
    mysql::store(cluster().options(), name)->create_schema(soon()).value();
    EXPECT_TRUE(eventually([&] {
        return ForeignMysql(node(1)).run("SELECT COUNT(*) FROM information_schema.tables WHERE table_name IN ('" +
                                         name + "','idempotent_meta')") == "2" &&
               ForeignMysql(node(1)).run("SELECT COUNT(*) FROM idempotent_meta WHERE name='" + name + "/schema'") ==
                   "1";
    }));
    return name;
}

/// Calls `send(node, key)` for every key on both nodes at the same moment.
void send_to_both_nodes(std::size_t keys, const std::function<void(std::size_t, std::size_t)>& send) {
    constexpr std::size_t pairs = 4;
    std::vector<std::jthread> clients;
    for (std::size_t pair = 0; pair < pairs; ++pair) {
        const auto together = std::make_shared<std::barrier<>>(2);
        for (std::size_t side = 0; side < 2; ++side)
            clients.emplace_back([=, &send] {
                for (std::size_t key = pair; key < keys; key += pairs) {
                    together->arrive_and_wait();
                    send(side, key);
                }
            });
    }
}

/// How many transactions the nodes have rolled back because another node came first.
long conflicts() {
    long sum = 0;
    for (std::size_t number = 0; number < 2; ++number) {
        ForeignMysql admin(node(number));
        sum += group_replication() ? std::stol(admin.run("SELECT MAX(count_conflicts_detected) FROM "
                                                         "performance_schema.replication_group_member_stats"))
                                   : admin.status("wsrep_local_cert_failures") + admin.status("wsrep_local_bf_aborts");
    }
    return sum;
}

TEST(MysqlCluster, a_key_sent_to_both_nodes_runs_once_and_is_recorded) {
    constexpr std::size_t keys = 400;
    const std::string table = replicated_table();
    const std::array services{MysqlService(node(0), table), MysqlService(node(1), table)};
    const long before = conflicts();
    std::vector<std::atomic<int>> runs(keys);
    send_to_both_nodes(keys, [&](std::size_t side, std::size_t key) {
        const Handler handler([&](const Request&, Execution&) {
            ++runs[key];
            return Response{201, {}, std::to_string(key), false};
        });
        EXPECT_TRUE(eventually([&] {
            const Answer answer = services[side].run("key-" + std::to_string(key), handler);
            if (answer.error) {
                EXPECT_THAT(answer.error->kind(), testing::AnyOf(ErrorKind::overloaded, ErrorKind::unavailable))
                    << answer.error->text();
            }
            return answer.response.body == std::to_string(key);
        })) << key;
    });
    EXPECT_GT(conflicts(), before);
    for (std::size_t key = 0; key < keys; ++key) EXPECT_EQ(runs[key], 1) << key;
    EXPECT_TRUE(eventually([&] {
        return ForeignMysql(node(1)).run("SELECT COUNT(*) FROM " + table + " WHERE status=1") == std::to_string(keys);
    }));
}

TEST(MysqlCluster, a_begin_that_loses_certification_is_in_progress) {
    constexpr std::size_t keys = 400;
    const std::string name = replicated_table();
    std::vector<std::unique_ptr<Table>> sessions;
    sessions.reserve(8);
    for (std::size_t i = 0; i < 8; ++i) sessions.push_back(std::make_unique<Table>(options_of_node(i % 2), name));
    const long before = conflicts();
    std::vector<std::atomic<int>> winners(keys);
    send_to_both_nodes(keys, [&](std::size_t side, std::size_t key) {
        const auto begun = sessions[key % 4 * 2 + side]->begin(std::to_string(key), side + 1);
        ASSERT_TRUE(begun) << begun.error().text();
        if (begun->kind == BeginOutcome::Kind::acquired)
            ++winners[key];
        else
            EXPECT_EQ(begun->kind, BeginOutcome::Kind::in_progress);
    });
    EXPECT_GT(conflicts(), before);
    for (std::size_t key = 0; key < keys; ++key) EXPECT_LE(winners[key], 1) << key;
}

TEST(MysqlCluster, atomic_commits_once_in_a_group_and_is_refused_on_galera) {
    const std::string table = replicated_table();
    const std::array services{MysqlService(node(0), table, "mode: atomic, claim: inside,"),
                              MysqlService(node(1), table, "mode: atomic, claim: inside,")};
    if (!group_replication()) {
        const auto refused = mysql::Database::open(services[0].engine());
        ASSERT_FALSE(refused);
        EXPECT_EQ(refused.error().code(), "mysql-galera-atomic");
        return;
    }
    constexpr std::size_t keys = 100;
    ForeignMysql(node(0)).run("CREATE TABLE effects (k INT, node INT, PRIMARY KEY (k, node))");
    const std::string exists = "SELECT COUNT(*) FROM information_schema.tables WHERE table_name='effects'";
    ASSERT_TRUE(eventually([&] { return ForeignMysql(node(1)).run(exists) == "1"; }));
    const std::array runners{mysql::runner(mysql::Database::open(services[0].engine()).value()),
                             mysql::runner(mysql::Database::open(services[1].engine()).value())};
    send_to_both_nodes(keys, [&](std::size_t side, std::size_t key) {
        const auto handler = Handler::atomic(runners[side], [&](const Request&, void* transaction, Execution&) {
            const std::string row = std::to_string(key) + "," + std::to_string(side);
            if (sql_error(transaction, "INSERT INTO effects VALUES (" + row + ")") != 0) throw NotExecuted("conflict");
            return Response{201, {}, "done", false};
        });
        EXPECT_TRUE(eventually([&] {
            const Answer answer = services[side].run("key-" + std::to_string(key), handler);
            if (answer.error) {
                EXPECT_THAT(answer.error->kind(), testing::AnyOf(ErrorKind::overloaded, ErrorKind::unavailable))
                    << answer.error->text();
            }
            return answer.response.body == "done";
        }));
    });
    EXPECT_EQ(ForeignMysql(node(0)).run("SELECT COUNT(*) FROM effects"), std::to_string(keys));
}

// This test is the last one, because it leaves the cluster with one node.
TEST(MysqlCluster, a_node_that_has_left_is_refused_and_the_next_address_is_used) {
    const std::string table = replicated_table();
    ForeignMysql(node(1)).run(group_replication() ? "STOP GROUP_REPLICATION" : "SET GLOBAL wsrep_cluster_address=''");
    auto options = options_of_node(1);
    const auto refused = mysql::store(options, table)->verify(soon());
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code(), group_replication() ? "mysql-readonly" : "mysql-cluster");
    options.addresses.push_back(node(0));
    EXPECT_EQ(Table(options, table).begin("k").value().kind, BeginOutcome::Kind::acquired);
}

}  // namespace
