// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/exception_info.hpp"
#include "runtime/call/parts/answer_builder.hpp"

#include <string>

/// The log lines about single requests.
namespace nebis::runtime {

/// Names an exception of another language by its own type.
base::Thrown describe_any(const std::exception_ptr& failure);
/// The exception's text for a log or a note, without the call's key, credentials and body. It is empty unless Nebis has
/// written it, or `log.exception-text` is on.
std::string shown_text(const CallContext& context, const base::Thrown& thrown);

/// Logs the handler's exception, an unknown outcome or a store error, if the call had one. Such an answer is given a
/// request id if it has none.
void log_answer(const CallContext& context, const AttemptResult& result, const AnswerBuilder& answers,
                Answer& answer) noexcept;
void log_missing_response(const CallContext& context, const Record& record);
/// For a begin that took over an UNKNOWN record because its retention had ended. The earlier attempt may still have had
/// its effect, so an operator needs to know.
void log_expired_unknown(const CallContext& context, const BeginOutcome& taken);

void log_suspected_noise(EngineContext& engine, const OperationState& operation, const std::string& pointer);

}  // namespace nebis::runtime
