// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "parameters.hpp"

/// The statements around each transaction. They apply the settings that the store relies on, and restore the
/// application's afterwards.
namespace nebis::plain_sql {

using Statements = std::vector<std::string>;

inline constexpr const char* strict_mode = "'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION'";
/// In the MySQL family, the variable that gets the value of the expression `locks` below.
inline constexpr const char* locks_variable = "@nebis_locks";

/// Ends with an open transaction. `locks` may be empty.
Statements opening_statements(const Dialect& dialect, Purpose purpose, Deadline deadline, const std::string& locks,
                              Parameters& parameters);

/// Whether the first opening statement failed by chance. Nothing has run then.
bool should_open_again(const Dialect& dialect, const Replies& opening);

/// Starts with `end`, which is COMMIT or ROLLBACK. Also releases the named locks.
Statements closing_statements(const Dialect& dialect, const std::string& end, std::span<const std::string> lock_names);

/// For MySQL: three statements, of which the second is `write` and commits by itself. The third fails in another
/// session.
Statements around_single_write(const Dialect& dialect, const std::string& locks, std::string write,
                               std::span<const std::string> lock_names);

/// For H2, outside a transaction: puts all earlier commits on disk, and makes H2 write later ones to its file at once.
Statements sync_statements();

/// For the MySQL family: fails unless the opening statements ran in this session.
std::string same_session_check(const Dialect& dialect);

}  // namespace nebis::plain_sql
