// SPDX-License-Identifier: Apache-2.0
#include "errors.hpp"
#include "schema.hpp"
#include "sqlite_store.hpp"

#include <limits>

namespace nebis::sqlite {

Result<KeyReport> SqliteStore::check_key(Deadline deadline) {
    constexpr std::int64_t rows_of_a_batch = 5000;
    auto connection = connect(deadline);
    if (!connection) return std::move(connection).error();
    const auto key = find_key(**connection, table_);
    if (!key) return key.error();
    // Reads the rows in storage order and looks each one up through the index.
    Statement batch;
    if (batch.prepare((*connection)->get(),
                      "SELECT count(*), total(NOT EXISTS (SELECT 1 FROM " + table_ + " AS other INDEXED BY \"" + *key +
                          "\" WHERE other.trace_id = one.trace_id AND other.rowid = one.place)), max(place) FROM "
                          "(SELECT rowid AS place, trace_id FROM " +
                          table_ + " NOT INDEXED WHERE rowid > ?1 ORDER BY rowid LIMIT ?2) AS one") != SQLITE_OK)
        return error_of((*connection)->get(), "look up records by their key");
    KeyReport report;
    for (std::int64_t last = std::numeric_limits<std::int64_t>::min();;) {
        if (std::chrono::steady_clock::now() >= deadline)
            return Error(ErrorKind::unavailable, "the check of the table's key timed out");
        const Resetting reset(batch);
        batch.bind(1, last);
        batch.bind(2, rows_of_a_batch);
        if (batch.step() != SQLITE_ROW) return error_of((*connection)->get(), "look up records by their key");
        if (batch.number(0) == 0) return report;
        report.records += static_cast<std::size_t>(batch.number(0));
        report.astray += static_cast<std::size_t>(batch.number(1));
        last = batch.number(2);
    }
}

}  // namespace nebis::sqlite
