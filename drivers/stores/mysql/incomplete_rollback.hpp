// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"

#include <optional>

namespace nebis::mysql {

/// Call this after the server warned that a rollback left changes behind. The warning names no table, so the error
/// lists the tables without transactions that the user can see, with their storage engines. Empty if the warning can
/// only be about a temporary table.
std::optional<Error> explain_incomplete_rollback(Connection& connection, Deadline deadline);

}  // namespace nebis::mysql
