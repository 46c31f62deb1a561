// SPDX-License-Identifier: Apache-2.0
// A claim first reads its keys without any lock or session setting, which answers a duplicate. New keys then take three
// statements: one applies the settings and takes the locks, one inserts and commits, and one undoes the first. The read
// proves nothing by then, so the INSERT checks again all that it relies on. If anything has changed, it inserts no row,
// and the keys go to an ordinary transaction.
#include "claims/mysql_claim.hpp"

#include "sql/server_session.hpp"
#include "table.hpp"

#include <algorithm>
#include <limits>
#include <numeric>

namespace nebis::plain_sql {
namespace {

enum class PeekedFact : std::uint8_t { micros = static_cast<int>(Column::response_body) + 1, floor, is_reliable };

struct NewRow {
    const BeginRequest& request;
    protocol::RowHead head;
    Result<BeginOutcome>& outcome;
};

/// Returns the existing records, or one row of NULLs, with the columns of `PeekedFact` appended. Outside START
/// TRANSACTION, a proxy may send the query to a replica.
Rows peek_at(Transaction& transaction, std::span<const BeginRequest> in) {
    Table table(transaction);
    const Dialect& dialect = transaction.dialect();
    const std::string is_reliable = "(NOT " + dialect.read_only() +
                                    ") AND @@session.transaction_isolation IN ('READ-COMMITTED', 'REPEATABLE-READ')";
    return transaction.peek("SELECT /*+ SET_VAR(lock_wait_timeout = 1) */ " + table.columns_for(in) + ", " +
                            dialect.micros() + ", " + table.version_floor() + ", " + is_reliable +
                            " FROM (SELECT 1 AS one) AS one_row LEFT JOIN " + table.quoted() +
                            dialect.index_hint(dialect.key_index) + " ON " + table.is_one_of("trace_id", keys_of(in)));
}

std::string select_values(Parameters& parameters, const NewRow& row) {
    const Row values{bytes_value(row.request.trace_id),
                     text_value(row.request.operation),
                     integer_value(row.head.status),
                     bytes_value(driver::bytes_of(row.head.owner)),
                     bytes_value(driver::stored(row.head.request_hash)),
                     text_value(row.request.instance),
                     bytes_value(row.request.request_snapshot),
                     integer_value(row.head.lease_expire_time),
                     integer_value(row.head.expire_time),
                     integer_value(row.head.version),
                     integer_value(row.head.attempts),
                     integer_value(row.head.update_time),
                     integer_value(row.head.update_time),
                     text_value("")};
    std::string list;
    for (std::size_t i = 0; i < values.size(); ++i)
        append_item(list, parameters.of(values[i]) + " AS c" + std::to_string(i));
    return "SELECT " + list;
}

/// Inserts all rows or none, and returns which.
bool insert_new(Transaction& transaction, const std::vector<NewRow>& rows) {
    Table table(transaction);
    const Dialect& dialect = transaction.dialect();
    CommitLocks commit_locks(transaction);
    Keys keys;
    std::string values;
    StoreMillis not_after = std::numeric_limits<StoreMillis>::max();
    for (const NewRow& row : rows) {
        keys.push_back(row.request.trace_id);
        commit_locks.add(row.head, row.request.trace_id);
        append_item(values, select_values(transaction.parameters(), row), " UNION ALL ");
        if (row.request.not_after != 0) not_after = std::min(not_after, row.request.not_after);
    }
    const std::string has_locks = commit_locks.take_with_key_locks(keys);
    // A record of the key may have come and gone since the read, and raised the floor.
    const std::string is_free = has_locks + " AND (NOT " + dialect.read_only() + ") AND " + dialect.millis() +
                                " <= " + std::to_string(not_after) + " AND " + table.version_floor() + " < " +
                                std::to_string(rows.front().head.version) + " AND NOT EXISTS (" +
                                table.select("1", keys) + ") AND NOT EXISTS (" + table.probe(keys) + ")";
    const std::string source = rows.size() == 1 ? values + " FROM DUAL" : "SELECT * FROM (" + values + ") AS given";
    return transaction.write_alone("INSERT INTO " + table.quoted() + claim_columns + source + " WHERE " + is_free) > 0;
}

}  // namespace

std::vector<std::size_t> mysql_claim(Transaction& transaction, std::span<const BeginRequest> in,
                                     std::span<Result<BeginOutcome>> out) {
    const Rows existing = peek_at(transaction, in);
    const auto fact = [&](PeekedFact which) -> const Value& {
        return existing.at(0).at(static_cast<std::size_t>(which));
    };
    std::vector<std::size_t> open;
    if (number_of(fact(PeekedFact::is_reliable)) == 0) {
        open.resize(in.size());
        std::iota(open.begin(), open.end(), 0);
        return open;
    }
    const protocol::StoreTime time = time_of(fact(PeekedFact::micros));
    const auto floor = static_cast<std::uint64_t>(
        std::clamp<std::int64_t>(number_of(fact(PeekedFact::floor)), 0, driver::greatest_version));
    std::vector<NewRow> fresh;
    for (std::size_t i = 0; i < in.size(); ++i) {
        const Row* const row = row_named(existing, in[i].trace_id);
        if (protocol::late(in[i], time.millis))
            out[i] = driver::late_at(time.millis);
        else if (!row)
            fresh.push_back({in[i], protocol::begun_row(nullptr, {}, in[i], floor, time), out[i]});
        else if (driver::judge_unlocked(RecordRow{*row}, in[i], time.millis, transaction.dialect().hold_mark(), out[i]))
            open.push_back(i);
    }
    const bool inserted = !fresh.empty() && insert_new(transaction, fresh);
    for (const NewRow& row : fresh) {
        if (inserted)
            row.outcome = driver::acquired(row.head.version, row.head.attempts, row.head.owner, time.millis);
        else
            open.push_back(static_cast<std::size_t>(&row.request - in.data()));
    }
    std::ranges::sort(open);
    return open;
}

}  // namespace nebis::plain_sql
