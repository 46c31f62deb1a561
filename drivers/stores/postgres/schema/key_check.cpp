// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"
#include "postgres_store.hpp"

namespace nebis::postgres {

Result<KeyReport> PostgresStore::check_key(Deadline deadline) {
    constexpr std::int64_t pages_of_a_batch = 1000;
    auto connection = connect(deadline);
    if (!connection) return std::move(connection).error();
    const std::string quoted = "\"" + table_ + "\"";
    // Reads the rows in storage order and looks each one up through the index, even in a small table.
    if (auto set = (*connection)->configure({"enable_bitmapscan = off"}, deadline); !set) return std::move(set).error();
    auto size = (*connection)
                    ->query("SELECT pg_relation_size('" + quoted + "') / current_setting('block_size')::int", deadline);
    if (!size) return surely_not_applied(std::move(size).error());
    const auto pages = number_in(size->bytes(0, 0));
    KeyReport report;
    for (std::int64_t page = 0; page < pages; page += pages_of_a_batch) {
        auto batch = (*connection)
                         ->query(
                             "SELECT count(*), count(*) FILTER (WHERE found <> ARRAY[place]) FROM (SELECT ctid AS "
                             "place, ARRAY(SELECT ctid FROM " +
                                 quoted + " AS other WHERE other.trace_id = one.trace_id) AS found FROM " + quoted +
                                 " AS one WHERE ctid >= '(" + std::to_string(page) + ",0)' AND ctid < '(" +
                                 std::to_string(page + pages_of_a_batch) + ",0)' OFFSET 0) AS looked_for",
                             deadline);
        if (!batch) return surely_not_applied(std::move(batch).error());
        report.records += static_cast<std::size_t>(number_in(batch->bytes(0, 0)));
        report.astray += static_cast<std::size_t>(number_in(batch->bytes(0, 1)));
    }
    return report;
}

}  // namespace nebis::postgres
