// SPDX-License-Identifier: Apache-2.0
#include "base/digest.hpp"
#include "support/archive_cases.hpp"
#include "support/mariadb_server.hpp"

namespace nebis::test {
namespace {

ArchiveWorld world() {
    static MariadbServer server("mariadb", false);
    ArchiveWorld made;
    made.store = [](const std::string& table, const ArchiveOptions& archive) {
        auto options = server.options();
        options.archive = archive;
        options.create_schema = !table.starts_with('!');
        return mysql::store(options, table.substr(options.create_schema ? 0 : 1));
    };
    made.sql = [](const std::string& sql) { return ForeignMysql(server.address()).run(sql); };
    made.digest = [](const std::string& table) {
        return ForeignMysql(server.address())
            .run(
                "SELECT SHA2(GROUP_CONCAT(CONCAT_WS('|',HEX(trace_id),biz_type,status,version,HEX(owner),attempts,"
                "HEX(request_hash),lease_expire_time,expire_time,create_time,update_time,instance,outcome_ref,"
                "COALESCE(HEX(request_body),'null'),COALESCE(HEX(response_body),'null')) ORDER BY trace_id),256) "
                "FROM " +
                table);
    };
    made.kill_and_restart = [] {
        server.kill();
        server.start();
    };
    made.hold_upkeep = [](const std::string& table) {
        auto session = std::make_shared<ForeignMysql>(server.address());
        const auto digest = base::to_hex(base::sha256("/" + server.options().database + "/" + table));
        EXPECT_EQ(session->run("SELECT GET_LOCK('nebis:" + digest.substr(0, 48) + "',0)"), "1");
        return std::shared_ptr<void>(session.get(), [session](void*) { session->run("SELECT RELEASE_ALL_LOCKS()"); });
    };
    return made;
}

INSTANTIATE_TEST_SUITE_P(Mysql, Archive, ::testing::Values(world), [](const auto&) { return "mysql"; });

}  // namespace
}  // namespace nebis::test
