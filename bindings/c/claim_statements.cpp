// SPDX-License-Identifier: Apache-2.0
#include "claim_statements.hpp"

#include "base/digest.hpp"
#include "sql/record_columns.hpp"

#include <algorithm>
#include <array>

namespace nebis::c {
namespace {

constexpr const char* mariadb_no_wait = "SET STATEMENT innodb_lock_wait_timeout = 0 FOR ";
constexpr int mysql_lock_timeout = 1205;
/// Also a row that changed after the snapshot, a cancelled statement, and TiDB's write conflict.
constexpr std::array mysql_conflicts{mysql_lock_timeout, 1020, 1317, 1969, 9007};
/// A duplicate key, a lock timeout and a concurrent update.
constexpr std::array h2_conflicts{23505, 50200, 90131};
constexpr std::array<std::string_view, 4> timeout_states{"HYT00", "70100", "57014", "55P03"};

bool is_among(const auto& values, const auto& value) { return std::ranges::find(values, value) != values.end(); }

}  // namespace

Result<ClaimStatements> ClaimStatements::make(std::string_view dialect, const std::string& table) {
    if (dialect == "mariadb") return ClaimStatements(Dialect::mariadb, table);
    if (dialect == "mysql") return ClaimStatements(Dialect::mysql, table);
    if (dialect == "tidb") return ClaimStatements(Dialect::tidb, table);
    if (dialect == "postgres") return ClaimStatements(Dialect::postgres, table);
    if (dialect == "h2") return ClaimStatements(Dialect::h2, table);
    return Error(ErrorKind::misconfigured, "`claim: inside` needs the SQL dialect of your transactions", {},
                 "register with sql-dialect=mariadb, mysql, tidb, postgres or h2 and call nebis_claim, or set "
                 "claim: before");
}

ClaimStatements::ClaimStatements(Dialect dialect, const std::string& table) : dialect_(dialect), table_(table) {
    const bool is_mysql = dialect == Dialect::mariadb || dialect == Dialect::mysql || dialect == Dialect::tidb;
    const char quote = dialect == Dialect::postgres ? '"' : '`';
    const std::string quoted = quote + table + quote;
    // A statement that waits in InnoDB's queue also blocks the inserts of neighbouring keys.
    const std::string prefix = dialect == Dialect::mariadb ? mariadb_no_wait : "";
    // Clients log the error "Duplicate entry", which contains the key.
    insert_ = prefix + (is_mysql ? "INSERT IGNORE INTO " : "INSERT INTO ") + quoted +
              " (status, biz_type, version, owner, attempts, request_hash, lease_expire_time, expire_time, "
              "update_time, instance, request_body, create_time, trace_id) ";
    update_ = prefix + "UPDATE " + quoted +
              " SET status = 0, outcome_ref = '', response_body = NULL, biz_type = ?, version = ?, owner = ?, "
              "attempts = ?, request_hash = ?, lease_expire_time = ?, expire_time = ?, update_time = ?, instance = ?, "
              "request_body = ?, create_time = GREATEST(create_time, ?) WHERE trace_id = ";
    const std::string values = "0, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?";
    // Each `+ 0` keeps the planner from choosing an index on that column.
    const std::string unchanged =
        "? AND version + 0 = ? AND owner = ? AND status + 0 = ? AND lease_expire_time + 0 = ? AND expire_time + 0 = ?";
    // The time makes a second mark change the row too, for clients that do not count the rows that they only find.
    mark_ = "UPDATE " + quoted +
            " SET outcome_ref = ?, update_time = update_time + 1 WHERE trace_id = ? AND version + 0 = ? AND owner = ? "
            "AND status + 0 = ?";
    if (dialect == Dialect::postgres) {
        // The stores take the same lock before they insert a key, so no insert waits for another.
        insert_ += "SELECT " + values + " WHERE pg_try_advisory_xact_lock(hashtextextended(?, 0)) " +
                   "ON CONFLICT (trace_id) DO NOTHING";
        update_ += "(SELECT trace_id FROM " + quoted + " WHERE trace_id = " + unchanged + " FOR UPDATE SKIP LOCKED)";
    } else {
        insert_ += "VALUES (" + values + ")";
        update_ += unchanged;
    }
}

SqlStatement ClaimStatements::claim(const BeginRequest& request, const runtime::HostTransaction::Write& write) const {
    using Parameter = SqlStatement::Parameter;
    const auto integer = [](auto value) {
        return Parameter{.kind = Parameter::Kind::integer, .integer = static_cast<std::int64_t>(value)};
    };
    const auto text = [](std::string_view value) {
        return Parameter{.kind = Parameter::Kind::text, .bytes = std::string(value)};
    };
    const auto bytes = [](std::string_view value) {
        return Parameter{.kind = Parameter::Kind::bytes, .bytes = std::string(value)};
    };
    const protocol::RowHead& row = write.row;
    std::vector parameters{text(request.operation),
                           integer(row.version),
                           bytes(driver::bytes_of(row.owner)),
                           integer(row.attempts),
                           bytes(driver::stored(row.request_hash)),
                           integer(row.lease_expire_time),
                           integer(row.expire_time),
                           integer(row.update_time),
                           text(request.instance),
                           bytes(request.request_snapshot),
                           integer(row.attempts == 1 ? row.update_time : 0),
                           bytes(request.trace_id)};
    if (const auto& old = write.existing) {
        parameters.insert(parameters.end(),
                          {integer(old->version), bytes(driver::bytes_of(old->owner)), integer(old->status),
                           integer(old->lease_expire_time), integer(old->expire_time)});
        return {update_, std::move(parameters)};
    }
    const std::span key(reinterpret_cast<const unsigned char*>(request.trace_id.data()), request.trace_id.size());
    if (dialect_ == Dialect::postgres) parameters.push_back(text(table_ + "/" + base::to_hex(key)));
    return {insert_, std::move(parameters)};
}

SqlStatement ClaimStatements::mark(const runtime::ExecutionState& attempt, std::string_view hold_mark) const {
    using Kind = SqlStatement::Parameter::Kind;
    return {mark_,
            {{.kind = Kind::text, .bytes = std::string(hold_mark)},
             {.kind = Kind::bytes, .bytes = attempt.trace_id},
             {.kind = Kind::integer, .integer = static_cast<std::int64_t>(attempt.version.load())},
             {.kind = Kind::bytes, .bytes = std::string(driver::bytes_of(attempt.owner))},
             {.kind = Kind::integer, .integer = static_cast<std::int64_t>(RecordStatus::processing)}}};
}

// A SELECT would start the snapshot. The rollback frees the UPDATE's locks if the transaction had used no table yet.
std::vector<SqlStatement> ClaimStatements::find_row_id(std::string_view trace_id) const {
    if (dialect_ != Dialect::mariadb) return {};
    const SqlStatement::Parameter key{.kind = SqlStatement::Parameter::Kind::bytes, .bytes = std::string(trace_id)};
    return {{"ROLLBACK TO SAVEPOINT nebis_claim", {}},
            {mariadb_no_wait + ("UPDATE `" + table_ + "` SET id = LAST_INSERT_ID(id) WHERE trace_id = ?"), {key}},
            {"SAVEPOINT nebis_claim", {}}};
}

void ClaimStatements::add_row_id(SqlStatement& update, std::int64_t row_id) {
    if (row_id <= 0) return;
    update.text += " AND id = ?";
    update.parameters.push_back({.kind = SqlStatement::Parameter::Kind::integer, .integer = row_id});
}

// TiDB removes the expired lock of a dead transaction only after a statement has waited for it for one second, which is
// TiKV's `wait-for-lock-timeout`. If every claim were cancelled sooner, that lock would block the key.
int ClaimStatements::timeout_seconds() const noexcept {
    if (dialect_ == Dialect::tidb) return 2;
    return dialect_ == Dialect::mysql ? 1 : 0;
}

ClaimStatements::Failure ClaimStatements::classify(const char* sqlstate, int vendor_code) const noexcept {
    if (sqlstate == nullptr) return dialect_ == Dialect::postgres ? Failure::blocked : Failure::locked;
    const std::string_view state = sqlstate;
    if (dialect_ == Dialect::mariadb && vendor_code == mysql_lock_timeout) return Failure::blocked;
    if (dialect_ == Dialect::h2 && is_among(h2_conflicts, vendor_code)) return Failure::blocked;
    const bool conflict =
        state.starts_with("40") || is_among(timeout_states, state) || is_among(mysql_conflicts, vendor_code);
    return conflict ? Failure::aborted : Failure::other;
}

}  // namespace nebis::c
