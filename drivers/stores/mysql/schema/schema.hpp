// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "sql/schema_checks.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace nebis::mysql {

inline constexpr driver::TableNameRule table_names{55, "", true};
inline bool good_table_name(std::string_view table) noexcept { return table_names.allows(table); }
inline Error bad_table_name() { return table_names.error(); }

/// The statements of schema.sql and archive.sql for this table, with the list index of admin.sql.
std::vector<std::string> schema_statements(std::string_view table);
std::vector<std::string> archive_statements(std::string_view table);

/// Creates what is missing and changes nothing that exists. Several instances may call it at the same time.
Result<void> create_schema(Connection& connection, const std::string& table, bool archive, Deadline deadline);

/// Checks the server's settings and clock, the schema's version, columns and indexes, and the user's privileges.
Result<void> verify_schema(Connection& connection, const Options& options, const std::string& table, Deadline deadline);

}  // namespace nebis::mysql
