// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connection.hpp"

#include <string>

namespace nebis::mysql {

/// Checks that the server is a writable primary. The server's own refusal is not enough: a user with SUPER or a similar
/// privilege is exempt from `read_only`.
/// **Errors**: `misconfigured` "mysql-readonly" with the reason; `unavailable` "mysql-cluster" for a Galera node that
/// is not part of the primary component.
Result<void> verify_primary(Connection& connection, const Options& options, Deadline deadline);

/// Returns a warning if a failover may lose records. Empty if it cannot, or if no replica is visible: without the
/// semi-synchronous plugin, MySQL shows replicas only to a user with PROCESS.
Result<std::string> caution_of_replication(Connection& connection, Deadline deadline);

/// Checks every privilege that the store needs, with statements that match no row. Grants through roles and on single
/// columns count as they do for real statements. **Errors**: `misconfigured` "mysql-permission".
Result<void> verify_rights(Connection& connection, const std::string& table, bool archive, Deadline deadline);

}  // namespace nebis::mysql
