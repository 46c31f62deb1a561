// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/call/parts/answer_builder.hpp"

#include <string_view>

/// What a request leaves for the reporter: its share of the figures, its search entry, and why its outcome is unknown.
namespace nebis::runtime {

void report_answer(const CallContext& context, const AttemptResult& result, const AnswerBuilder& answers,
                   const Answer& answer, std::string_view business_fields) noexcept;

/// For a request that met an existing record.
inline void report_duplicate(EngineContext& engine, OperationState& operation, const Request& request,
                             std::string_view trace_id, const Answer& answer) noexcept {
    if (engine.settings.reporting.analysis && answer.outcome != Outcome::outcome_unknown)
        operation.metrics.duplicates.add(trace_id, request.tenant, request.principal);
    // Support is given the id of a problem answer, or one that the client chose.
    if (answer.outcome != Outcome::replayed || !request.request_id.empty())
        engine.telemetry->feed.add({trace_id, {}, answer.request_id, operation.settings.retention.count()}, true);
}

}  // namespace nebis::runtime
