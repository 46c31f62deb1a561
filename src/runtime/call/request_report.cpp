// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/request_report.hpp"

#include "base/exception_info.hpp"
#include "base/json_writer.hpp"
#include "runtime/call/request_log.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

void report_unknown(const CallContext& context, const AttemptResult& result, const AnswerBuilder& answers,
                    const Answer& answer) {
    constexpr std::size_t max_text_bytes = 1'000;
    telemetry::RecordFeed::Unknown unknown{.trace_id = context.execution.trace_id,
                                           .key = context.execution.key,
                                           .version = answer.fencing_token,
                                           .witness = answer.handler_ran ? "attempt" : "duplicate",
                                           .request_id = answer.request_id};
    // With `claim: inside`, the answer to a failure has no token.
    if (result.holds_key()) unknown.version = context.execution.version.load(std::memory_order_acquire);
    if (context.request && context.request->path.size() <= max_text_bytes) {
        unknown.method = base::valid_text(context.request->method, 32);
        unknown.path = context.request->path;
    }
    if (answer.handler_ran && result.thrown()) {
        const base::Thrown thrown = describe_any(result.thrown());
        // The gateway reports its upstream's failures with these words.
        const bool upstream = thrown.type == "nebis::OutcomeUnknown" && thrown.text.starts_with("the upstream ");
        unknown.kind = upstream ? "upstream-failure" : "exception";
        unknown.exception_type = base::valid_text(thrown.type, max_text_bytes);
        unknown.detail = base::valid_text(shown_text(context, thrown), max_text_bytes);
    } else if (const auto* record = answers.record(); record && record->lease_expire_time < record->update_time) {
        unknown.kind = "lost-owner";
    }
    context.engine->telemetry->feed.add(std::move(unknown));
}

}  // namespace

void report_answer(const CallContext& context, const AttemptResult& result, const AnswerBuilder& answers,
                   const Answer& answer, std::string_view business_fields) noexcept {
    if (!context.enforced() || answer.unprotected) return;
    if (answer.outcome == Outcome::unavailable || answer.outcome == Outcome::refused) return;
    telemetry::RecordFeed& feed = context.engine->telemetry->feed;
    const ExecutionState& execution = context.execution;
    const bool threw_unknown =
        answer.outcome == Outcome::fresh && result.thrown() && result.thrown_as() == RecordStatus::unknown;
    if (threw_unknown && !execution.steps) context.metrics().fresh_unknown.add();
    if (answer.handler_ran)
        feed.add({execution.trace_id, execution.key, answer.request_id, context.settings().retention.count(),
                  business_fields},
                 false);
    else if (answer.outcome != Outcome::fresh && context.request)
        report_duplicate(*context.engine, *context.operation, *context.request, execution.trace_id, answer);
    if ((!threw_unknown && answer.outcome != Outcome::outcome_unknown) || !feed.wants_unknowns()) return;
    try {
        report_unknown(context, result, answers, answer);
    } catch (const std::bad_alloc&) {  // the record is shown without its cause
    }
}

}  // namespace nebis::runtime
