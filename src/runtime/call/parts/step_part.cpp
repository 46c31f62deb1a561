// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/step_part.hpp"

#include "base/ascii.hpp"
#include "base/coverage_point.hpp"
#include "base/digest.hpp"
#include "identify/trace_id.hpp"
#include "payload/sealed_store.hpp"
#include "public/refusals.hpp"
#include "runtime/call/parts/request_snapshot.hpp"
#include "runtime/maintenance/record_actions.hpp"
#include "runtime/maintenance/step_lookup.hpp"

#include <algorithm>

namespace nebis::runtime {
namespace {

constexpr std::size_t max_item_bytes = 256;
constexpr std::size_t argument_digest_digits = 16;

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
    // After an effect, a refusal would leave the request half done.
    if (call->partial_arguments && has_record(*call->parent) && !call->parent->steps->may_have_effects())
        return step_error(
            operation, "has an argument that no Codec can encode, so a retry with another would get its first result",
            "give it a Codec, or name the arguments that count with Step::comparing", "step-arguments");
    return std::nullopt;
}

std::string stored_item(const std::string& item) {
    return item.size() <= max_item_bytes ? item : "#" + base::to_hex(base::sha256(item));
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
    const bool stores_key = parent.trace_id.starts_with(identify::hashed_tag) &&
                            parent.steps->settings().store_details != config::StoreDetails::never;
    payload::append_parent(line, {parent.trace_id, parent.steps->stored().run, stored_item(request.step->item),
                                  stores_key ? parent.key : std::string()});
    return line;
}

/// The run makes it useless to look a digest up in a table of card numbers.
std::string argument_digest(const StepRun& run, const Request& request) {
    const std::string& arguments = request.step->arguments ? *request.step->arguments : request.body;
    // Arguments that cannot be compared count as changed in every other attempt.
    const std::string attempt = request.step->partial_arguments ? base::to_hex(request.step->parent->owner.bytes) : "";
    return base::to_hex(base::sha256(run.stored().run + attempt + arguments)).substr(0, argument_digest_digits);
}

void warn_of_step(const EngineContext& engine, const OperationState& step, telemetry::Event event) {
    event.level = telemetry::Level::warn;
    event.operation = *step.name;
    engine.telemetry->log->write(event);
}

/// A callback after a commit may have nobody to throw to.
void log_late_step(const EngineContext& engine, OperationState& step) {
    telemetry::Event event{.level = telemetry::Level::error,
                           .message = "a step did not run, because it was called after its request had ended",
                           .operation = *step.name,
                           .hint = "call it before the handler returns, and before its transaction commits"};
    if (step.exception_lines.admit(event)) engine.telemetry->log->write(event);
}

/// A handler may catch the error, and go on without the step.
void log_repeated_step(const EngineContext& engine, OperationState& step, const Error& error) {
    telemetry::Event event{.level = telemetry::Level::error,
                           .message = "a step did not run, because its request has called it before",
                           .operation = *step.name,
                           .hint = error.hint()};
    if (step.exception_lines.admit(event)) engine.telemetry->log->write(event);
}

bool lacks_value(const Answer& answer) {
    return answer.outcome == Outcome::replayed && answer.response.tombstone && !payload::is_spilled(answer.response);
}

void interrupt_unless_optional(const OperationState& step, StepRun& run) {
    if (step.settings.step_kind != StepKind::optional) run.interrupt();
}

}  // namespace

std::optional<Error> admit_step(const EngineContext& engine, OperationState& operation, const Request& request,
                                Admission& admission) {
    if (auto error = check_step_call(operation, request.step.get())) return error;
    const auto& parent = request.step->parent;
    const std::string item = stored_item(request.step->item);
    const std::string& step = operation.settings.step;
    StepRun& run = *parent->steps;
    if (operation.take_fault(fakes::StepFault::before)) {
        interrupt_unless_optional(operation, run);
        return injected_fault("before");
    }
    // In observe mode the other system must not drop a repeat either.
    const bool stable = run.settings().enforcement == Enforcement::enforce && !parent->trace_id.empty();
    const bool from_run = !stable || (run.stored().keys_from_run && has_record(*parent));
    identify::Identity& identity = admission.identity;
    identity.key = identify::make_step_key(from_run ? run.stored().run : parent->trace_id, step, item);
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
    auto entered = run.enter(operation.settings, item, argument_digest(run, request));
    if (!entered) {
        if (entered.error().code() == "step-outside") log_late_step(engine, operation);
        if (entered.error().code() == "step-repeated") log_repeated_step(engine, operation, entered.error());
        return std::move(entered).error();
    }
    admission.step_id = *entered;
    return std::nullopt;
}

