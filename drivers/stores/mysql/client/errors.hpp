// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "sql/store_errors.hpp"

#include <string>
#include <string_view>

namespace nebis::mysql {

/// Converts a server error. Unless the kind is `maybe_applied`, nothing of the transaction is applied. The server's
/// message is kept only if it cannot contain a value: "Duplicate entry '…'" would reveal the key.
Error error_of(unsigned number, std::string_view message);

/// Converts the error of a failed connection attempt. `number` comes from the client library or the server.
Error connect_error(unsigned number, std::string message);

/// The connection broke or timed out after a statement was sent.
Error lost(std::string message);
using driver::surely_not_applied;
Error too_late();
Error too_big();
/// `reason` names the server variable that makes the server read-only.
Error read_only(std::string reason);
Error node_not_ready();
Error rolled_back_by_server();

/// The error comes from the client library, which means that the connection is lost.
constexpr bool is_clients(unsigned number) noexcept { return number >= 2000 && number < 3000; }
/// The server ended the session: the outcome of the statement is unknown.
bool is_farewell(unsigned number) noexcept;

/// True if a script failed on purpose because a precondition of its batch does not hold; see `Session::write_new`.
bool is_guard(const Error& error) noexcept;
/// One row of the batch may be the cause (a constraint, a size, invalid text, a lock), so retry row by row.
bool perhaps_one_row(const Error& error) noexcept;
/// Another transaction holds a conflicting lock.
bool is_lock_fault(const Error& error) noexcept;
bool is_too_big(const Error& error) noexcept;
bool is_duplicate(const Error& error) noexcept;
/// The server was demoted while this connection was open, so open a new one.
bool connection_is_spent(const Error& error) noexcept;

}  // namespace nebis::mysql
