// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <sqlite3.h>

#include <string>
#include <string_view>

namespace nebis::sqlite {

/// Converts an extended result code. `doing` completes "SQLite could not …". Except for a commit, the failed work is
/// not applied once the transaction is rolled back.
Error error_of(int code, std::string_view doing, std::string detail);
Error error_of(sqlite3* connection, std::string_view doing);

/// True if a failed COMMIT certainly applied nothing. A commit counts once its last frame is complete in the WAL. A
/// failed write never completed that frame. A failed flush or shared-memory update may have left it there, where
/// recovery after a crash finds it.
bool commit_surely_failed(int code) noexcept;

/// The connection may be in any state, or the file may be damaged, so close it and open a new one.
bool connection_is_spent(int code) noexcept;

/// True if the error affects only this row (a constraint or a size limit), so the transaction can continue.
bool only_this_row(int code) noexcept;

}  // namespace nebis::sqlite
