// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/step_part.hpp"

#include "base/ascii.hpp"
#include "base/coverage_point.hpp"
#include "base/digest.hpp"
#include "config/step_settings.hpp"
#include "identify/trace_id.hpp"
#include "runtime/call/parts/request_snapshot.hpp"
#include "runtime/call/senders.hpp"

#include <algorithm>

namespace nebis::runtime {
namespace {

constexpr std::size_t max_item_bytes = 256;
/// Other retries may take the record and leave it unfinished again between this call's begins.
constexpr std::uint8_t max_take_overs = 8;

Error step_error(const OperationState& step, const std::string& what, std::string hint, const char* code) {
    return Error(ErrorKind::misconfigured, "the step '" + *step.name + "' " + what, {}, std::move(hint))
        .with_code(code);
}

Error injected_fault(const char* when) {
    return Error(ErrorKind::unavailable, std::string("a test has interrupted the request ") + when + " a step");
}

bool has_record(const ExecutionState& execution) { return execution.version.load(std::memory_order_acquire) != 0; }

std::optional<Error> check_step_call(const OperationState& operation, const StepCall* call) {
    const config::OperationSettings& settings = operation.settings;
    if (settings.parent.empty())
        return Error(ErrorKind::misconfigured, "operation '" + *operation.name + "' was called as a step, but is none",
                     {}, "register it as a step of its request")
            .with_code("step-undeclared");
    if (!call || !call->parent || !call->parent->steps || *call->parent->operation != settings.parent)
        return step_error(operation, "was called outside its request",
                          "call it from the handler of '" + settings.parent + "'", "step-outside");
    // The two may have been registered with different policies of the request.
    const config::OperationSettings& parent = call->parent->steps->settings();
    if (std::ranges::count(parent.steps, settings.step) == 0)
        return step_error(operation, "is not declared by its request", "add its name to the steps", "step-undeclared");
    if (has_record(*call->parent) &&
        (settings.retention < parent.retention || settings.enforcement != Enforcement::enforce))
        return step_error(operation, "has a shorter retention than its request, or is not enforced",
                          "register both with the same policy of the request", "step-settings");
    if (call->item.size() > max_item_bytes)
        return step_error(operation, "has an item of more than 256 bytes", "use the item's id", "step-item");
    return std::nullopt;
}

/// A step's own business fields replace those of its request.
std::string details_of_step(const OperationState& operation, const Request& request, const std::string& key) {
    const ExecutionState& parent = *request.step->parent;
    identify::Body body(request, operation.identifier.rules().limits);
    std::string line = read_business_fields(operation, request, body);
    for (std::string_view rest = parent.steps->inherited().fields; !rest.empty();) {
        const std::string field = "\t" + std::string(base::next_piece(rest, '\t'));
        if (field.starts_with("\t.") && line.find(field.substr(0, field.find('=') + 1)) == std::string::npos)
            line += field;
    }
    line += parent.steps->inherited().details;
    payload::append_detail(line, "key", key);
    payload::append_parent(line, {parent.trace_id, parent.steps->stored().run, request.step->item});
    return line;
}

}  // namespace

std::optional<Error> admit_step(OperationState& operation, const Request& request, Admission& admission) {
    if (auto error = check_step_call(operation, request.step.get())) return error;
    if (operation.take_fault(fakes::StepFault::before)) return injected_fault("before");
    const auto& [parent, item] = *request.step;
    const std::string& step = operation.settings.step;
    // In observe mode the other system must not drop a repeat either.
    const bool stable = parent->steps->settings().enforcement == Enforcement::enforce && !parent->trace_id.empty();
    identify::Identity& identity = admission.identity;
    identity.key = identify::make_step_key(stable ? parent->trace_id : base::to_hex(parent->owner.bytes), step, item);
    identity.keyed = has_record(*parent);
    if (identity.keyed) {
        auto hash = identify::Identification(operation.identifier, request).hash();
        if (!hash) return std::move(hash).error();
        identity.hash = *hash;
        identity.source = KeyRule::Kind::header;
        identity.trace_id = identify::make_step_trace_id(parent->steps->stored().run, step, item);
        admission.trace_hash = base::HashedKey(identity.trace_id).hash;
        admission.fields = details_of_step(operation, request, identity.key);
    }
    if (auto entered = parent->steps->enter(identity.key, step, !item.empty()); !entered)
        return std::move(entered).error();
    return std::nullopt;
}

void StepPart::adopt(std::string_view fields) {
    ExecutionState& execution = ctx_.execution;
    if (ctx_.request->step) {
        parent_ = ctx_.request->step->parent;
        execution.request_id = parent_->request_id;
    }
    const config::OperationSettings& settings = ctx_.settings();
    if (settings.steps.empty()) return;
    execution.steps = std::make_shared<StepRun>(
        settings,
        payload::StoredSteps{base::to_hex(execution.owner.bytes), settings.steps, config::resume_time(settings).count(),
                             execution.binding},
        StepRun::Inherited{std::string(fields), details_for_steps(*ctx_.operation, *ctx_.request, execution)});
}

std::optional<payload::StoredSteps> StepPart::resumable_steps(const Record& record, StoreMillis now) const {
    if (!ctx_.execution.steps || !ctx_.request || record.status != RecordStatus::unknown ||
        record.owner == ctx_.execution.owner)
        return std::nullopt;
    payload::StoredSteps stored = payload::read_details(record).steps;
    if (!can_resume(record, stored, ctx_.settings().steps, now) ||
        !is_for_sender(*ctx_.engine, *ctx_.operation, *ctx_.request, {200, stored.binding, {}, false}))
        return std::nullopt;
    return stored;
}

bool StepPart::resumes(const BeginOutcome& outcome) {
    if (outcome.kind != BeginOutcome::Kind::unknown || !outcome.record || take_overs_ == max_take_overs) return false;
    const auto stored = resumable_steps(*outcome.record, outcome.now);
    take_over_ = stored && ctx_.execution.steps->resume(*outcome.record, *stored, outcome.now);
    if (take_over_) ++take_overs_;
    return take_over_;
}

/// If the record was purged just before the take-over, the claim is a new record with the old steps. It is given back.
void StepPart::claimed(std::uint64_t attempts) noexcept {
    if (attempts != 1 || !resumed()) return;
    ctx_.execution.steps->cancel_resume();
    purged_ = true;
}

bool StepPart::is_unfinished(const Record& record, StoreMillis now) const {
    return resumable_steps(record, now).has_value();
}

void StepPart::complete(FinishRequest& request) {
    const StepRun* const run = ctx_.execution.steps.get();
    if (!run) return;
    if (request.status == RecordStatus::fail && run->resumed()) request.status = RecordStatus::unknown;
    if (request.status != RecordStatus::unknown) return;
    if (mark_.empty()) mark_ = run->mark().text();
    request.outcome_ref = mark_;
}

std::optional<Error> StepPart::reason_not_to_start() const {
    if (purged_)
        return Error(ErrorKind::unavailable, "the request was purged while this retry resumed it; retry again");
    if (!parent_ || (parent_->holds_lease() && parent_->steps->may_start_step())) return std::nullopt;
    return Error(ErrorKind::unavailable, "the step did not start, because the time of its request's attempt is over");
}

StepRun::Ending StepPart::ending_of(const AttemptResult& result, const Answer& answer) const {
    const bool fresh = answer.outcome == Outcome::fresh;
    if (answer.outcome == Outcome::replayed || (fresh && (!answer.failure || answer.rejected))) {
        if (!answer.failure) return {.has_result = true};
        return {.has_result = true, .refusal = answer.failure, .refusal_response = answer.response};
    }
    const bool unknown =
        fresh ? result.thrown_as() == RecordStatus::unknown : answer.outcome == Outcome::outcome_unknown;
    const bool not_started = answer.outcome == Outcome::unavailable && !answer.handler_ran;
    StepRun::Ending ending{.may_have_effect = unknown || !(fresh || not_started), .blocked = unknown || !fresh};
    const protocol::Rules& rules = ctx_.rules();
    const bool runs_again = fresh && (rules.on_unknown == OnUnknown::retry || rules.mode == Mode::atomic);
    if (unknown && !runs_again) {
        using Kind = payload::StepMark::Kind;
        ending.unknown = {rules.on_unknown == OnUnknown::ask ? Kind::asked : Kind::held, ctx_.settings().step,
                          ctx_.execution.trace_id};
    }
    return ending;
}

/// Without memory the step stays "running", which leaves its request unfinished.
void StepPart::report(const AttemptResult& result, Answer& answer) noexcept try {
    if (!parent_) return;
    StepRun::Ending ending = ending_of(result, answer);
    const bool interrupted = ending.has_result && ctx_.operation->take_fault(fakes::StepFault::after);
    parent_->steps->leave(ctx_.execution.key, std::move(ending));
    if (!interrupted) return;
    answer = {};
    answer.outcome = Outcome::unavailable;
    answer.error = injected_fault("after");
} catch (const std::exception&) {
    NEBIS_COVER("the end of a step was not noted");
}

}  // namespace nebis::runtime
