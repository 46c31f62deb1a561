// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connection.hpp"

#include <string>

namespace nebis::mysql {

/// Checks every right that the store needs, with statements that match no row. Grants through roles and on single
/// columns count as they do for real statements. **Errors**: `misconfigured` "mysql-permission".
Result<void> verify_rights(Connection& connection, const std::string& table, bool archive, Deadline deadline);

}  // namespace nebis::mysql
