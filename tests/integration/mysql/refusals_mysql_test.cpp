// SPDX-License-Identifier: Apache-2.0
#include "integration/sql/on_sql.hpp"
#include "integration/sql/trigger.hpp"

// Refused statements that are specific to MariaDB. The common cases are in ../sql.
namespace {

using namespace nebis;
using nebis::test::begin_of;
using nebis::test::open_table;
using nebis::test::Trigger;

test::SqlServer& sql_server() { return test::SqlServer::shared("mariadb"); }

TEST(MysqlRefusal, fault_28_a_session_that_is_killed_in_the_middle_is_maybe_applied_and_the_next_call_goes_on) {
    const auto table = open_table(sql_server());
    Trigger trigger(sql_server(), table.name(), "KILL CONNECTION_ID(); DO SLEEP(60);");
    const auto out = table.begin(std::vector{begin_of("bad"), begin_of("good")});
    for (const auto& one : out) {
        ASSERT_FALSE(one);
        // MySQL still says that it has broken the statement off.
        EXPECT_EQ(one.error().kind(), sql_server().is_mysql() ? ErrorKind::unavailable : ErrorKind::maybe_applied)
            << one.error().text();
    }
    trigger.drop();
    for (const auto* key : {"bad", "good"}) {
        EXPECT_FALSE(table.find(key)->record);
        EXPECT_TRUE(table.begin(key).has_value());
    }
}

}  // namespace
