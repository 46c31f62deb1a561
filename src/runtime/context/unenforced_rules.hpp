// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/context/engine_context.hpp"
#include "runtime/context/operation_state.hpp"

namespace nebis::runtime {

/// See `telemetry::report_unenforced_rule`.
void report_unenforced_rule(const EngineContext& engine, const OperationState& operation, base::BehaviourFlag flag,
                            telemetry::Event event);

}  // namespace nebis::runtime
