// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/defaults/behaviours.hpp"
#include "telemetry/instruments.hpp"
#include "telemetry/log_limit.hpp"

#include <string_view>

namespace nebis {
class Engine;
}

/// Reports the cases that a later value of `defaults` would have stopped. **Threads**: safe.
namespace nebis::telemetry {

struct OperationMetrics;

/// The cases of one rule in one operation.
struct UnenforcedRule {
    Counter cases;
    LogLimit lines;
};

/// The first call creates the entry. `metrics` must come from `Metrics::operation`, and owns the result.
UnenforcedRule& unenforced_rule(OperationMetrics& metrics, std::string_view rule);

/// Counts one case, and logs `event` as a rate-limited warning with the operation, the rule and the setting that
/// enforces it. An event without a message is only counted. Defined in runtime/engine/engine.cpp.
void report_unenforced_rule(const Engine& engine, const Operation& operation, base::BehaviourFlag flag, Event event);

}  // namespace nebis::telemetry
