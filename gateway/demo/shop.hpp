// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/http.hpp"

#include <memory>

namespace nebis::gateway {

/// Starts the toy shop of `nebis gateway --demo` on a free loopback port. The shop has no protection of its own;
/// `engine` only gives the server its settings and log.
Result<std::unique_ptr<http::Server>> start_demo_shop(const Engine& engine);

}  // namespace nebis::gateway
