// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"

namespace nebis::mongodb {

/// Returns warnings about the servers. **Errors**: `misconfigured` if they can lose or duplicate a record.
Result<std::vector<std::string>> check_servers(Connection& connection, Deadline deadline);

}  // namespace nebis::mongodb
