// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/context/engine_context.hpp"
#include "runtime/context/operation_state.hpp"

#include <memory>

namespace nebis::runtime {

inline constexpr std::string_view canary_operation = "nebis.canary";

/// Returns the settings and the policy of the canary: the default tables and lock service, but none of the rules that
/// were written for real requests.
std::pair<config::Settings, Policy> canary_setup(const config::Settings& global);

/// Sends one request twice, sets the canary's metrics, and deletes the record.
void run_canary(const std::shared_ptr<EngineContext>& engine, const std::shared_ptr<OperationState>& operation);

}  // namespace nebis::runtime