void StepPart::adopt(StepRun::Id id) {
    if (!ctx_.request->step) return;
    parent_ = ctx_.request->step->parent;
    id_ = id;
    ctx_.execution.request_id = parent_->request_id;
    using State = StepRun::State;
    const State state = parent_->steps->entry(id).state;
    must_replay_ = state == State::finished || state == State::refused || state == State::failed_for_good;
    if (parent_->steps->is_second_run(id)) begin_second_run();
}

void StepPart::begin_second_run() noexcept {
    NEBIS_COVER("a step ran a second time");
    is_second_run_ = true;
    must_replay_ = ctx_.keyed = ctx_.execution.marks_writes = false;
}

void StepPart::adjust(Answer& answer) const noexcept {
    if (!is_second_run_) return;
    answer.unprotected = answer.rejected = false;
    answer.recorded = true;
}

// ---- replay

Answer StepPart::replay_failure(const StepRun::Entry& entry) const {
    Answer answer = answers_.basic(Outcome::replayed);
    answer.rejected = true;
    answer.response = entry.failure;
    answer.failure = replayed_failure(entry.failure, entry.failure_types);
    return answer;
}

/// Gives a finished step whose record is gone an UNKNOWN one, which a resolver or an operator can settle.
Answer StepPart::hold_lost_step(const BeginRequest& claim, const StoreDeadline& deadline,
                                const std::shared_ptr<const void>& call) const {
    const auto begun = run_job<BeginOutcome>(ctx_.store(), std::make_shared<StoreJob>(claim, deadline, call));
    if (!begun) return answers_.refused(begun.error(), Outcome::unavailable);
    if (begun->kind != BeginOutcome::Kind::acquired) return answers_.basic(Outcome::in_progress);
    warn_of_step(*ctx_.engine, *ctx_.operation,
                 {.message = "the record of a step is gone while its request is open, so its outcome is unknown",
                  .key_hash = telemetry::key_hash(claim.trace_id)});
    FinishRequest hold;
    hold.trace_id = claim.trace_id;
    hold.version = begun->version;
    hold.owner = claim.owner;
    hold.status = RecordStatus::unknown;
    hold.retention_millis = claim.retention_millis;
    hold.outcome_ref = payload::without_seals(*ctx_.store().store()).hold_mark();
    (void)ctx_.store().run(std::make_shared<StoreJob>(hold, deadline, call));  // otherwise recovery does it
    return answers_.basic(Outcome::outcome_unknown);
}

std::optional<Answer> StepPart::replay(const std::function<BeginRequest()>& claim,
                                       const std::shared_ptr<const void>& call) {
    const StepRun::Entry entry = parent_->steps->entry(id_);
    if (entry.state == StepRun::State::failed_for_good) return replay_failure(entry);
    const StoreDeadline deadline = ctx_.own_budget();
    auto found = find_step_record(*ctx_.operation, ctx_.execution.trace_id, deadline);
    if (!found) return answers_.refused(std::move(found).error(), Outcome::unavailable);
    if (!*found) return hold_lost_step(claim(), deadline, call);
    Record& record = **found;
    if (record.status == RecordStatus::fail) return std::nullopt;
    if (!is_terminal(record.status)) return answers_.basic(Outcome::outcome_unknown);
    Answer answer = answers_.basic(Outcome::replayed);
    answer.rejected = record.status == RecordStatus::rejected;
    answer.response = record.response ? *std::move(record.response) : answers_.missing_response(record);
    const bool needs_value = !ctx_.request->step->checks_value && ctx_.operation->values.form() != ValueForm::none;
    if (needs_value && lacks_value(answer) && parent_->steps->allow_second_run(id_)) {
        begin_second_run();
        return std::nullopt;
    }
    answer.fencing_token = record.version;
    answer.attempt = record.attempts;
    return answer;
}

// ---- a new attempt

void StepPart::offer_journal(StoreJob& claim) {
    if (!parent_ || offer_ || ctx_.rules().claim_inside) return;
    offer_ = parent_->steps->offer_journal(id_, ctx_.store());
    if (!offer_) return;
    is_offer_open_ = true;
    std::get<BeginRequest>(claim.in).journal = &offer_->write;
    claim.bytes = offer_->journal.body.size();
}

void StepPart::claim_answered(const Result<BeginOutcome>& outcome) noexcept {
    if (!outcome) return claim_failed(outcome.error());
    end_offer(outcome->wrote_journal ? StepRun::OfferEnd::written : StepRun::OfferEnd::ignored);
}

void StepPart::claim_failed(const Error& error) noexcept {
    end_offer(error.kind() == ErrorKind::maybe_applied ? StepRun::OfferEnd::unanswered : StepRun::OfferEnd::ignored);
}

/// A call that has run out of memory may go on without a reply to its claim. So each later stage ends the offer too.
void StepPart::end_offer(StepRun::OfferEnd end) noexcept {
    if (std::exchange(is_offer_open_, false)) parent_->steps->end_offer(id_, end);
}

