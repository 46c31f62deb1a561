// SPDX-License-Identifier: Apache-2.0
#include "sql/admin/dialect.hpp"

#include <algorithm>
#include <limits>

namespace nebis::driver {

Result<std::vector<SqlRow>> AdminDialect::operations_in(const ListedTable& table, Deadline deadline) {
    const std::string next =
        "(SELECT biz_type FROM " + quoted(table.name) + index_hint(table) + " WHERE " + index_condition();
    const std::string first_only = " ORDER BY biz_type LIMIT 1)";
    return read("WITH RECURSIVE nebis_step (nebis_operation) AS (SELECT " + next + first_only + " UNION ALL SELECT " +
                    next + " AND biz_type > nebis_operation" + first_only +
                    " FROM nebis_step WHERE nebis_operation IS NOT NULL) "
                    "SELECT nebis_operation FROM nebis_step WHERE nebis_operation IS NOT NULL",
                deadline);
}

std::string AdminDialect::beyond(std::string_view relation, const std::string& time,
                                 const std::string& trace_id) const {
    const std::string compared = " " + std::string(relation) + " ";
    if (has_row_ranges()) return "(create_time, trace_id)" + compared + "(" + time + ", " + trace_id + ")";
    return "(create_time" + compared + time + " OR (create_time = " + time + " AND trace_id" + compared + trace_id +
           "))";
}

std::string AdminDialect::notes_after(const std::string& topic, const std::string& name) const {
    if (has_row_ranges()) return "(topic, name) > (" + topic + ", " + name + ")";
    return "(topic > " + topic + " OR (topic = " + topic + " AND name > " + name + "))";
}

Result<std::vector<SqlRow>> AdminDialect::operations_one_by_one(const ListedTable& table, Deadline deadline) {
    std::vector<SqlRow> all;
    for (std::string after;; after = " WHERE biz_type > " + text(all.back().front().bytes)) {
        auto next = read(
            "SELECT biz_type FROM " + quoted(table.name) + index_hint(table) + after + " ORDER BY biz_type LIMIT 1",
            deadline);
        if (!next) return next;
        if (next->empty()) return all;
        all.push_back(std::move(next->front()));
    }
}

std::chrono::milliseconds server_timeout(Deadline deadline) {
    using std::chrono::milliseconds;
    const auto left = std::chrono::floor<milliseconds>(deadline - std::chrono::steady_clock::now());
    return std::clamp<milliseconds>(left, milliseconds(1), std::chrono::hours(24));
}

std::string sql_limit(std::size_t limit) {
    return std::to_string(std::min<std::size_t>(limit, std::numeric_limits<std::int32_t>::max()));
}

}  // namespace nebis::driver
