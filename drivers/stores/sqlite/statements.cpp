// SPDX-License-Identifier: Apache-2.0
// The SQL of the record table. `@` is replaced by the table's name.
#include "errors.hpp"
#include "rows.hpp"

namespace nebis::sqlite {
namespace {

/// Usually more than the requests in flight. A row without an entry in `places_` is found through the index.
constexpr std::size_t places_kept = 1024;

std::string with_table(std::string_view sql, std::string_view table) {
    std::string out;
    for (const char c : sql) c == '@' ? out.append(table) : out.append(1, c);
    return out;
}

}  // namespace

Result<void> Rows::prepare(sqlite3* handle, const std::string& table, Part part) {
    handle_ = handle;
    floor_name_ = table + "/version_floor";
    const struct {
        Statement& statement;
        std::string_view sql;
    } all[] = {
        {insert_,
         "INSERT INTO @ (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, "
         "expire_time, create_time,"
         " update_time, instance, request_body) VALUES (?1, ?2, ?3, ?4, ?5, 1, ?6, ?7, ?8, ?9, ?9, ?10, ?11) ON "
         "CONFLICT (trace_id) DO NOTHING"},
        {insert_finished_,
         "INSERT INTO @ (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, "
         "expire_time, create_time,"
         " update_time, instance, request_body, response_body) VALUES (?1, ?2, ?3, ?4, ?5, 1, ?6, ?7, ?8, ?9, ?7, ?10, "
         "?11, ?12) ON CONFLICT (trace_id) DO NOTHING"},
        {select_,
         "SELECT biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, "
         "create_time, update_time, instance, outcome_ref, iif(?2 IS NULL OR request_hash = ?2, request_body, NULL),"
         " iif(?2 IS NULL OR request_hash = ?2, response_body, NULL) FROM @ WHERE trace_id = ?1"},
        {take_,
         "UPDATE @ SET biz_type = ?2, status = ?3, version = ?4, owner = ?5, attempts = ?6, request_hash = ?7, "
         "lease_expire_time = ?8,"
         " expire_time = ?9, create_time = iif(?6 = 1, ?10, create_time), update_time = ?10, instance = ?11, "
         "request_body = ?12,"
         " outcome_ref = '', response_body = NULL WHERE trace_id = ?1"},
        {lapse_, "UPDATE @ SET status = 4, update_time = ?2 WHERE trace_id = ?1"},
        // Text compares greater than every number, so `status <= 5` excludes a status that is not a number.
        {finish_,
         "UPDATE @ SET status = ?5, response_body = ?6, lease_expire_time = ?7, expire_time = ?8, update_time = ?7"
         " WHERE trace_id = ?1 AND version = ?2 AND owner = ?3 AND status <= 5 AND (?4 >> status) & 1"},
        {finish_there_,
         "UPDATE @ SET status = ?5, response_body = ?6, lease_expire_time = ?7, expire_time = ?8, update_time = ?7"
         " WHERE rowid = ?9 AND trace_id = ?1 AND version = ?2 AND owner = ?3 AND status <= 5 AND (?4 >> status) & 1"},
        {finish_more_,
         "UPDATE @ SET status = ?5, response_body = ?6, lease_expire_time = iif(?5 = 0, lease_expire_time, ?7),"
         " expire_time = iif(?5 = 0, max(?8, lease_expire_time), ?8), update_time = ?7, owner = ?9,"
         " outcome_ref = iif(?10 = '', outcome_ref, ?10)"
         " WHERE trace_id = ?1 AND version = ?2 AND owner = ?3 AND status <= 5 AND (?4 >> status) & 1"},
        {renew_,
         "UPDATE @ SET lease_expire_time = ?4, expire_time = max(expire_time, ?4), update_time = ?5"
         " WHERE trace_id = ?1 AND version = ?2 AND owner = ?3 AND status = 0"},
        {ask_,
         "UPDATE @ SET lease_expire_time = ?4, expire_time = max(expire_time, ?4), update_time = ?5"
         " WHERE trace_id = ?1 AND version = ?2 AND owner = ?3 AND status = 4 AND lease_expire_time <= ?5"},
        {holds_, "SELECT 1 FROM @ WHERE trace_id = ?1 AND version = ?2 AND owner = ?3 AND (status = 0 OR status = 4)"},
        // A lease of 0 means "until the retention ends".
        {find_overdue_,
         "SELECT trace_id, lease_expire_time - update_time FROM @ WHERE status = 0 AND lease_expire_time <= ?1"
         " AND (lease_expire_time > 0 OR (expire_time > 0 AND expire_time <= ?1)) AND update_time <= ?2 AND (?3 = '' "
         "OR instance = ?3)"
         " ORDER BY lease_expire_time LIMIT ?4"},
        {count_leases_,
         "SELECT count(*), count(CASE WHEN lease_expire_time <= ?1 AND (lease_expire_time > 0 OR (expire_time > 0 AND "
         "expire_time <= ?1)) THEN 1 END), coalesce(max(CASE WHEN lease_expire_time > 0 THEN lease_expire_time ELSE "
         "expire_time END) - ?1, 0) FROM @ WHERE status = 0"},
        {count_open_,
         "SELECT biz_type, status, count(*), min(version) FROM ("
         "SELECT * FROM (SELECT biz_type, status, version FROM @ WHERE status = 0 ORDER BY lease_expire_time LIMIT ?1)"
         " UNION ALL "
         "SELECT * FROM (SELECT biz_type, status, version FROM @ WHERE status = 4 ORDER BY lease_expire_time LIMIT ?1))"
         " GROUP BY biz_type, status"},
        {find_expired_,
         "SELECT rowid, version, expire_time FROM @ WHERE status != 0 AND status != 4 AND status BETWEEN 0 AND 5 AND "
         "expire_time <= "
         "?1 ORDER BY expire_time LIMIT ?2"},
        {remove_, "DELETE FROM @ WHERE rowid = ?1"},
        {purge_, "DELETE FROM @ WHERE trace_id = ?1 AND version = ?2"},
        {list_, "SELECT trace_id FROM @ WHERE trace_id > ?1 ORDER BY trace_id LIMIT ?2"},
        {rewrite_,
         "UPDATE @ SET request_body = ?6, response_body = ?7 WHERE trace_id = ?1 AND version = ?2 AND owner = ?3"
         " AND status = ?4 AND update_time = ?5"},
        {read_floor_, "SELECT value FROM idempotent_meta WHERE name = ?1"},
        {raise_floor_,
         "INSERT INTO idempotent_meta (name, value) VALUES (?1, ?2) ON CONFLICT (name) DO UPDATE SET value = "
         "max(value, excluded.value)"},
        {read_rule_, "SELECT digest FROM idempotent_key_rule WHERE operation = ?1"},
        {keep_rule_,
         "INSERT INTO idempotent_key_rule (operation, digest, update_time) VALUES (?1, ?2, ?3)"
         " ON CONFLICT (operation) DO UPDATE SET digest = excluded.digest, update_time = excluded.update_time WHERE "
         "?4"},
    };
    for (const auto& [statement, sql] : all) {
        if (part == Part::finish && &statement != &finish_ && &statement != &select_) continue;
        if (code_ = statement.prepare(handle, with_table(sql, table)); code_ != SQLITE_OK)
            return error_of(handle, "use the record table");
    }
    if (part == Part::all) places_.resize(places_kept);
    return {};
}

}  // namespace nebis::sqlite
