// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "sql/store_errors.hpp"

#include <string>
#include <string_view>

namespace nebis::postgres {

/// Converts a server error. The server has rolled the statement back. Pass only the primary message, because the detail
/// of a constraint violation contains the key.
Error error_of(std::string_view sqlstate, std::string message);

/// Converts the error of a failed connection attempt. libpq gives no SQLSTATE for it, so the text decides; unknown text
/// is `unavailable`.
Error connect_error(std::string message);
Error unreachable(std::string detail);

/// The server committed, but its wait for a synchronous standby was canceled: `maybe_applied`.
Error unreplicated();
bool is_unreplicated(const Error& error) noexcept;

/// The connection broke or timed out after a statement was sent. Only the first line of `message` is kept.
Error lost(std::string message);
using driver::surely_not_applied;

/// One row of the batch may be the cause (a constraint, a size, invalid text, a lock), so retry row by row.
bool perhaps_one_row(const Error& error) noexcept;
/// Another transaction holds a conflicting lock.
bool is_lock_fault(const Error& error) noexcept;
/// The prepared statements are stale or the server was demoted, so open a new connection.
bool connection_is_spent(const Error& error) noexcept;

}  // namespace nebis::postgres
