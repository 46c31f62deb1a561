// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/gate.hpp"
#include "redis_client/router.hpp"

#include <memory>

namespace nebis::redis {

/// Wraps a session so that it also takes the lock that version 1 uses, `idempotent:<key>`.
std::unique_ptr<GateSession> with_v1_locks(std::unique_ptr<GateSession> inner, std::unique_ptr<Router> line);

}  // namespace nebis::redis
