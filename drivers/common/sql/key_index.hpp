// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace nebis::driver {

/// For MySQL's family: selects the quoted name of the unique index on trace_id. An adopted table may have any name for
/// it.
inline std::string key_index_query(const std::string& table) {
    return "SELECT CONCAT('`', REPLACE(index_name, '`', '``'), '`') FROM information_schema.statistics WHERE "
           "table_schema = DATABASE() AND table_name = '" +
           table + "' AND non_unique = 0 GROUP BY index_name HAVING COUNT(*) = 1 AND MAX(column_name) = 'trace_id'";
}

}  // namespace nebis::driver
