// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "sql/admin/dialect.hpp"

/// Reads records for an operator.
namespace nebis::driver {

/// `AdminSession::list` on one table. It first reads the positions of a page from the index, and then those rows.
Result<std::vector<Record>> list_records(AdminDialect& sql, const ListedTable& table, const RecordQuery& query,
                                         Deadline deadline);

/// `AdminSession::find_archived`.
Result<std::optional<Record>> newest_archived(AdminDialect& sql, const ListedTable& archive, std::string_view trace_id,
                                              Deadline deadline);

}  // namespace nebis::driver
