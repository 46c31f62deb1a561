// SPDX-License-Identifier: Apache-2.0
#include "statements.hpp"

#include "client/codec.hpp"
#include "sql/archive_options.hpp"

#include <array>
#include <string_view>

/// Batch statements avoid waiting in three ways. They never insert a key that has a row, because the INSERT would wait
/// for any transaction that is changing it. They insert a new key only if its advisory lock is free. They change a row
/// only after FOR UPDATE SKIP LOCKED. To avoid deadlocks, they all process a batch in its given order, which is key
/// order. The sessions' planner settings force nested loops, which preserve that order.
namespace nebis::postgres {
namespace {

struct Text {
    const char* name;
    std::string_view sql;
};

// In the order of `Sql`. `text_of` replaces the placeholders, among them:
//   @, $archive       the quoted table and the quoted archive
//   $table            the table's unquoted name
//   $columns, $names  a record's columns, as a select list and as plain names
//   $told             $columns, with NULL bodies unless the request hash equals g.request_hash
//   $turn             tries the table's maintenance lock, which is held until the transaction ends
//   $micros, $millis  the server's current time, not the transaction's start time
constexpr std::array texts{
    Text{"open_transaction", "BEGIN ISOLATION LEVEL READ COMMITTED"},
    Text{"commit", "COMMIT"},
    Text{"roll_back", "ROLLBACK"},
    Text{"timeouts",
         "SELECT set_config('statement_timeout', $1::int8::text, false), set_config('lock_timeout', $2::int8::text, "
         "false)"},
    // Behind a pooler, one of these two follows every BEGIN.
    Text{"pin_batch",
         "SELECT set_config('statement_timeout', $1::int8::text, true), set_config('lock_timeout', $2::int8::text, "
         "true), $safety, $own_plans"},
    Text{"pin_atomic", "SELECT $safety"},
    // A row lock is written to the WAL, so its commit waits until the standby has every earlier commit.
    Text{"await_standby", "SELECT FROM idempotent_meta LIMIT 1 FOR KEY SHARE"},
    Text{"now", "SELECT $millis"},
    // If a key got its row after the statement started, the insert is still attempted and the unique index rejects it,
    // after waiting for at most one commit. The clock is read after the advisory lock is taken. The version floor comes
    // from the statement's snapshot. A row deleted since then has a version below the clock, unless the clock stepped
    // back at that moment.
    Text{"insert_new",
         "INSERT INTO @ AS r (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, "
         "expire_time, create_time, update_time, instance, request_body) "
         "SELECT n.trace_id, n.biz_type, n.status, greatest(n.micros, (SELECT value + 1 FROM idempotent_meta WHERE "
         "name = '$table/version_floor')), n.owner, 1, n.request_hash, n.lease_end, greatest(n.millis + n.retention, "
         "n.lease_end), n.millis, n.millis, n.instance, n.request_body "
         "FROM (SELECT t.*, CASE WHEN t.status = 5 THEN 0 ELSE t.millis + t.lease END AS lease_end "
         "FROM (SELECT c.*, c.micros / 1000 AS millis FROM (SELECT g.*, $micros AS micros "
         "FROM (SELECT g.* FROM (SELECT unnest($1::bytea[]), unnest($2::text[]), unnest($3::int8[]), "
         "unnest($4::bytea[]), unnest($5::bytea[]), unnest($6::int8[]), unnest($7::int8[]), unnest($8::int8[]), "
         "unnest($9::text[]), unnest($10::bytea[])) AS g(trace_id, biz_type, status, owner, request_hash, "
         "lease, retention, not_after, instance, request_body) "
         "WHERE NOT EXISTS (SELECT FROM @ e WHERE e.trace_id = g.trace_id) OFFSET 0) g "
         "WHERE pg_try_advisory_xact_lock(hashtextextended('$table/' || encode(g.trace_id, 'hex'), 0)) OFFSET 0) c) t) "
         "n "
         "WHERE n.not_after = 0 OR n.millis <= n.not_after "
         "ON CONFLICT (trace_id) DO NOTHING RETURNING r.trace_id, r.version, r.update_time"},
    // `insert_new` for a batch with journals. Its last column says whether the row's journal was written.
    Text{"insert_steps",
         "WITH claimed AS ($insert_new), held AS MATERIALIZED (SELECT g.*, c.update_time AS now FROM "
         "unnest($11::bytea[], $12::bytea[], $13::int8[], $14::bytea[], $15::bytea[], $16::int8[]) AS g(step, "
         "trace_id, version, owner, response, retention) JOIN claimed c ON c.trace_id = g.step JOIN @ r ON r.trace_id "
         "= g.trace_id WHERE r.version = g.version AND r.owner = g.owner AND r.status + 0 = 0 FOR UPDATE OF r SKIP "
         "LOCKED), written AS (UPDATE @ r SET response_body = g.response, update_time = g.now, expire_time = "
         "greatest(g.now + g.retention, r.lease_expire_time) FROM held g WHERE r.trace_id = g.trace_id RETURNING "
         "g.step) SELECT c.*, (c.trace_id IN (SELECT step FROM written))::int4::int8 FROM claimed c"},
    Text{"lock",
         "SELECT g.n, 0::int8, $told FROM unnest($1::bytea[], $2::bytea[]) WITH ORDINALITY AS g(trace_id, "
         "request_hash, n) "
         "JOIN @ r ON r.trace_id = g.trace_id FOR UPDATE OF r SKIP LOCKED"},
    Text{
        "take",
        "UPDATE @ r SET biz_type = g.biz_type, status = g.status, version = g.version, owner = g.owner, attempts = "
        "g.attempts, request_hash = g.request_hash, lease_expire_time = g.lease_end, expire_time = g.retention_end, "
        "create_time = CASE WHEN g.attempts = 1 THEN g.now ELSE r.create_time END, update_time = g.now, instance = "
        "g.instance, request_body = g.request_body, outcome_ref = '', response_body = NULL "
        "FROM unnest($1::bytea[], $2::text[], $3::int8[], $4::int8[], $5::bytea[], $6::int8[], $7::bytea[], "
        "$8::int8[], $9::int8[], $10::int8[], $11::text[], $12::bytea[], $13::int8[], $14::bytea[]) WITH ORDINALITY AS "
        "g(trace_id, biz_type, status, version, owner, attempts, request_hash, lease_end, retention_end, now, "
        "instance, "
        "request_body, old_version, old_owner, n) "
        "WHERE r.trace_id = g.trace_id AND r.version = g.old_version AND r.owner = g.old_owner RETURNING g.n"},
    Text{"lapse",
         "UPDATE @ r SET status = 4, update_time = g.now FROM unnest($1::bytea[], $2::int8[], $3::bytea[], $4::int8[]) "
         "WITH ORDINALITY AS g(trace_id, version, owner, now, n) WHERE r.trace_id = g.trace_id AND r.version = "
         "g.version "
         "AND r.owner = g.owner AND r.status = 0 RETURNING g.n"},
    // The locking subquery returns the row's ctid, so the key is looked up only once. A row that changed after the
    // statement started is skipped.
    Text{"finish",
         "UPDATE @ r SET status = g.status, response_body = g.response, lease_expire_time = CASE WHEN g.status = 0 "
         "THEN r.lease_expire_time ELSE g.now END, expire_time = CASE WHEN g.status = 0 THEN greatest(g.now + "
         "g.retention, r.lease_expire_time) ELSE g.now + g.retention END, update_time = g.now, owner = g.new_owner, "
         "outcome_ref = CASE WHEN g.outcome_ref = '' THEN r.outcome_ref ELSE g.outcome_ref END "
         "FROM (SELECT unnest($1::bytea[]), unnest($2::int8[]), unnest($3::bytea[]), unnest($4::int8[]), "
         "unnest($5::int8[]), unnest($6::bytea[]), unnest($7::int8[]), unnest($8::bytea[]), unnest($9::text[]), "
         "generate_series(1, cardinality($1::bytea[])::int8), $millis) "
         "AS g(trace_id, version, owner, froms, status, response, retention, new_owner, outcome_ref, n, now) "
         "WHERE r.ctid = (SELECT h.ctid FROM @ h WHERE h.trace_id = g.trace_id "
         "AND h.version = g.version AND h.owner = g.owner "
         "AND h.status BETWEEN 0 AND 5 AND (g.froms >> h.status::int4) & 1 = 1 FOR UPDATE SKIP LOCKED) "
         "AND r.owner = g.owner RETURNING g.n, g.now"},
    // For rows that `finish` skipped. It is run for one row at a time and waits for at most the lock timeout.
    Text{
        "finish_waiting",
        "UPDATE @ r SET status = g.status, response_body = g.response, lease_expire_time = CASE WHEN g.status = 0 THEN "
        "r.lease_expire_time ELSE $millis END, expire_time = CASE WHEN g.status = 0 THEN greatest($millis + "
        "g.retention, r.lease_expire_time) ELSE $millis + g.retention END, update_time = $millis, owner = g.new_owner, "
        "outcome_ref = CASE WHEN g.outcome_ref = '' THEN r.outcome_ref ELSE g.outcome_ref END "
        "FROM unnest($1::bytea[], $2::int8[], $3::bytea[], $4::int8[], $5::int8[], $6::bytea[], $7::int8[], "
        "$8::bytea[], $9::text[]) WITH ORDINALITY AS g(trace_id, version, owner, froms, status, response, retention, "
        "new_owner, outcome_ref, n) WHERE r.trace_id = g.trace_id AND r.version = g.version AND r.owner = g.owner AND "
        "r.status BETWEEN 0 AND 5 AND (g.froms >> r.status::int4) & 1 = 1 RETURNING g.n, r.update_time"},
    Text{"renew",
         "WITH held AS MATERIALIZED (SELECT g.*, $millis AS now FROM unnest($1::bytea[], $2::int8[], $3::bytea[], "
         "$4::int8[], $5::int8[]) WITH ORDINALITY AS g(trace_id, version, owner, lease, ask, n) JOIN @ r ON r.trace_id "
         "= "
         "g.trace_id WHERE r.version = g.version AND r.owner = g.owner AND CASE WHEN g.ask = 0 THEN r.status = 0 ELSE "
         "r.status = 4 AND r.lease_expire_time <= $millis END FOR UPDATE OF r SKIP LOCKED) "
         "UPDATE @ r SET lease_expire_time = g.now + g.lease, expire_time = greatest(r.expire_time, g.now + g.lease), "
         "update_time = g.now FROM held g WHERE r.trace_id = g.trace_id RETURNING g.n, g.now"},
    // Checks the rows that `renew` skipped. If such a row is still ours, it was locked and counts as active.
    Text{"still_mine",
         "SELECT g.n, $millis, r.trace_id IS NOT NULL FROM unnest($1::bytea[], $2::int8[], $3::bytea[], $4::int8[], "
         "$5::int8[]) WITH ORDINALITY AS g(trace_id, version, owner, lease, ask, n) LEFT JOIN @ r ON r.trace_id = "
         "g.trace_id AND r.version = g.version AND r.owner = g.owner AND CASE WHEN g.ask = 0 THEN r.status = 0 ELSE "
         "r.status = 4 AND r.lease_expire_time <= $millis END"},
    Text{"find",
         "SELECT g.n, $millis, $columns FROM unnest($1::bytea[]) WITH ORDINALITY AS g(trace_id, n) LEFT JOIN @ r ON "
         "r.trace_id = g.trace_id"},
    Text{"look",
         "SELECT g.n, $millis, $told FROM unnest($1::bytea[], $2::bytea[]) WITH ORDINALITY AS g(trace_id, "
         "request_hash, n) LEFT JOIN @ r ON r.trace_id = g.trace_id"},
    // Follows `insert_new` in its round trip, and leaves out the rows that it has inserted.
    Text{"look_at_others",
         "SELECT g.n, $millis, $told FROM unnest($1::bytea[], $2::bytea[], $3::bytea[]) WITH ORDINALITY AS g(trace_id, "
         "request_hash, owner, n) JOIN @ r ON r.trace_id = g.trace_id AND r.owner <> g.owner"},
    // A lease of 0 means "until the retention ends". The clock is read in a subquery, or no index could be used.
    Text{"recover",
         "WITH clock AS MATERIALIZED (SELECT $millis AS now), due AS MATERIALIZED (SELECT r.trace_id FROM @ r WHERE "
         "(SELECT $turn) AND r.status = 0 AND r.lease_expire_time <= (SELECT least(now, $4::int8) FROM clock) AND "
         "(r.lease_expire_time > 0 OR (r.expire_time "
         "> 0 AND r.expire_time <= (SELECT now FROM clock))) AND r.update_time <= (SELECT now FROM clock) - $1::int8 "
         "AND "
         "($2::text = '' OR r.instance = $2::text) ORDER BY r.lease_expire_time LIMIT $3::int8 FOR UPDATE OF r SKIP "
         "LOCKED) UPDATE @ r SET status = 4, update_time = (SELECT now FROM clock) FROM due d WHERE r.trace_id = "
         "d.trace_id RETURNING 0::int8, r.update_time, $columns"},
    // Returns the number of PROCESSING rows, how many of them have expired, and the time until the last lease ends.
    Text{"leases",
         "WITH clock AS MATERIALIZED (SELECT $millis AS now) SELECT count(*), count(*) FILTER (WHERE "
         "r.lease_expire_time <= c.now AND (r.lease_expire_time > 0 OR (r.expire_time > 0 AND r.expire_time <= "
         "c.now))), coalesce(max(CASE WHEN r.lease_expire_time > 0 THEN r.lease_expire_time ELSE r.expire_time END - "
         "c.now), 0)::int8 FROM @ r CROSS JOIN clock c WHERE r.status = 0"},
    // Counts open rows by operation and status, with each group's lowest version. One more row (status -1) gives how
    // long the oldest expired row is overdue for clean-up.
    Text{
        "backlog",
        "WITH clock AS MATERIALIZED (SELECT $millis AS now), open AS ((SELECT r.biz_type, r.status, r.version FROM @ r "
        "WHERE r.status = 0 ORDER BY r.lease_expire_time LIMIT $1::int8) UNION ALL (SELECT r.biz_type, r.status, "
        "r.version FROM @ r WHERE r.status = 4 ORDER BY r.lease_expire_time LIMIT $1::int8)) "
        "SELECT o.biz_type, o.status::int8, count(*), min(o.version), (SELECT now FROM clock) FROM open o GROUP BY "
        "o.biz_type, o.status UNION ALL SELECT '', -1, 0, (SELECT now FROM clock) - (SELECT r.expire_time FROM @ r "
        "WHERE r.status <> 0 AND r.status <> 4 ORDER BY r.expire_time LIMIT 1) - $2::int8, (SELECT now FROM clock)"},
    Text{
        "clean",
        "WITH clock AS MATERIALIZED (SELECT $millis AS now), turn AS MATERIALIZED (SELECT $turn AS ours), due AS "
        "MATERIALIZED (SELECT r.trace_id FROM @ r WHERE (SELECT ours FROM turn) AND r.status <> 0 AND r.status <> 4 "
        "AND r.status BETWEEN 0 AND 5 AND r.expire_time <= (SELECT now FROM clock) "
        "ORDER BY r.expire_time LIMIT $1::int8 FOR UPDATE OF r SKIP LOCKED), gone AS (DELETE FROM @ r USING due d "
        "WHERE "
        "r.trace_id = d.trace_id RETURNING r.version), floor AS (INSERT INTO idempotent_meta AS m (name, value) SELECT "
        "'$table/version_floor', least(max(version), 4611686018427387904) FROM gone HAVING count(*) > 0 ON CONFLICT "
        "(name) DO UPDATE SET value = greatest(m.value, excluded.value)) SELECT count(*), (SELECT ours FROM "
        "turn)::int::int8 "
        "FROM gone"},
    Text{
        "purge",
        "WITH gone AS (DELETE FROM @ r USING unnest($1::bytea[], $2::int8[]) WITH ORDINALITY AS g(trace_id, version, "
        "n) WHERE r.trace_id = g.trace_id AND r.version = g.version RETURNING g.n, r.version), floor "
        "AS (INSERT INTO idempotent_meta AS m (name, value) SELECT '$table/version_floor', least(max(version), "
        "4611686018427387904) FROM gone HAVING count(*) > 0 ON CONFLICT (name) DO UPDATE SET value = greatest(m.value, "
        "excluded.value)) SELECT n FROM gone"},
    Text{"page",
         "SELECT 0::int8, $millis, $columns FROM @ r WHERE r.trace_id > $1::bytea ORDER BY r.trace_id LIMIT $2::int8"},
    Text{"rewrite",
         "WITH held AS MATERIALIZED (SELECT g.* FROM unnest($1::bytea[], $2::int8[], $3::bytea[], $4::int8[], "
         "$5::int8[], $6::bytea[], $7::bytea[]) WITH ORDINALITY AS g(trace_id, version, owner, status, update_time, "
         "request, response, n) JOIN @ r ON r.trace_id = g.trace_id WHERE r.version = g.version AND r.owner = g.owner "
         "AND r.status = g.status AND r.update_time = g.update_time FOR UPDATE OF r SKIP LOCKED) "
         "UPDATE @ r SET request_body = g.request, response_body = g.response FROM held g WHERE r.trace_id = "
         "g.trace_id AND r.version = g.version RETURNING g.n"},
    Text{"read_rule", "SELECT digest FROM idempotent_key_rule WHERE operation = $1::text"},
    Text{"keep_rule",
         "INSERT INTO idempotent_key_rule AS k (operation, digest, update_time) VALUES ($1::text, $2::bytea, $millis) "
         "ON "
         "CONFLICT (operation) DO UPDATE SET digest = excluded.digest, update_time = excluded.update_time WHERE "
         "$3::int8 "
         "= 1"},
    // Like `clean`, but moves the rows to the archive. A conflict there can only be an earlier copy of the same row.
    Text{"archive",
         "WITH clock AS MATERIALIZED (SELECT $millis AS now), turn AS MATERIALIZED (SELECT $turn AS ours), due AS "
         "MATERIALIZED (SELECT r.trace_id FROM @ r WHERE (SELECT ours FROM turn) AND r.status <> 0 AND r.status <> 4 "
         "AND r.status BETWEEN 0 AND 5 AND r.expire_time <= (SELECT now FROM clock) - $2::int8 "
         "ORDER BY r.expire_time LIMIT $1::int8 FOR UPDATE OF r SKIP LOCKED), gone AS (DELETE FROM @ r USING due d "
         "WHERE r.trace_id = d.trace_id RETURNING $columns), kept AS (INSERT INTO $archive ($names) SELECT $names FROM "
         "gone ON CONFLICT DO NOTHING), floor AS (INSERT INTO idempotent_meta AS m (name, value) SELECT "
         "'$table/version_floor', least(max(version), 4611686018427387904) FROM gone HAVING count(*) > 0 ON CONFLICT "
         "(name) DO UPDATE SET value = greatest(m.value, excluded.value)) SELECT count(*), (SELECT ours FROM "
         "turn)::int::int8 FROM gone"},
    Text{"forget",
         "WITH clock AS MATERIALIZED (SELECT $millis AS now), turn AS MATERIALIZED (SELECT $turn AS ours), due AS "
         "MATERIALIZED (SELECT a.trace_id, a.version FROM $archive a WHERE (SELECT ours FROM turn) AND a.expire_time "
         "<= (SELECT now FROM clock) - $2::int8 ORDER BY a.expire_time LIMIT $1::int8), gone AS (DELETE FROM $archive "
         "a USING due d WHERE a.trace_id = d.trace_id AND a.version = d.version RETURNING 1) SELECT count(*), (SELECT "
         "ours FROM turn)::int::int8 FROM gone"},
    Text{"page_archive",
         "SELECT 0::int8, $millis, $columns FROM @ r WHERE (r.trace_id, r.version) > ($1::bytea, $2::int8) ORDER BY "
         "r.trace_id, r.version LIMIT $3::int8"},
    Text{"open_atomic", "BEGIN ISOLATION LEVEL READ COMMITTED READ WRITE"},
    // A commit must read a WITH HOLD cursor to its end, and reading this one fails. The server therefore rejects a
    // COMMIT by the body and rolls back. Writes after that, or after a ROLLBACK, fail too, because a direct session is
    // read-only outside `open_atomic`. `unguard` fails in any other transaction, because the cursor does not exist.
    Text{"guard",
         "DECLARE nebis_guard NO SCROLL CURSOR WITH HOLD FOR SELECT current_setting('nebis: the body must not end the "
         "transaction')"},
    Text{"unguard", "CLOSE nebis_guard"},
    // With the application's planner settings, our statements could be planned once for a small table and then scan it
    // on every request. Batch statements need all of `own_plans`. Single-key statements have no joins, so they only
    // need `enable_seqscan` off.
    Text{"own_plans", "SELECT $own_plans"},
    // The body may have changed its role and search path. This saves them and switches to the connection's own.
    // `finish_mine` restores the body's values for deferred triggers.
    Text{"own_identity",
         "SELECT set_config('nebis.role', current_setting('role'), true), set_config('nebis.search_path', "
         "current_setting('search_path'), true), set_config('role', $1::text, true), set_config('search_path', "
         "$2::text, true), set_config('enable_seqscan', 'off', true)"},
    Text{"own_settings", "SELECT $own_settings"},
    Text{"body_settings", "SELECT $body_timeouts, $business_plans"},
    // The transaction is idle while a step waits for its provider.
    Text{"steps_settings",
         "SELECT $body_timeouts, $business_plans, set_config('idle_in_transaction_session_timeout', $1::int8::text, "
         "true)"},
    // Waits for the advisory lock that `insert_new` only tries. Once it is held, the previous holder's transaction has
    // ended and the insert need not wait. The WHERE clause runs first and sets the timeouts. They limit this wait, and
    // the insert's wait for a session that inserts without the lock.
    Text{"wait_for_key",
         "SELECT pg_advisory_xact_lock(hashtextextended('$table/' || encode($3::bytea, 'hex'), 0)) WHERE "
         "num_nulls($own_settings) = 0"},
    // `insert_new` for one key whose lock is held. Starting the batch plan would cost the server more than the write.
    // This statement and the next switch to the body's settings once they have the row.
    Text{"insert_mine",
         "INSERT INTO @ AS r (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, "
         "expire_time, create_time, update_time, instance, request_body) "
         "SELECT $2::bytea, $3::text, 0, greatest(micros, (SELECT value + 1 FROM idempotent_meta WHERE name = "
         "'$table/version_floor')), $4::bytea, 1, $5::bytea, micros / 1000 + $6::int8, micros / 1000 + $7::int8, "
         "micros / 1000, micros / 1000, $9::text, $10::bytea FROM (SELECT $micros AS micros) clock "
         "WHERE micros / 1000 <= $8::int8 AND NOT EXISTS (SELECT FROM @ e WHERE e.trace_id = $2::bytea) "
         "ON CONFLICT (trace_id) DO NOTHING RETURNING r.version, r.update_time, $body_timeouts, $business_scans"},
    Text{"lock_mine", "SELECT $body_timeouts, $business_scans FROM (SELECT FROM @ r WHERE $mine FOR UPDATE) locked"},
    // If no row matches, this divides by zero, so the server skips the COMMIT that follows in the pipeline.
    Text{"finish_mine",
         "WITH done AS (UPDATE @ r SET outcome_ref = CASE $1::int8 WHEN 4 THEN '$escaped' ELSE r.outcome_ref END, "
         "status = $1::int8, response_body = nullif($5::bytea, ''), (lease_expire_time, "
         "update_time, "
         "expire_time) = (SELECT now, now, now + $6::int8 FROM (SELECT $millis AS now) clock) WHERE $mine RETURNING 1) "
         "SELECT 1 / (EXISTS (SELECT FROM done))::int4, $business_scans, set_config('role', "
         "current_setting('nebis.role'), "
         "true), set_config('search_path', current_setting('nebis.search_path'), true)"},
    Text{"save_body", "SAVEPOINT nebis_body"},
    Text{"undo_body", "ROLLBACK TO SAVEPOINT nebis_body"},
    Text{"release_body", "RELEASE SAVEPOINT nebis_body"},
};

/// The planner settings that sessions override. An `atomic` body runs with the application's values.
constexpr std::array<const char*, 5> planner_settings{"enable_hashjoin", "enable_mergejoin", "enable_seqscan", "jit",
                                                      "plan_cache_mode"};

std::string set_config(const std::string& name, const std::string& value, Scope scope) {
    return "set_config('" + name + "', " + value + (scope == Scope::transaction ? ", true)" : ", false)");
}

/// Returns the `set_config` calls that switch to our planner settings, or back to the defaults (NULL).
std::string set_plans(bool own, Scope scope = Scope::transaction) {
    std::string calls;
    for (const std::string name : planner_settings) {
        if (!calls.empty()) calls += ", ";
        const std::string pinned = name == "plan_cache_mode" ? "'force_generic_plan'" : "'off'";
        calls += set_config(name, own ? pinned : "NULL", scope);
    }
    return calls;
}

/// Ensures that commits are durable, that the client gets the warning about an unreplicated commit, and that the server
/// releases the locks of a frozen client.
std::string set_safety(Scope scope) {
    return set_config(
               "synchronous_commit",
               "CASE current_setting('synchronous_commit') WHEN 'remote_apply' THEN 'remote_apply' ELSE 'on' END",
               scope) +
           ", " +
           set_config("client_min_messages", "replace(current_setting('client_min_messages'), 'error', 'warning')",
                      scope) +
           ", " + set_config("idle_in_transaction_session_timeout", "'10000'", scope);
}

void replace(std::string& text, std::string_view what, std::string_view with) {
    for (std::size_t at = 0; (at = text.find(what, at)) != std::string::npos; at += with.size())
        text.replace(at, what.size(), with);
}

/// A mismatched request never sees the stored bodies, so they are not fetched and their size does not slow it down.
std::string told_columns() {
    std::string columns(record_columns);
    for (const std::string body : {"r.request_body", "r.response_body"})
        replace(columns, body, "CASE WHEN r.request_hash = g.request_hash THEN " + body + " END");
    return columns;
}

bool is_for(Sql sql, Use use, bool pooled) noexcept {
    if (sql == Sql::pin_batch || sql == Sql::pin_atomic) return pooled;
    switch (use) {
        case Use::session: return sql < Sql::archive;
        case Use::archiving_session: return sql < Sql::page_archive;
        case Use::archive_rows: return sql < Sql::now || sql == Sql::page_archive || sql == Sql::rewrite;
        case Use::atomic: return sql < Sql::archive || sql >= Sql::open_atomic;
    }
    return false;
}

}  // namespace

const char* name_of(Sql sql) noexcept { return texts.at(static_cast<std::size_t>(sql)).name; }

std::string text_of(Sql sql, const std::string& table) {
    std::string text(texts.at(static_cast<std::size_t>(sql)).sql);
    replace(text, "$insert_new", texts.at(static_cast<std::size_t>(Sql::insert_new)).sql);
    replace(text, "@", '"' + table + '"');
    replace(text, "$archive", '"' + driver::archive_of(table) + '"');
    replace(text, "$turn", "pg_try_advisory_xact_lock(hashtextextended('nebis upkeep of $table', 0))");
    replace(text, "$table", table);
    replace(text, "$told", told_columns());
    replace(text, "$columns", record_columns);
    replace(text, "$names", record_names);
    replace(text, "$escaped", escaped_mark);
    replace(text, "$safety", set_safety(Scope::transaction));
    replace(text, "$own_plans", set_plans(true));
    replace(text, "$business_plans", set_plans(false));
    replace(text, "$own_settings",
            "set_config('statement_timeout', $1::int8::text, true), set_config('lock_timeout', $2::int8::text, true), "
            "set_config('enable_seqscan', 'off', true)");
    replace(text, "$body_timeouts",
            "set_config('statement_timeout', $1::int8::text, true), set_config('lock_timeout', '0', true)");
    replace(text, "$business_scans", "set_config('enable_seqscan', NULL, true)");
    // "+ 0" hides the status from the planner, which would otherwise choose the lease index while that is empty.
    replace(text, "$mine",
            "r.trace_id = $2::bytea AND r.version = $3::int8 AND r.owner = $4::bytea AND r.status + 0 IN (0, 4)");
    replace(text, "$millis", "($micros / 1000)");
    // `extract` uses slow numeric arithmetic. A double is precise enough for these microseconds until the year 2106.
    replace(text, "$micros", "(date_part('epoch', clock_timestamp()) * 1000000)::int8");
    return text;
}

std::vector<std::pair<Sql, std::string>> statements_of(const std::string& table, Use use, bool pooled) {
    std::vector<std::pair<Sql, std::string>> all;
    for (std::size_t i = 0; i < texts.size(); ++i) {
        const auto sql = static_cast<Sql>(i);
        if (is_for(sql, use, pooled)) all.emplace_back(sql, text_of(sql, table));
    }
    return all;
}

std::string pinned_settings(Scope scope) { return set_safety(scope) + ", " + set_plans(true, scope); }

// The planner settings that keep batches from deadlocking must not apply to the application's statements.
std::string atomic_settings() {
    std::string all;
    for (const std::string name : planner_settings) all += "RESET " + name + "; ";
    return all + "RESET TimeZone; SET default_transaction_read_only = on";
}

}  // namespace nebis::postgres
