// SPDX-License-Identifier: Apache-2.0
#include "base/digest.hpp"
#include "support/archive_cases.hpp"
#include "support/sql_server.hpp"

namespace nebis::test {
namespace {

/// The query for a digest of all rows.
std::string digest_query(const SqlServer& server, const std::string& table) {
    return server.either(
        "SELECT md5(string_agg(t::text, ';' ORDER BY trace_id)) FROM (SELECT trace_id, biz_type, status, version, "
        "owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, "
        "outcome_ref, request_body, response_body FROM " +
            table + ") t",
        "SELECT SHA2(GROUP_CONCAT(CONCAT_WS('|',HEX(trace_id),biz_type,status,version,HEX(owner),attempts,"
        "HEX(request_hash),lease_expire_time,expire_time,create_time,update_time,instance,outcome_ref,"
        "COALESCE(HEX(request_body),'null'),COALESCE(HEX(response_body),'null')) ORDER BY trace_id),256) FROM " +
            table);
}

/// Holds the table's maintenance lock until the result is destroyed.
std::shared_ptr<void> hold_maintenance_lock(const SqlServer& server, const std::string& table) {
    const std::shared_ptr<SqlSession> session = server.session();
    if (server.is_postgres()) {
        session->run("SELECT pg_advisory_lock(hashtextextended('nebis upkeep of " + table + "', 0))");
    } else {
        const auto digest = base::to_hex(base::sha256("/" + session->run("SELECT DATABASE()") + "/" + table));
        EXPECT_EQ(session->run("SELECT GET_LOCK('nebis:" + digest.substr(0, 48) + "',0)"), "1");
    }
    // Released explicitly, because the server ends a session some time after its client has gone.
    const std::string release = server.either("SELECT pg_advisory_unlock_all()", "SELECT RELEASE_ALL_LOCKS()");
    return {session.get(), [session, release](void*) { session->run(release); }};
}

template <bool on_postgres>
ArchiveWorld archive_world() {
    static const auto server = SqlServer::start_durable(on_postgres ? "postgres" : "mariadb");
    ArchiveWorld world;
    world.store = [](const std::string& table, const ArchiveOptions& archive) {
        const bool create = !table.starts_with('!');
        return server->store_with({.archive = archive, .create_schema = create}, table.substr(create ? 0 : 1));
    };
    world.sql = [](const std::string& sql) { return server->session()->run(sql); };
    world.digest = [](const std::string& table) { return server->session()->run(digest_query(*server, table)); };
    world.kill_and_restart = [] {
        server->server().kill();
        server->server().start();
    };
    world.hold_upkeep = [](const std::string& table) { return hold_maintenance_lock(*server, table); };
    return world;
}

INSTANTIATE_TEST_SUITE_P(On, Archive, ::testing::Values(&archive_world<true>, &archive_world<false>),
                         [](const auto& chosen) { return chosen.index == 0 ? "postgres" : "mariadb"; });

}  // namespace
}  // namespace nebis::test
