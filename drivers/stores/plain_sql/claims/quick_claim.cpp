// SPDX-License-Identifier: Apache-2.0
// The server computes the new rows here, as `protocol::begun_row` does. Both statements return the existing records, or
// one row of NULLs, with the columns of `ClaimFact` appended.
#include "claims/quick_claim.hpp"

#include "sql/server_session.hpp"
#include "table.hpp"

#include <algorithm>
#include <limits>

namespace nebis::plain_sql {
namespace {

enum class ClaimFact : std::uint8_t {
    millis = static_cast<int>(Column::response_body) + 1,
    version,
    read_only,
    inserted,  ///< a text with '1' for each key that was inserted, and '0' for the others
};

/// The first seven of `claim_columns`.
Row given_values(const BeginRequest& request) {
    return {bytes_value(request.trace_id),
            text_value(request.operation),
            integer_value(request.status),
            bytes_value(driver::bytes_of(request.owner)),
            bytes_value(driver::stored(request.request_hash)),
            text_value(request.instance),
            bytes_value(request.request_snapshot)};
}

/// The new row, with times that count from the claim.
protocol::RowHead relative_row(const BeginRequest& request) { return protocol::begun_row(nullptr, {}, request, 0, {}); }

StoreMillis earliest_deadline(std::span<const BeginRequest> in) {
    StoreMillis earliest = std::numeric_limits<StoreMillis>::max();
    for (const BeginRequest& request : in)
        if (request.not_after != 0) earliest = std::min(earliest, request.not_after);
    return earliest;
}

std::string new_version(const Transaction& transaction, const Table& table) {
    return "GREATEST(" + transaction.dialect().micros() + ", LEAST(" + table.version_floor() + ", " +
           std::to_string(driver::greatest_version) + ") + 1)";
}

/// A read-only server refuses the statement. OFFSET 0 keeps it from locking a key that has a row.
std::string postgres_claim(Transaction& transaction, std::span<const BeginRequest> in) {
    Table table(transaction);
    Changes given{
        {"trace_id", "biz_type", "status", "owner", "request_hash", "instance", "request_body", "lease", "kept", "n"}};
    for (const BeginRequest& request : in) {
        const protocol::RowHead head = relative_row(request);
        Row& row = given.rows.emplace_back(given_values(request));
        row.insert(row.end(), {integer_value(head.lease_expire_time), integer_value(head.expire_time),
                               integer_value(given.rows.size())});
    }
    const std::string marked = std::to_string(static_cast<int>(RecordStatus::marked));
    const std::string missing = "SELECT * FROM nebis_given AS g WHERE NOT EXISTS (SELECT FROM " + table.quoted() +
                                " AS e WHERE e.trace_id = g.trace_id) OFFSET 0";
    const std::string insert =
        "INSERT INTO " + table.quoted() + claim_columns +
        "SELECT trace_id, biz_type, status, owner, request_hash, instance, request_body, CASE WHEN status = " + marked +
        " THEN 0 ELSE nebis_ms + lease END, nebis_ms + kept, nebis_version, 1, nebis_ms, nebis_ms, '' FROM "
        "nebis_clock, (" +
        missing +
        ") AS missing WHERE nebis_ms <= " + transaction.parameters().of(integer_value(earliest_deadline(in))) +
        " AND " + try_key_lock(transaction, "trace_id") + " = 1 RETURNING trace_id";
    const std::string inserted = "array_to_string(ARRAY(SELECT " + as_number("g.trace_id IN (TABLE nebis_new)") +
                                 " FROM nebis_given AS g ORDER BY n), '')";
    return "WITH nebis_clock AS (SELECT " + transaction.dialect().millis() + " AS nebis_ms, " +
           new_version(transaction, table) + " AS nebis_version), nebis_given AS (SELECT * FROM " +
           table.relation(given) + "), nebis_new AS (" + insert + ") SELECT " + table.columns_for(in) +
           ", nebis_ms, nebis_version, 0, " + inserted + " FROM nebis_clock LEFT JOIN " + table.quoted() + " ON " +
           table.is_one_of("trace_id", keys_of(in));
}

/// Inserts all keys or none, because an INSERT that selects its rows would take the table's AUTO_INCREMENT lock.
std::string mariadb_claim(Transaction& transaction, std::span<const BeginRequest> in) {
    Table table(transaction);
    CommitLocks commit_locks(transaction);
    const Keys keys = keys_of(in);
    std::string rows;
    for (const BeginRequest& request : in) {
        const protocol::RowHead head = relative_row(request);
        std::string values;
        for (const Value& value : given_values(request)) append_item(values, transaction.parameters().of(value));
        append_item(values, head.status == RecordStatus::marked
                                ? "0"
                                : "@nebis_ms + " + std::to_string(head.lease_expire_time));
        append_item(values, "@nebis_ms + " + std::to_string(head.expire_time));
        append_item(rows, "(" + values + ", @nebis_version, 1, @nebis_ms, @nebis_ms, '')");
        commit_locks.add(head, request.trace_id);
    }
    const std::string millis = transaction.dialect().millis(), read_only = transaction.dialect().read_only();
    const std::string all_free = "INSTR(" + try_key_locks(transaction, keys) + ", '0') = 0 AND (NOT " + read_only +
                                 ") AND " + millis + " <= " + std::to_string(earliest_deadline(in)) +
                                 " AND NOT EXISTS (" + table.select("1", keys) + ")";
    transaction.prepare("SELECT " + millis + ", " + new_version(transaction, table) + ", " + all_free +
                        " INTO @nebis_ms, @nebis_version, @nebis_free");
    transaction.write("IF @nebis_free THEN " + table.probe(keys) + "; INSERT INTO " + table.quoted() + claim_columns +
                      "VALUES " + rows + "; " + commit_locks.statement() + "; END IF");
    return "SELECT " + table.columns_for(in) + ", @nebis_ms, @nebis_version, " + read_only +
           " AND @nebis_free = 0, REPEAT(@nebis_free, " + std::to_string(in.size()) +
           ") FROM (SELECT 1 AS one) AS one_row LEFT JOIN " + table.quoted() + " ON @nebis_free = 0 AND " +
           table.is_one_of("trace_id", keys);
}

}  // namespace

std::vector<std::size_t> quick_claim(Transaction& transaction, std::span<const BeginRequest> in,
                                     std::span<Result<BeginOutcome>> out) {
    const Dialect& dialect = transaction.dialect();
    const Rows rows = transaction.write_returning(dialect.is(Product::postgres) ? postgres_claim(transaction, in)
                                                                                : mariadb_claim(transaction, in));
    const auto fact = [&](ClaimFact which) -> const Value& { return rows.at(0).at(static_cast<std::size_t>(which)); };
    if (number_of(fact(ClaimFact::read_only)) != 0) transaction.refuse_read_only();
    const StoreMillis now = number_of(fact(ClaimFact::millis));
    const auto version = static_cast<std::uint64_t>(number_of(fact(ClaimFact::version)));
    std::vector<std::size_t> open;
    for (std::size_t i = 0; i < in.size(); ++i) {
        const Row* const row = row_named(rows, in[i].trace_id);
        if (fact(ClaimFact::inserted).bytes.at(i) == '1')
            out[i] = driver::acquired(version, 1, in[i].owner, now);
        else if (protocol::late(in[i], now))
            out[i] = driver::late_at(now);
        else if (!row || driver::judge_unlocked(RecordRow{*row}, in[i], now, dialect.hold_mark(), out[i]))
            open.push_back(i);
    }
    return open;
}

}  // namespace nebis::plain_sql
