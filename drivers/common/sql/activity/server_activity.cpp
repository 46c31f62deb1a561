// SPDX-License-Identifier: Apache-2.0
#include "sql/activity/server_activity.hpp"

#include "base/digest.hpp"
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

// Both select the process, how long it has been idle and its client, and when its transaction began.
std::string postgres_idle_transactions(const std::string& table, const std::string& condition = "true") {
    return std::string(as_login) +
           "SELECT pid::text, concat(extract(epoch FROM now() - state_change)::int8, ' s; its client is ', "
           "coalesce(host(client_addr), 'a local socket')), to_json(xact_start) #>> '{}' FROM pg_stat_activity a WHERE "
           "datname = current_database() AND state LIKE 'idle in transaction%' AND state_change < now() - interval "
           "'5 seconds' AND EXISTS (SELECT FROM pg_locks l WHERE l.pid = a.pid AND l.relation = to_regclass('\"" +
           table + "\"') AND l.mode IN ('RowExclusiveLock', 'RowShareLock')) AND " + condition +
           " ORDER BY state_change LIMIT 5";
}
constexpr const char* mysql_idle_transactions =
    "SELECT CAST(p.id AS CHAR), CONCAT(p.time, ' s; its client is ', p.host), '' FROM information_schema.innodb_trx t "
    "JOIN information_schema.processlist p ON p.id = t.trx_mysql_thread_id WHERE p.db = DATABASE() AND "
    "p.command = 'Sleep' AND p.time >= 5 AND t.trx_rows_modified + t.trx_rows_locked > 0 ORDER BY p.time DESC LIMIT 5";

constexpr const char* how_to_find_holder =
    "end none of them on a guess; \"A lost client locks a record\" in docs/operate/deploy.md shows how to find the "
    "one that holds the lock";

std::string describe_idle(const ActivityRows::value_type& row) {
    return "server process " + row[0] + " has been idle in a transaction for " + row[1];
}

/// A locked row has the id of its holder's transaction, unless it was locked behind a savepoint. A new key has an
/// advisory lock. The statement names the transaction too, because behind a pooler its process goes on to serve others.
std::optional<protocol::LockHolder> certain_postgres_holder(const std::string& table, std::string_view trace_id,
                                                            const ActivityQuery& query, Deadline deadline) {
    const std::string key = base::to_hex({reinterpret_cast<const unsigned char*>(trace_id.data()), trace_id.size()});
    // This is a query of its own, because the login may need its role to read the table.
    const auto row = query("/*NO LOAD BALANCE*/ SELECT xmax::text, '', '' FROM \"" + table +
                               "\" WHERE trace_id = decode('" + key + "', 'hex')",
                           deadline);
    const std::string row_locker = row && !row->empty() ? row->front()[0] : "";
    const std::string holds_lock =
        "EXISTS (SELECT FROM pg_locks l WHERE l.pid = a.pid AND l.granted AND (l.transactionid::text = '" + row_locker +
        "' OR l.locktype = 'advisory' AND ((l.classid::int8 << 32) | l.objid::int8) = hashtextextended('" + table +
        "/" + key + "', 0)))";
    const auto holders = query(postgres_idle_transactions(table, holds_lock), deadline);
    if (!holders || holders->size() != 1) return std::nullopt;
    const auto& holder = holders->front();
    return protocol::LockHolder{describe_idle(holder),
                                "if that client is gone, end its transaction: SELECT pg_terminate_backend(pid) FROM "
                                "pg_stat_activity WHERE pid = " +
                                    holder[0] + " AND xact_start = '" + holder[2] + "'"};
}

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

Result<std::optional<protocol::LockHolder>> ask_for_lock_holder(ServerFamily family, const std::string& table,
                                                                std::string_view trace_id, const ActivityQuery& query,
                                                                Deadline deadline) {
    const bool postgres = family == ServerFamily::postgres;
    const auto idle = query(postgres ? postgres_idle_transactions(table) : mysql_idle_transactions, deadline);
    if (!idle && !postgres)
        return Error(idle.error().kind(), idle.error().message(), idle.error().detail(),
                     "\"A lost client locks a record\" in docs/operate/deploy.md shows how to find the transaction; "
                     "with the PROCESS privilege, Nebis lists the candidates");
    if (!idle) return idle.error();
    if (idle->empty()) return std::optional<protocol::LockHolder>();
    // InnoDB shows who holds a row's lock only while a statement waits for it, which would block neighbouring keys.
    if (auto holder = postgres ? certain_postgres_holder(table, trace_id, query, deadline) : std::nullopt)
        return holder;
    std::string description = "the server does not show which; the candidates are:";
    for (const auto& row : *idle) description.append(" (").append(describe_idle(row)).append(")");
    return std::optional(protocol::LockHolder{std::move(description), how_to_find_holder});
}

}  // namespace nebis::driver
