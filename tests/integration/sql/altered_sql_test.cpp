// SPDX-License-Identifier: Apache-2.0
#include "on_sql.hpp"
#include "support/altered_table.hpp"

namespace {

using namespace nebis;
using namespace nebis::test;

class SqlAltered : public OnSql {};

TEST_P(SqlAltered, fault_33_behind_an_ALTER_that_waits_nobody_waits_beyond_the_budget_and_nothing_runs) {
    const auto own = SqlServer::start(GetParam());
    const auto reader = own->session(), changer = own->session(), watcher = own->session();
    const auto in = [](SqlSession& session) { return [&session](const std::string& sql) { return session.run(sql); }; };
    expect_bounded_waits_behind_an_alter(
        own->store_with({}), in(*reader), in(*changer), in(*watcher),
        own->either("SELECT count(*) FROM pg_locks WHERE mode = 'AccessExclusiveLock' AND NOT granted",
                    "SELECT count(*) FROM information_schema.processlist WHERE state = "
                    "'Waiting for table metadata lock' AND info LIKE 'ALTER%'"));
}

NEBIS_ON_SQL(SqlAltered);

}  // namespace
