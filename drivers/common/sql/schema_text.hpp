// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// Reading a store's schema.sql.
namespace nebis::driver {

/// The name of the record table in schema.sql and archive.sql.
inline constexpr std::string_view template_table = "idempotent_record";

/// Replaces `template_table` with `table`.
std::string for_table(std::string sql, std::string_view table);

/// The statements, each on one line, without comments.
std::vector<std::string> statements_in(std::string_view sql);

/// A checksum of the CREATE statements that ignores comments and white space. It has 63 bits, so that it fits a column
/// of idempotent_meta. The text names the default table, so one value serves all tables.
std::int64_t schema_checksum(std::string_view sql);

/// A PROCESSING row of an adopted table has no lease. It gets one that ends this long after its last update, which is
/// the recovery delay of the original design.
inline constexpr StoreMillis adopted_lease = 300'000;

}  // namespace nebis::driver
