// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/flight_member.hpp"

#include "base/coverage_point.hpp"
#include "runtime/attempt/foreign_exception.hpp"
#include "runtime/attempt/step_run.hpp"

#include <vector>

namespace nebis::runtime {
namespace {

/// Returns `running` or `begin_again` without allocating.
std::shared_ptr<const FlightResult> static_result(FlightResult::Kind kind) noexcept {
    static const FlightResult running{FlightResult::Kind::running, {}, {}};
    static const FlightResult begin_again{FlightResult::Kind::begin_again, {}, {}};
    return {std::shared_ptr<const FlightResult>(), kind == FlightResult::Kind::running ? &running : &begin_again};
}

/// Such an exception only stands for the application's own exception or value, which a joiner cannot get.
bool is_foreign(const std::exception_ptr& failure) {
    try {
        if (failure) std::rethrow_exception(failure);
    } catch (const ForeignException&) {
        return true;
    } catch (...) {
        return false;
    }
    return false;
}

}  // namespace

SingleFlight::Entry FlightMember::enter(FlightJoiner& joiner, const RequestHash& hash, bool patient) {
    const SingleFlight::Entry entry = ctx_.engine->flights.enter(*this, joiner, ctx_.key(), hash, patient);
    // No write otherwise: after `joined`, the leader's thread may already be driving this call.
    if (entry == SingleFlight::Entry::leads) leads_ = true;
    return entry;
}

bool FlightMember::surely_runs() const noexcept {
    return !ending_.load(std::memory_order_acquire) && !ctx_.execution.lost() &&
           ctx_.execution.lease_left(Clock::now()).count() > 0;
}

void FlightMember::mark_running() {
    if (!leads_) return;
    ending_.store(false, std::memory_order_release);
    std::vector<std::shared_ptr<FlightJoiner>> impatient;
    try {
        impatient = ctx_.engine->flights.mark_running(ctx_.key(), this);
    } catch (const std::bad_alloc&) {  // they are notified when the attempt ends
    }
    for (const auto& joiner : impatient) joiner->on_flight_result(static_result(FlightResult::Kind::running));
}

void FlightMember::cancel_ending() {
    ending_.store(false, std::memory_order_release);
    if (surely_runs()) mark_running();
}

void FlightMember::complete(const Answer& answer, protocol::Verdict verdict) {
    if (!leads_) return;
    leads_ = false;
    const auto joiners = ctx_.engine->flights.complete(ctx_.key(), this);
    if (joiners.empty()) return;
    std::shared_ptr<const FlightResult> result = static_result(FlightResult::Kind::begin_again);
    try {
        result = result_for_joiners(answer, verdict);
    } catch (const std::bad_alloc&) {
        NEBIS_COVER("joiners begin themselves, for want of memory to tell them more");
    }
    for (const auto& joiner : joiners) joiner.call->on_flight_result(result);
}

void FlightMember::complete_after_answer(std::uint64_t version) {
    if (!leads_) return;
    const Answer answer = answers_.or_fallback([&] {
        Answer fresh = answers_.basic(Outcome::fresh);
        fresh.response = result_.response();
        fresh.failure = result_.failure();
        fresh.rejected = recorded_as_ == RecordStatus::rejected;
        if (fresh.failure && !fresh.rejected) fresh.response = {};
        fresh.fencing_token = version;
        fresh.attempt = ctx_.execution.attempt.load(std::memory_order_relaxed);
        return fresh;
    });
    complete(answer, recorded_as_ ? protocol::Verdict::fresh : protocol::Verdict::fenced_off);
}

void FlightMember::abandon() {
    if (!leads_) return;
    Answer dropped;
    dropped.outcome = Outcome::fenced_off;
    complete(dropped, protocol::Verdict::fenced_off);
}

/// Joiners share what the store reported about the key, and every recorded outcome. That includes FAIL, so that they do
/// not all run again at once. They begin again if the leader never started, was fenced off or lost its caller, and
/// after a failure in another language.
///
/// A success, a rejection and "unavailable" are valid for every joiner. Any other state may have changed since the
/// leader's query, and a client may already have seen the change.
FlightResult::Kind FlightMember::kind_of(const Answer& answer, protocol::Verdict verdict) const {
    using protocol::Verdict;
    using Kind = FlightResult::Kind;
    const bool held = ctx_.rules().on_unknown == OnUnknown::hold && ctx_.settings().mode != Mode::atomic;
    if (abandoned_record(ctx_.request)) return Kind::begin_again;  // its answer was not made for a client
    switch (verdict) {
        case Verdict::fresh:
            if (answer.unprotected) return Kind::answer;
            if (!answer.recorded) return Kind::running;
            if (answered_as_ == RecordStatus::unknown)
                return held && !ctx_.execution.steps ? Kind::dated_answer : Kind::begin_again;
            if (is_terminal(answered_as_)) return Kind::answer;
            return is_foreign(answer.failure) ? Kind::begin_again : Kind::dated_answer;
        case Verdict::in_progress: return Kind::dated_busy;
        case Verdict::mismatch: return Kind::dated_answer;
        case Verdict::fenced_off:
        case Verdict::over_quota:  // a joiner may belong to another caller
        case Verdict::abandoned: return Kind::begin_again;
        case Verdict::unavailable:
            return result_.handler_ran() || answer.fencing_token == 0 ? Kind::answer : Kind::begin_again;
        case Verdict::unknown: return held && !ctx_.execution.steps ? Kind::dated_answer : Kind::begin_again;
        default: return Kind::answer;
    }
}

std::shared_ptr<const FlightResult> FlightMember::result_for_joiners(const Answer& answer,
                                                                     protocol::Verdict verdict) const {
    auto shared = std::make_shared<FlightResult>();
    shared->kind = kind_of(answer, verdict);
    shared->answer = answer;
    shared->as_of = as_of_;
    if (answer.outcome == Outcome::fresh) {
        if (answered_as_ == RecordStatus::unknown) {
            // The leader's caller gets the exception. A duplicate gets what it would get from the record.
            shared->answer = answers_.basic(Outcome::outcome_unknown);
        } else if (!answer.failure || answer.rejected) {
            if (ctx_.settings().on_finished == OnFinished::refuse) {
                shared->answer = answers_.basic(Outcome::duplicate);
            } else {
                shared->answer.outcome = Outcome::replayed;
                shared->answer.failure = nullptr;
                if (result_.too_large()) shared->answer.response = result_.stored();
            }
        }
        answers_.produce_response(shared->answer);
    }
    shared->answer.unprotected = answer.unprotected;
    shared->answer.handler_ran = false;
    shared->answer.joined = true;
    return shared;
}

}  // namespace nebis::runtime
