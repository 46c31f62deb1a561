// SPDX-License-Identifier: Apache-2.0
#include "sql/borrowed/claim_statements.hpp"

#include "base/digest.hpp"
#include "sql/record_columns.hpp"
#include "sql/server_errors.hpp"

namespace nebis::driver {
namespace {

constexpr const char* mariadb_no_wait = "SET STATEMENT innodb_lock_wait_timeout = 0 FOR ";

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

SqlStatement ClaimStatements::claim(const BeginRequest& request, const protocol::RowHead& row,
                                    const std::optional<protocol::RowHead>& old) const {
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
    std::vector parameters{text(request.operation),
                           integer(row.version),
                           bytes(bytes_of(row.owner)),
                           integer(row.attempts),
                           bytes(stored(row.request_hash)),
                           integer(row.lease_expire_time),
                           integer(row.expire_time),
                           integer(row.update_time),
                           text(request.instance),
                           bytes(request.request_snapshot),
                           integer(row.attempts == 1 ? row.update_time : 0),
                           bytes(request.trace_id)};
    if (old) {
        parameters.insert(parameters.end(), {integer(old->version), bytes(bytes_of(old->owner)), integer(old->status),
                                             integer(old->lease_expire_time), integer(old->expire_time)});
        return {update_, std::move(parameters)};
    }
    const std::span key(reinterpret_cast<const unsigned char*>(request.trace_id.data()), request.trace_id.size());
    if (dialect_ == Dialect::postgres) parameters.push_back(text(table_ + "/" + base::to_hex(key)));
    return {insert_, std::move(parameters)};
}

SqlStatement ClaimStatements::mark(std::string_view trace_id, std::uint64_t version, const Owner& owner,
                                   std::string_view hold_mark) const {
    using Kind = SqlStatement::Parameter::Kind;
    return {mark_,
            {{.kind = Kind::text, .bytes = std::string(hold_mark)},
             {.kind = Kind::bytes, .bytes = std::string(trace_id)},
             {.kind = Kind::integer, .integer = static_cast<std::int64_t>(version)},
             {.kind = Kind::bytes, .bytes = std::string(bytes_of(owner))},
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
    // After these, MariaDB and H2 undo only the statement.
    const auto* const known = dialect_ == Dialect::h2 ? find_error_by_state(ErrorReader::plain_sql, sqlstate)
                                                      : find_error_by_number(ErrorReader::plain_sql, vendor_code);
    const std::string_view code = known ? known->code : "";
    if (dialect_ == Dialect::mariadb && code == "lock-timeout") return Failure::blocked;
    if (dialect_ == Dialect::h2 && (code == "lock-timeout" || code == "duplicate")) return Failure::blocked;
    return (sql_error_traits(sqlstate, vendor_code) & sql_trait::conflict) != 0 ? Failure::aborted : Failure::other;
}

}  // namespace nebis::driver
