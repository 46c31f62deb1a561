// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/answer_builder.hpp"

#include "base/coverage_point.hpp"
#include "base/resource_errors.hpp"
#include "identify/body/body.hpp"
#include "identify/request_forms.hpp"
#include "runtime/attempt/step_run.hpp"
#include "runtime/call/request_log.hpp"

#include <algorithm>

namespace nebis::runtime {
namespace {

using protocol::Action;
using protocol::Verdict;
using std::chrono::milliseconds;
using telemetry::Message;

/// The retry delay for a duplicate when the rest of the lease is not known.
constexpr std::int64_t default_retry_millis = 1'000;
constexpr milliseconds max_gate_ttl{std::chrono::minutes(10)};
constexpr const char* not_begun_in_time = "the request could not be started within its time budget";

std::optional<Message> message_of(Outcome outcome) {
    switch (outcome) {
        case Outcome::in_progress: return Message::in_progress;
        case Outcome::outcome_unknown: return Message::outcome_unknown;
        case Outcome::duplicate: return Message::duplicate;
        case Outcome::mismatch: return Message::mismatch;
        case Outcome::fenced_off: return Message::fenced_off;
        case Outcome::unavailable: return Message::unavailable;
        default: return std::nullopt;
    }
}

void set_replay(Answer& answer, RecordStatus status, Response response, std::uint64_t version, std::uint32_t attempts) {
    answer.rejected = status == RecordStatus::rejected;
    answer.response = std::move(response);
    answer.fencing_token = version;
    answer.attempt = attempts;
}

/// The handler's value or refusal has not ended its request, so no entry point may pass it on.
void withhold_result(Answer& answer) {
    if (!answer.error) answer.error = Error(ErrorKind::unavailable, "a step of the request could not start; try again");
    const bool needs_operator = answer.error->code() == "stopped" || answer.error->code() == "outcome-unknown";
    answer.outcome = needs_operator ? Outcome::outcome_unknown : Outcome::unavailable;
    if (!needs_operator) answer.retry_after = milliseconds(default_retry_millis);
    answer.message = answer.error->message();
    answer.failure = nullptr;
    answer.rejected = false;
    answer.response = {};
}

}  // namespace

Answer out_of_resources_answer(const EngineContext& engine, const std::exception& fault, bool handler_ran) {
    Answer answer;
    answer.outcome = Outcome::unavailable;
    answer.handler_ran = handler_ran;
    answer.error = base::resource_error(fault, handler_ran ? ErrorKind::maybe_applied : ErrorKind::overloaded);
    answer.retry_after = engine.settings.breaker.open;
    return answer;
}

Answer AnswerBuilder::basic(Outcome outcome) const {
    Answer answer;
    answer.outcome = outcome;
    answer.request_id = ctx_.execution.request_id;
    answer.handler_ran = result_.handler_ran();
    answer.message = message_for(outcome);
    return answer;
}

/// A compressed or multipart body is compared byte by byte, and its bytes may differ on each retry. The mismatch
/// message says so. It reveals nothing about the first request.
std::string AnswerBuilder::message_for(Outcome outcome) const {
    const auto message = message_of(outcome);
    if (!message) return {};
    const telemetry::Messages& texts = ctx_.engine->telemetry->messages;
    std::string text(texts.text(*message));
    if (outcome != Outcome::mismatch || !ctx_.request) return text;
    if (identify::is_compressed(*ctx_.request))
        text.append(" ").append(texts.text(Message::mismatch_compressed));
    else if (identify::is_multipart(identify::media_type(ctx_.request->content_type)))
        text.append(" ").append(texts.text(Message::mismatch_multipart));
    return text;
}

Answer AnswerBuilder::refused(Error error, Outcome outcome) const {
    Answer answer = basic(outcome);
    answer.message = ctx_.engine->telemetry->messages.text(error.code(), error.message());
    answer.error = std::move(error);
    if (outcome == Outcome::unavailable) answer.retry_after = ctx_.engine->settings.breaker.open;
    return answer;
}

Answer AnswerBuilder::joiner_in_progress() const {
    Answer answer = basic(Outcome::in_progress);
    answer.joined = true;
    answer.retry_after = retry_after();
    produce_response(answer);
    return answer;
}

Answer AnswerBuilder::joiner_unavailable() const {
    Answer answer = refused(Error(ErrorKind::unavailable, not_begun_in_time), Outcome::unavailable);
    answer.joined = true;
    return answer;
}

/// Capped, because a store whose clock was set back reports leases longer than any that was granted.
milliseconds AnswerBuilder::retry_after(std::int64_t millis) const {
    return std::min(milliseconds(millis > 0 ? millis : default_retry_millis), ctx_.settings().lease);
}

/// Even an empty result is stored as a response, so a finished record without one was altered outside Nebis.
Response AnswerBuilder::missing_response(const Record& record) const {
    NEBIS_COVER("met a finished record without a response");
    ctx_.metrics().damaged.add();
    log_missing_response(ctx_, record);
    return {record.status == RecordStatus::rejected ? 422 : 200, {}, {}, true};
}

void AnswerBuilder::produce_response(Answer& answer) const {
    const config::OperationSettings& settings = ctx_.settings();
    const bool duplicate = answer.outcome == Outcome::in_progress || answer.outcome == Outcome::outcome_unknown ||
                           answer.outcome == Outcome::duplicate;
    if (!duplicate || settings.on_duplicate != OnDuplicate::give || !settings.response_producer.object || !ctx_.request)
        return;
    try {
        answer.response = settings.response_producer.object->produce(
            {*ctx_.operation->name, answer.outcome, answer.retry_after.count()}, *ctx_.request);
        answer.produced = true;
    } catch (...) {
        NEBIS_COVER("the response producer threw");  // the duplicate gets the standard refusal
    }
}

void AnswerBuilder::set_fresh(Answer& answer, const Action& action) {
    const std::exception_ptr& failure = result_.failure();
    answer.rejected = result_.response().status != 0 && failure && action.status == RecordStatus::rejected;
    answer.failure = failure;
    // A record that is still being written needs the response.
    answer.response = action.recorded ? result_.take_response() : Response(result_.response());
    if (failure && !answer.rejected) answer.response = {};
    // Adapters must not treat an inner call's exception as this call's outcome either.
    if (result_.from_inner_call() && action.status == RecordStatus::unknown)
        answer.error =
            Error(ErrorKind::maybe_applied, "a protected call inside the handler failed").with_code("outcome-unknown");
    if (const StepRun* const steps = ctx_.execution.steps.get()) {
        // Until its end is durable, a retry or the callback may still take the request another way.
        const bool may_still_change = !action.recorded && !action.unprotected;
        if (result_.has_reason_to_withhold()) answer.error = error_;
        // A step's "not executed" would invite the client to send a new key.
        if (action.status == RecordStatus::unknown || may_still_change) answer.error = steps->unfinished_error();
        if (result_.overruled() || may_still_change) withhold_result(answer);
    }
    if (!action.unprotected && action.version == 0)
        answer.fencing_token = ctx_.execution.version.load(std::memory_order_relaxed);
}

/// A gateway passes on what its upstream has said, and the caller of a step is no client.
void AnswerBuilder::note_open_request(Answer& answer) const noexcept {
    const bool has_record = !answer.unprotected && ctx_.settings().mode != Mode::mark;
    if (answer.outcome != Outcome::fresh || !answer.failure || !has_record) return;
    if (!ctx_.request || ctx_.request->step || identify::proxied_form(*ctx_.request)) return;
    answer.left_open = true;
    const protocol::Rules& rules = ctx_.rules();
    if (rules.on_unknown == OnUnknown::retry || (rules.on_unknown == OnUnknown::ask && rules.resolver))
        answer.retry_after = retry_after();
}

void AnswerBuilder::set_unavailable(Answer& answer, const Action& action) const {
    Error error = error_ ? *error_ : Error(ErrorKind::unavailable, not_begun_in_time);
    if (action.maybe)
        error = Error(ErrorKind::maybe_applied, "it is unknown whether the transaction committed", error.detail());
    answer.retry_after = ctx_.engine->settings.breaker.open;
    if (error.kind() == ErrorKind::overloaded)
        answer.message = ctx_.engine->telemetry->messages.text(Message::overloaded);
    if (error.kind() == ErrorKind::corrupt) {
        NEBIS_COVER("met a damaged record");
        ctx_.metrics().damaged.add();
    }
    answer.error = std::move(error);
}

Answer AnswerBuilder::build(const Action& action) {
    Answer answer = basic(action.verdict == Verdict::fresh ? Outcome::fresh : Outcome::unavailable);
    answer.fencing_token = action.version;
    if (action.version != 0 || result_.handler_ran())
        answer.attempt = ctx_.execution.attempt.load(std::memory_order_relaxed);
    else
        answer.attempt = 0;
    answer.recorded = action.recorded;
    answer.unprotected = action.unprotected;
    const auto set_outcome = [&](Outcome outcome) {
        answer.outcome = outcome;
        answer.message = message_for(outcome);
    };
    switch (action.verdict) {
        case Verdict::fresh: set_fresh(answer, action); break;
        case Verdict::row:
            if (record_ && is_terminal(record_->status)) {
                set_outcome(Outcome::replayed);
                set_replay(answer, record_->status, record_->response ? *record_->response : missing_response(*record_),
                           record_->version, record_->attempts);
            } else {
                // The operator's decision about this attempt stands, and the key may run again.
                answer.error = Error(ErrorKind::unavailable, "an operator has settled this request as not executed");
            }
            break;
        case Verdict::cached:
            set_outcome(Outcome::replayed);
            set_replay(answer, cached_->status, cached_->response, cached_->version, cached_->attempts);
            break;
        case Verdict::resolved:
            set_outcome(Outcome::replayed);
            set_replay(answer, action.status, result_.take_response(), record_ ? record_->version : 0,
                       record_ ? record_->attempts : 0);
            break;
        case Verdict::in_progress:
        case Verdict::abandoned:
            set_outcome(Outcome::in_progress);
            answer.retry_after = retry_after(action.retry_after);
            break;
        case Verdict::mismatch: set_outcome(Outcome::mismatch); break;
        case Verdict::unknown:
            set_outcome(Outcome::outcome_unknown);
            if (result_.handler_ran()) answer.failure = result_.failure();
            // A retry helps only if it asks a resolver. A held record waits for an operator.
            if (ctx_.rules().on_unknown == OnUnknown::ask && ctx_.rules().resolver) answer.retry_after = retry_after();
            break;
        case Verdict::duplicate: set_outcome(Outcome::duplicate); break;
        case Verdict::fenced_off:
            set_outcome(Outcome::fenced_off);
            ctx_.metrics().fenced_off.add();
            NEBIS_COVER("an attempt was fenced off");
            break;
        case Verdict::over_quota:
            set_outcome(Outcome::refused);
            answer.error = Error(ErrorKind::overloaded, "this caller has reached its quota of new keys", {},
                                 "retry later, or raise `quota.new-keys`")
                               .with_code("too-many-new-keys");
            answer.message = ctx_.engine->telemetry->messages.text(Message::too_many_new_keys);
            answer.retry_after = quota_.retry_after();
            break;
        case Verdict::unavailable:
        case Verdict::none: set_unavailable(answer, action); break;
    }
    if (record_ && answer.outcome != Outcome::fresh && answer.outcome != Outcome::unavailable &&
        answer.fencing_token == 0) {
        answer.fencing_token = record_->version;
        answer.attempt = record_->attempts;
    }
    if (action.verdict != Verdict::fresh) produce_response(answer);
    return answer;
}

void AnswerBuilder::cache(const Action& action, const RequestHash& hash) {
    try {
        cache_or_throw(action, hash);
    } catch (const std::bad_alloc&) {
        NEBIS_COVER("an answer was not kept in memory");
    }
}

void AnswerBuilder::cache_or_throw(const Action& action, const RequestHash& hash) {
    const config::OperationSettings& settings = ctx_.settings();
    const ExecutionState& execution = ctx_.execution;
    RecordStatus status{};
    milliseconds retained = settings.retention;
    const Response* response = &result_.stored();
    std::uint64_t version = action.version != 0 ? action.version : execution.version.load(std::memory_order_relaxed);
    std::uint32_t attempts = execution.attempt.load(std::memory_order_relaxed);
    switch (action.verdict) {
        case Verdict::fresh:
            if (!action.recorded || !is_terminal(action.status)) return;
            // `mark` replays nothing, and an unprotected run leaves no record to replay.
            if (action.unprotected || settings.mode == Mode::mark) return;
            status = action.status;
            break;
        case Verdict::row:
            if (!record_ || !is_terminal(record_->status) || !record_->response) return;
            status = record_->status;
            response = &*record_->response;
            version = record_->version;
            attempts = record_->attempts;
            retained = milliseconds(record_->expire_time - record_read_at_);
            break;
        case Verdict::cached:  // the gate has it already
            if (settings.local_cache.count() > 0)
                ctx_.engine->cache.put(cached_, ctx_.trace_hash, ctx_.now, settings.local_cache);
            return;
        default: return;
    }
    if (payload::has_mark(*response, payload::declined_header)) return;  // another request may replace it
    // An in-process store answers as fast as the cache, and most requests have no duplicate. With such a store a result
    // is copied only when it has been requested again.
    const bool skip_local = ctx_.store().direct() && action.verdict == Verdict::fresh;
    const milliseconds local_ttl = skip_local ? milliseconds(0) : std::min(settings.local_cache, retained);
    const bool for_gate = ctx_.rules().gate && !ctx_.operation->gate->direct();
    if (local_ttl.count() <= 0 && !for_gate) return;
    auto result = std::make_shared<CachedResult>();
    result->status = status;
    result->version = version;
    result->attempts = attempts;
    result->request_hash = hash;
    result->trace_id = execution.trace_id;
    result->response = *response;
    if (for_gate) {
        auto renamed = local_ttl.count() > 0 ? std::make_shared<CachedResult>(*result) : result;
        renamed->trace_id = execution.name_in_gate();
        cached_ = std::move(renamed);
        gate_ttl_ = std::min(max_gate_ttl, retained - settings.lease);
    }
    if (local_ttl.count() > 0) ctx_.engine->cache.put(std::move(result), ctx_.trace_hash, ctx_.now, local_ttl);
}

void AnswerBuilder::attach_result(LeaveRequest& request) const noexcept {
    if (!cached_ || gate_ttl_.count() <= 0) return;
    request.result = cached_.get();
    request.result_ttl_millis = gate_ttl_.count();
}

}  // namespace nebis::runtime