void StepPart::claimed(bool took_over) noexcept {
    const config::OperationSettings& settings = ctx_.settings();
    if (!parent_ || settings.step_kind == StepKind::lookup) return;
    if (took_over && settings.mode == Mode::execute && settings.on_unknown == OnUnknown::retry)
        repeats_unknown_try_ = true;
}

Result<void> StepPart::prepare() {
    end_offer(StepRun::OfferEnd::unanswered);
    if (auto late = reason_not_to_start()) return *std::move(late);
    return parent_->steps->start(id_);
}

std::optional<Error> StepPart::reason_not_to_start() const {
    if (!parent_ || (parent_->holds_lease() && ctx_.execution.holds_lease())) return std::nullopt;
    return Error(ErrorKind::unavailable, "the step did not start, because the time of its request's attempt is over");
}

void StepPart::complete(FinishRequest& request) const noexcept {
    if (repeats_unknown_try_ && request.status == RecordStatus::fail) request.status = RecordStatus::unknown;
}

// ---- the end

StepRun::Ending StepPart::ending_of(const AttemptResult& result, const Answer& answer) const {
    using Seen = StepRun::Seen;
    const bool fresh = answer.outcome == Outcome::fresh, replayed = answer.outcome == Outcome::replayed;
    // The first run has had its effect, so the request must not act on a failure of the second.
    const bool has_failed = answer.failure || payload::returned_by(answer.response) != protocol::Returned::success;
    if (is_second_run_ && (!fresh || has_failed)) return {.seen = Seen::unknown, .thrown = answer.failure};
    if (replayed || (fresh && (!answer.failure || answer.rejected))) {
        StepRun::Ending ending{
            .seen = Seen::value, .unrecorded = !answer.recorded && !answer.unprotected, .thrown = answer.failure};
        ending.value_missing = lacks_value(answer) && (answer.rejected || !ctx_.request->step->checks_value);
        ending.returned = payload::returned_by(answer.response);
        if (!answer.rejected) return ending;
        ending.by_operator = payload::has_mark(answer.response, payload::operator_header);
        ending.seen = replayed && answer.failure ? Seen::failure : Seen::refusal;
        ending.failure = {answer.response, std::string(stored_type_of(answer.response))};
        if (fresh) ending.failure.own_types = describe_failure(ctx_.settings(), answer.failure).own_types;
        return ending;
    }
    if (fresh && result.thrown() && result.thrown_as() == RecordStatus::fail && !repeats_unknown_try_)
        return {.seen = Seen::failure,
                .thrown = answer.failure,
                .failure = describe_failure(ctx_.settings(), answer.failure)};
    const bool refused = answer.outcome == Outcome::unavailable || answer.outcome == Outcome::refused;
    if (refused && !answer.handler_ran) return {Seen::not_started};

    StepRun::Ending ending{.seen = Seen::unknown, .thrown = answer.failure};
    const protocol::Rules& rules = ctx_.rules();
    const bool runs_again = rules.on_unknown == OnUnknown::retry || (rules.mode == Mode::atomic && !result.holds_key());
    if (fresh ? !runs_again : answer.outcome == Outcome::outcome_unknown) {
        using Kind = payload::StepMark::Kind;
        ending.unknown = {rules.on_unknown == OnUnknown::ask ? Kind::asked : Kind::held, ctx_.settings().step,
                          ctx_.execution.trace_id};
    }
    return ending;
}

/// Without memory the step stays "running", which leaves its request unfinished.
void StepPart::report(const AttemptResult& result, Answer& answer) noexcept try {
    if (!parent_) return;
    end_offer(StepRun::OfferEnd::unanswered);
    StepRun::Ending ending = ending_of(result, answer);
    answer.step_id = id_;
    StepRun& run = *parent_->steps;
    const bool loses_type =
        !ending.failure.own_types.empty() && !is_replayed_with_type(ending.failure.own_types.front(), answer.rejected);
    if (loses_type && !ctx_.operation->warned_of_failure_type.exchange(true))
        warn_of_step(*ctx_.engine, *ctx_.operation,
                     {.message = "a retry would get this failure of a step as one of its base types",
                      .error_kind = ending.failure.type,
                      .hint = "call nebis::register_refusal for this type"});
    const bool has_result = ending.seen == StepRun::Seen::value || ending.seen == StepRun::Seen::refusal;
    run.leave(id_, std::move(ending));
    if (!has_result || !ctx_.operation->take_fault(fakes::StepFault::after)) return;
    interrupt_unless_optional(*ctx_.operation, run);
    answer = {};
    answer.outcome = Outcome::unavailable;
    answer.error = injected_fault("after");
} catch (const std::exception&) {
    NEBIS_COVER("the end of a step was not noted");
}

}  // namespace nebis::runtime
