// SPDX-License-Identifier: Apache-2.0
// What a Call adds to the protocol for steps: resuming a request, keeping its journal, running it in a transaction,
// and replaying a step.
#include "base/exception_info.hpp"
#include "base/this_thread.hpp"
#include "runtime/call/call.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

/// When to look again at a request that another attempt is about to take over.
constexpr std::int64_t take_over_millis = 100;

Error error_of_runner(const std::exception_ptr& failure) {
    return {ErrorKind::unavailable, "the transaction did not commit", base::describe(failure).text};
}

}  // namespace

/// Runs work that waits for the store, on a thread that may wait.
Call::Next Call::with_store_thread(const std::function<Next()>& work) {
    if (blocking()) return work();
    try {
        ctx_.engine->journal_threads.post([self = shared_from_this(), work] {
            base::is_engine_thread = true;
            self->resume(work);
        });
        return std::nullopt;
    } catch (const std::exception&) {  // without a thread, this one waits
    }
    return work();
}

Call::Next Call::resume_request(BeginOutcome outcome) {
    return with_store_thread([this, outcome = std::move(outcome)]() -> Next {
        const auto reserved = resume_.reserve(*outcome.record, outcome.now, store_deadline());
        if (!reserved)
            return not_begun(Error(ErrorKind::unavailable, reserved.error().message(), reserved.error().detail()),
                             false);
        if (*reserved) return begin(action_);
        BeginOutcome busy;
        busy.kind = BeginOutcome::Kind::in_progress;
        busy.version = outcome.record->version;
        busy.remaining_millis = take_over_millis;
        busy.now = outcome.now;
        return begun(std::move(busy));
    });
}

Call::Next Call::prepare_steps() {
    must_prepare_steps_ = false;
    const auto work = [this]() -> Next {
        Result<void> prepared = step_.is_step() ? step_.prepare() : resume_.prepare();
        const bool atomic = action_.kind == Action::Kind::run_atomic;
        if (!prepared)
            return refuse_start(atomic ? Event::Kind::atomic_ended : Event::Kind::handled, std::move(prepared).error());
        ctx_.now = Clock::now();
        return atomic ? run_atomic(action_) : run_handler(action_);
    };
    const bool uses_store = !action_.unprotected && (step_.is_step() || resume_.resumed());
    return uses_store ? with_store_thread(work) : work();
}

Call::Next Call::run_transaction_with_steps() {
    using Kind = AtomicReport::Kind;
    using Ending = CommitPart::Ending;
    AtomicReport report = transact(action_);
    if (ctx_.has_died()) return stop_dead();
    const Error reason = report.error.value_or(Error(ErrorKind::unavailable, "the attempt no longer owns its record"));
    if (!result_.handler_ran() && !report.failure) return refuse_start(Event::Kind::handled, reason);
    if (report.left_writes) ctx_.execution.steps->set_own_effect(true);

    if (report.kind == Kind::committed) {
        commit().set_ending(Ending::committed);
    } else if (report.kind == Kind::ambiguous && commit().is_prepared()) {
        ambiguous_ = telemetry::Resolved::unresolved;
        answers_.set_error(reason);
        answers_.note_store_failure();
    } else if (report.failure && !report.left_writes && !commit().is_prepared()) {
        commit().set_ending(Ending::rolled_back);
    } else {
        // It is not the handler's exception, so no list of final exceptions may end the request with it.
        commit().fail(report.error || !report.failure ? reason : error_of_runner(report.failure));
    }
    return handler_ended({std::nullopt, std::move(report.failure)});
}

Call::Next Call::list_and_finish() {
    return with_store_thread([this]() -> Next {
        auto listed = resume_.list_standing_effects(store_deadline());
        ctx_.now = Clock::now();
        if (!listed) return finished(std::move(listed).error());
        return *listed ? finish(action_) : Next(finished(FinishOutcome{}));
    });
}

void Call::replay_step() {
    enter_drain_latch();
    (void)with_store_thread([this]() -> Next {
        std::optional<Answer> answer;
        try {
            answer = step_.replay(
                [this] {
                    return begin_request(
                        {.kind = Action::Kind::begin, .until = millis_of(ctx_.now + ctx_.settings().budget)});
                },
                shared_from_this());
        } catch (const std::exception& fault) {
            answer = out_of_resources_answer(*ctx_.engine, fault, false);
        }
        ctx_.now = Clock::now();
        answer ? end_with(*std::move(answer)) : begin_work();
        return std::nullopt;
    });
}

}  // namespace nebis::runtime
