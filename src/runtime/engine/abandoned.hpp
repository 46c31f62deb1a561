// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/abandoned.hpp"
#include "runtime/context/operation_state.hpp"

/// What the C API shares with `on_abandoned`.
namespace nebis::runtime {

/// **Errors**: those of `on_abandoned`.
Result<AbandonedWatch> watch_abandoned(const Operation& operation, AbandonedRunner::Run run);

/// `request` is the one that the runner has passed, and `execution` its attempt.
AbandonedRequest describe_abandoned(const Engine& engine, const Request& request, const Execution& execution);

}  // namespace nebis::runtime
