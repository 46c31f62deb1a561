// SPDX-License-Identifier: Apache-2.0
#include "sql/activity/server_activity.hpp"

#include "base/number.hpp"

#include <utility>

namespace nebis::driver {
namespace {

/// After SET ROLE, PostgreSQL would hide the details of the login's own sessions. The comments keep Pgpool-II from
/// asking a standby.
constexpr const char* as_login = "/*NO LOAD BALANCE*/ SELECT set_config('role', 'none', true); /*NO LOAD BALANCE*/ ";

// Both select the process, the age of its statement in milliseconds, and what it waits for. The application's commits
// count too: they cannot be told from Nebis's, and are slow for the same reason. On MySQL, only the leader of a
// group of commits shows that it waits for a replica, and it may be in another database.
constexpr const char* postgres_busy_sessions =
    "SELECT pid::text, (extract(epoch FROM clock_timestamp() - query_start) * 1000)::int8::text, "
    "coalesce(wait_event, '') FROM pg_stat_activity WHERE usename = session_user AND datname = current_database() AND "
    "pid <> pg_backend_pid() AND state = 'active' AND wait_event_type IS DISTINCT FROM 'Client' AND "
    "(wait_event = 'SyncRep' OR query ~* 'commit|idempotent_|trace_id')";
constexpr const char* mysql_busy_sessions =
    "SELECT CAST(id AS CHAR), CAST(time * 1000 AS CHAR), COALESCE(state, '') FROM information_schema.processlist WHERE "
    "state LIKE '%semi-sync ACK%' OR (id <> CONNECTION_ID() AND db = DATABASE() AND "
    "command IN ('Query', 'Execute') AND COALESCE(state, '') NOT IN ('Writing to net', 'Sending to client') AND "
    "(info LIKE '%commit%' OR info LIKE '%idempotent%' OR info LIKE '%trace_id%'))";

// Both select the process, the seconds for which it has been idle, and its client.
std::string postgres_idle_transactions(const std::string& table) {
    return "SELECT pid::text, extract(epoch FROM now() - state_change)::int8::text, coalesce(host(client_addr), "
           "'a local socket') FROM pg_stat_activity a WHERE datname = current_database() AND state LIKE 'idle in "
           "transaction%' AND state_change < now() - interval '5 seconds' AND EXISTS (SELECT FROM pg_locks l WHERE "
           "l.pid = a.pid AND l.relation = to_regclass('\"" +
           table + "\"') AND l.mode IN ('RowExclusiveLock', 'RowShareLock')) ORDER BY state_change LIMIT 5";
}
constexpr const char* mysql_idle_transactions =
    "SELECT CAST(p.id AS CHAR), CAST(p.time AS CHAR), p.host FROM information_schema.innodb_trx t JOIN "
    "information_schema.processlist p ON p.id = t.trx_mysql_thread_id WHERE p.db = DATABASE() AND p.command = 'Sleep' "
    "AND p.time >= 5 AND t.trx_rows_modified > 0 ORDER BY p.time DESC LIMIT 5";

BusySession busy_session(ServerFamily family, const std::array<std::string, 3>& row) {
    const auto& [process, age, waits_for] = row;
    BusySession session{std::chrono::milliseconds(base::parse_number<std::int64_t>(age).value_or(0))};
    const std::string which = " (server process " + process + (waits_for.empty() ? "" : ", " + waits_for) + ")";
    const std::string view = family == ServerFamily::postgres ? "pg_stat_activity" : "SHOW PROCESSLIST";
    session.explains_others = true;
    if (waits_for == "SyncRep") {
        session.cause = {"a commit waits for the synchronous standby" + which,
                         "check the standby and its network in pg_stat_replication; do not cancel the commit"};
    } else if (waits_for.find("semi-sync") != std::string::npos) {
        session.cause = {"a commit waits for the semi-synchronous replica" + which,
                         "check the replica and its network with SHOW STATUS LIKE 'Rpl_semi_sync%'; do not kill the "
                         "commit"};
    } else if (waits_for.starts_with("WAL") || waits_for.starts_with("Wal")) {
        session.cause = {"a commit waits for the disk" + which, "check the load and the latency of the server's disk"};
    } else {
        session.cause = {"the server is still running a commit or a statement" + which,
                         "look at " + view + ", and check the server's load, disk, locks and replicas"};
        session.explains_others = false;
    }
    return session;
}

/// The server has refused the query, for example because the view was closed to this user.
bool hides_sessions(const Error& error) {
    return error.kind() == ErrorKind::misconfigured || error.kind() == ErrorKind::internal;
}

}  // namespace

SessionWatch::Ask ask_for_busy_sessions(ServerFamily family, ActivityQuery query) {
    std::string sql =
        family == ServerFamily::postgres ? std::string(as_login) + postgres_busy_sessions : mysql_busy_sessions;
    return [family, query = std::move(query),
            sql = std::move(sql)](Deadline deadline) -> Result<std::vector<BusySession>> {
        const auto rows = query(sql, deadline);
        std::vector<BusySession> sessions;
        if (!rows) return hides_sessions(rows.error()) ? Result(sessions) : rows.error();
        for (const auto& row : *rows) sessions.push_back(busy_session(family, row));
        return sessions;
    };
}

Result<std::vector<protocol::IdleTransaction>> find_idle_transactions(ServerFamily family, const std::string& table,
                                                                      const ActivityQuery& query, Deadline deadline) {
    const bool postgres = family == ServerFamily::postgres;
    const auto rows =
        query(postgres ? as_login + postgres_idle_transactions(table) : mysql_idle_transactions, deadline);
    if (!rows && !postgres)
        return Error(rows.error().kind(), rows.error().message(), rows.error().detail(),
                     "as an administrator, find the oldest trx_mysql_thread_id in information_schema.innodb_trx, and "
                     "KILL it if its client is gone; with the PROCESS privilege, Nebis names it itself");
    if (!rows) return rows.error();
    std::vector<protocol::IdleTransaction> idle;
    for (const auto& [process, seconds, client] : *rows) {
        std::string description = "server process ";
        description.append(process).append(" has been idle in a transaction for ").append(seconds);
        idle.push_back({description.append(" s; its client is ").append(client),
                        postgres ? "SELECT pg_terminate_backend(" + process + ")" : "KILL " + process});
    }
    return idle;
}

}  // namespace nebis::driver
