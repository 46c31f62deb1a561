// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/gate.hpp"
#include "redis_client/router.hpp"

#include <memory>
#include <string>
#include <vector>

namespace nebis::redis {

/// How a session uses Redis.
struct Usage {
    std::string prefix;
    bool results = true;
    bool wake = true;
    bool v1_compat = false;   ///< see v1_compat.hpp
    bool cache_only = false;  ///< see payload/cache_only.hpp
    bool skip_atomic = false;
    bool cluster = false;
};

std::vector<Result<Reply>> run_all(Router& line, std::span<const Call> calls, Deadline deadline);

std::unique_ptr<GateSession> make_session(std::unique_ptr<Router> line, Usage usage);

}  // namespace nebis::redis
