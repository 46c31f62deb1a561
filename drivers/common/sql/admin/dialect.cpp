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
    return "(create_time, trace_id) " + std::string(relation) + " (" + time + ", " + trace_id + ")";
}

std::string AdminDialect::or_update(std::string_view key, const std::string& first, const std::string& second) const {
    return " ON CONFLICT (" + std::string(key) + ") DO UPDATE SET " + first + " = excluded." + first + ", " + second +
           " = excluded." + second;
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
