// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connection.hpp"

namespace nebis::mysql {

/// Checks that the server is a writable primary. The server's own refusal is not enough: `read_only` does not bind a
/// user with SUPER or a similar right.
/// **Errors**: `misconfigured` "mysql-readonly" with the reason; `unavailable` "mysql-cluster" for a Galera node that
/// is not part of the primary component.
Result<void> verify_primary(Connection& connection, const Options& options, Deadline deadline);

}  // namespace nebis::mysql
