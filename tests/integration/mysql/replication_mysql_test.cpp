// SPDX-License-Identifier: Apache-2.0
#include "support/mariadb_server.hpp"
#include "support/record_table.hpp"

#include <gmock/gmock.h>

#include <string>
#include <vector>

// Whether a failover to a replica may forget what was told as done: a start says so.
namespace {

using nebis::test::eventually;
using nebis::test::ForeignMysql;
using nebis::test::MariadbServer;
using nebis::test::soon;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST(MysqlReplication, a_start_warns_where_a_failover_may_forget) {
    const std::string replica_name = "mariadb-replicated-replica";
    const MariadbServer servers("mariadb-replicated");
    ForeignMysql primary(servers.address()), replica(servers.address(replica_name));
    const auto cautions = [&] {
        const auto store = nebis::mysql::store(servers.options(), "orders");
        store->verify(soon()).value();
        return store->cautions();
    };
    EXPECT_THAT(cautions(), IsEmpty()) << "a commit waits for its replica, for as long as it takes";

    const bool mysql = primary.is_mysql();
    const std::string prefix = mysql ? "rpl_semi_sync_source_" : "rpl_semi_sync_master_";
    const std::string follower = mysql ? "replica" : "slave";
    struct Change {
        std::string name, value, whole;
    };
    for (const auto& [name, value, whole] :
         {Change{"wait_point", "AFTER_COMMIT", "AFTER_SYNC"}, Change{"timeout", "10000", "18446744073709551615"},
          Change{"wait_no_" + follower, "OFF", "ON"}, Change{"enabled", "OFF", "ON"}}) {
        const std::string variable = prefix + name;
        primary.run("SET GLOBAL " + variable + "=" + value);
        EXPECT_THAT(cautions(),
                    ElementsAre(testing::AllOf(HasSubstr("a failover can lose"), HasSubstr("`" + variable))));
        primary.run("SET GLOBAL " + variable + "=" + whole);
        EXPECT_TRUE(eventually([&] { return cautions().empty(); })) << variable;
    }

    const auto attached = [&](const std::string& count) {
        return eventually([&] {
            if (!mysql) return primary.run("SHOW GLOBAL STATUS LIKE 'Slaves_connected'", 1) == count;
            primary.run("FLUSH BINARY LOGS");  // it sees that a reader has left when it has something to send
            return primary.run("SELECT count(*) FROM information_schema.processlist WHERE command LIKE 'Binlog%'") ==
                   count;
        });
    };
    replica.run("STOP " + follower);
    replica.run("SET GLOBAL rpl_semi_sync_" + follower + "_enabled=OFF");
    primary.run("SET GLOBAL " + prefix + "enabled=OFF");
    ASSERT_TRUE(attached("0"));
    if (mysql) {
        EXPECT_THAT(cautions(), ElementsAre(HasSubstr("in a replica"))) << "its plugin tells that there are some";
        primary.run("GRANT PROCESS ON *.* TO nebis");  // without the plugin, only such a user sees replicas
        primary.run("UNINSTALL PLUGIN rpl_semi_sync_source");
    }
    EXPECT_THAT(cautions(), IsEmpty()) << "without a replica there is no failover";
    replica.run("START " + follower);
    ASSERT_TRUE(attached("1"));
    EXPECT_THAT(cautions(), ElementsAre(HasSubstr("`rpl_semi_sync_" + follower + "_enabled=ON` in a replica")));
    EXPECT_EQ(testing::Value(cautions(), ElementsAre(HasSubstr("semisync_source.so"))), mysql);
}

// MariaDB's default with a binary log. When the machine fails, the end of that log is lost, and InnoDB's commits with
// it.
TEST(MysqlReplication, a_server_that_flushes_its_binary_log_later_is_refused) {
    const MariadbServer servers("mariadb-replicated");
    ForeignMysql primary(servers.address());
    auto options = servers.options();
    options.require_durable_commits = true;
    primary.run("SET GLOBAL innodb_flush_log_at_trx_commit=1");
    for (const std::string every : {"0", "100"}) {
        primary.run("SET GLOBAL sync_binlog=" + every);
        const auto fits = nebis::mysql::store(options, "orders")->verify(soon());
        ASSERT_FALSE(fits);
        EXPECT_EQ(fits.error().code(), "mysql-not-durable");
        EXPECT_EQ(fits.error().detail(), "sync_binlog is " + every);
    }
    primary.run("SET GLOBAL sync_binlog=1");
    EXPECT_TRUE(nebis::mysql::store(options, "orders")->verify(soon()));
}

}  // namespace
