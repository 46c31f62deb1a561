// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"

#include <string>

/// Start-up checks of the record table and the shared tables. They ignore a table that is missing.
namespace nebis::postgres {

/// **Errors**: `misconfigured` "postgres-permission", with the statements that fix it.
Result<void> verify_rights(Connection& connection, const std::string& table, bool archive, Deadline deadline);

/// **Errors**: `misconfigured` "postgres-unlogged".
Result<void> verify_logged(Connection& connection, const std::string& table, Deadline deadline);

}  // namespace nebis::postgres
