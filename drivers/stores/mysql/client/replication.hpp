// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connection.hpp"

#include <string>

namespace nebis::mysql {

/// That a failover may forget records, and the settings that would keep them. Empty when it forgets none, and when no
/// replica is seen: MySQL without a plugin for semi-synchronous replication shows them only to a user with PROCESS.
Result<std::string> caution_of_replication(Connection& connection, Deadline deadline);

}  // namespace nebis::mysql
