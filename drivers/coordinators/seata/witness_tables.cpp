// SPDX-License-Identifier: Apache-2.0
#include "seata/witness_tables.hpp"

namespace nebis::coordinators::seata {
namespace {

constexpr std::size_t max_witness_connections = 4;

Error witness_error(const std::string& data_source, const std::string& undo_table, const Error& cause) {
    const bool set_up = cause.kind() == ErrorKind::misconfigured;
    return Error(set_up ? ErrorKind::misconfigured : ErrorKind::unavailable,
                 "the witness table of data source '" + data_source + "' cannot be used",
                 cause.message() + ": " + cause.detail(),
                 set_up ? "check the login; create `nebis_witness (xid VARCHAR(128) PRIMARY KEY)`; grant SELECT and "
                          "DELETE on it, and SELECT on `" +
                              undo_table + "`"
                        : cause.hint())
        .with_code("seata-witness-table");
}

}  // namespace

void WitnessTables::add(std::string data_source, std::shared_ptr<const driver::PlainSessions> database) {
    auto sessions = std::make_shared<driver::ConnectionPool<driver::PlainSession>>(
        max_witness_connections, timeout_, Error(ErrorKind::overloaded, "all connections are in use"),
        [database = std::move(database)](const std::string&, Deadline deadline) {
            return database->open_plain(deadline);
        });
    databases_.push_back({std::move(data_source), std::move(sessions)});
}

Result<bool> WitnessTables::has_witness(const std::string& xid) const {
    Result<bool> result = false;
    for (const Database& database : databases_) {
        auto found = evidence(database, xid);
        if (!found)
            result = std::move(found).error();
        else if (found->witness)
            return true;
    }
    return result;
}

Result<TransactionHooks::Decision> WitnessTables::outcome(const std::string& xid) const {
    using Decision = TransactionHooks::Decision;
    if (empty()) return Decision::never_heard;
    bool witness = false;
    for (const Database& database : databases_) {
        auto found = evidence(database, xid);
        if (!found) return std::move(found).error();
        // A failed rollback leaves its undo log and may leave the witness. After a commit the undo log is deleted.
        if (found->undo_log) return Decision::undecided;
        witness = witness || found->witness;
    }
    return witness ? Decision::committed : Decision::rolled_back;
}

Result<void> WitnessTables::remove(std::span<const std::string> xids) const {
    std::string list;
    for (const std::string& xid : xids) list.append(list.empty() ? "'" : ",'").append(xid).append("'");
    Result<void> result;
    for (const Database& database : databases_)
        if (auto done = run(database, "DELETE FROM nebis_witness WHERE xid IN (" + list + ")"); !done)
            result = std::move(done).error();
    return result;
}

Result<WitnessTables::Evidence> WitnessTables::evidence(const Database& database, const std::string& xid) const {
    // An undo log with status 1 only blocks a late branch of a transaction that was rolled back.
    const std::string witness = "SELECT 1 FROM nebis_witness WHERE xid='" + xid + "'";
    const std::string undo_log = "SELECT 1 FROM " + undo_table_ + " WHERE xid='" + xid + "' AND log_status=0";
    auto letters = run(database, "SELECT CONCAT(CASE WHEN EXISTS(" + witness + ") THEN 'w' ELSE '' END," +
                                     "CASE WHEN EXISTS(" + undo_log + ") THEN 'u' ELSE '' END)");
    if (!letters) return std::move(letters).error();
    return Evidence{letters->find('w') != std::string::npos, letters->find('u') != std::string::npos};
}

Result<std::string> WitnessTables::run(const Database& database, const std::string& sql) const {
    const Deadline deadline = std::chrono::steady_clock::now() + timeout_;
    auto session = database.sessions->lend({}, deadline);
    if (!session) return witness_error(database.data_source, undo_table_, session.error());
    auto value = (*session)->value(sql, deadline);
    if (!value) return witness_error(database.data_source, undo_table_, value.error());
    return value;
}

}  // namespace nebis::coordinators::seata
