// SPDX-License-Identifier: Apache-2.0
#include "base/coverage_point.hpp"
#include "base/futex.hpp"
#include "base/this_thread.hpp"
#include "runtime/call/call.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {

/// The answers a joiner shares: every recorded outcome, a FAIL too, so that no herd runs again; and what the store said
/// about the key. Only a leader that never started, was fenced off or was left by its caller makes it begin again.
///
/// Success, a refusal and "unavailable" hold for whoever hears them. Anything else may have changed between the
/// leader's question and its landing, and a client may know that already.
Call::SharedKind Call::shared_kind(const Answer& answer, protocol::Verdict verdict) const {
    using Verdict = protocol::Verdict;
    const bool held = operation_->rules.on_unknown == OnUnknown::hold && operation_->settings.mode != Mode::atomic;
    switch (verdict) {
        case Verdict::fresh:
            if (answer.unprotected) return SharedKind::answer;
            if (!answer.recorded) return SharedKind::running;
            if (ended_as_ == RecordStatus::unknown) return held ? SharedKind::answer_then : SharedKind::again;
            return is_terminal(ended_as_) ? SharedKind::answer : SharedKind::answer_then;
        case Verdict::in_progress: return SharedKind::busy_then;
        case Verdict::mismatch: return SharedKind::answer_then;
        case Verdict::fenced_off:
        case Verdict::over_quota:  // a joiner may be another caller
        case Verdict::abandoned: return SharedKind::again;
        case Verdict::unavailable:
            return handler_ran_ || answer.fencing_token == 0 ? SharedKind::answer : SharedKind::again;
        case Verdict::unknown: return held ? SharedKind::answer_then : SharedKind::again;
        default: return SharedKind::answer;
    }
}

/// False: this call is a joiner, and is answered by its leader or has been answered already.
bool Call::join_or_lead() {
    leads_ = false;
    if (operation_->settings.mode == Mode::mark)
        return true;  // the first decides, the others are refused: nothing to share
    const bool waits = operation_->rules.wait_for_answer || options_.patient;
    const auto end = [this](Answer answer) {
        end_with(std::move(answer));
        return false;
    };
    for (;;) {
        const std::uint32_t ticket = open_wait();
        switch (services_->flights.enter(*this, key(), hash_, waits)) {
            case SingleFlight::Entry::leads: leads_ = true; [[fallthrough]];
            case SingleFlight::Entry::alone: close_wait(ticket); return true;
            case SingleFlight::Entry::busy: close_wait(ticket); return end(joiner_late());
            case SingleFlight::Entry::full: close_wait(ticket); return end(joiner_knows_nothing());
            case SingleFlight::Entry::joined: break;
        }
        NEBIS_COVER("joined a leader of this process");
        end_turn();
        operation_->metrics.waiting.add();
        if (options_.executor) {
            watch_leader(ticket);
            return false;
        }
        if (!wait_for_leader(ticket)) return false;
        // told to begin again
    }
}

/// For the end of an attempt that is known to run.
Call::Clock::time_point Call::waits_until() const {
    const config::OperationSettings& settings = operation_->settings;
    if (options_.patient) return started_ + std::max(settings.lease_max, settings.wait);
    return operation_->rules.wait_for_answer ? started_ + settings.wait : started_;
}

/// For word whether there is one: that takes no longer than a begin.
Call::Clock::time_point Call::asks_until() const { return waits_until() + operation_->settings.budget; }

/// Blocking. True: begin again.
bool Call::wait_for_leader(std::uint32_t ticket) {
    while (signal_.load(std::memory_order_acquire) == ticket) {
        const Clock::time_point now = Clock::now();
        if (now < waits_until()) {
            base::futex_wait(signal_, ticket, waits_until());
            continue;
        }
        const auto left = services_->flights.leave(key(), this, now < asks_until());
        if (left != SingleFlight::Left::not_at_all) {
            operation_->metrics.waiting.sub();
            close_wait(ticket);
            end_with(joiner_out_of_time(left));
            return false;
        }
        // Past that, its leader is about to tell.
        base::futex_wait(signal_, ticket, std::max(asks_until(), now + std::chrono::milliseconds(10)));
    }
    operation_->metrics.waiting.sub();
    return heard();
}

/// The same for a call that doesn't block.
void Call::watch_leader(std::uint32_t ticket) {
    const std::lock_guard lock(wait_mutex_);
    if (signal_.load(std::memory_order_acquire) != ticket) return;  // it has been told
    const Clock::time_point until = Clock::now() < waits_until() ? waits_until() : asks_until();
    try {
        timer_ =
            services_->timers.at(until, [self = shared_from_this(), ticket] { self->leader_is_late(ticket, false); });
    } catch (const std::exception&) {  // its leader's deadlines must do
    }
}

void Call::leader_is_late(std::uint32_t ticket, bool caller_gone) {
    if (!options_.executor) return;
    const bool may_hear = !caller_gone && Clock::now() < asks_until();
    const auto left = services_->flights.leave(key(), this, may_hear);
    if (left == SingleFlight::Left::not_at_all) {
        if (may_hear) watch_leader(ticket);
        return;
    }
    operation_->metrics.waiting.sub();
    close_wait(ticket);
    drop_timer();
    end_with(made([&] { return joiner_out_of_time(left); }));
}

/// "In progress" is said by one that knows it. Else its leader has had no word from the store, or its word may be old.
Answer Call::joiner_out_of_time(SingleFlight::Left left) const {
    return left == SingleFlight::Left::while_running ? joiner_late() : joiner_knows_nothing();
}

Answer Call::joiner_knows_nothing() const {
    const char* const why = "the request could not be begun in time";
    Answer answer = refused(Error(ErrorKind::unavailable, why), Outcome::unavailable);
    answer.joined = true;
    return answer;
}

Answer Call::joiner_late() const {
    Answer late = bare(Outcome::in_progress);
    late.joined = true;
    late.retry_after = retry_after();
    refused_duplicate(late);
    return late;
}

/// On the leader's thread.
void Call::told(std::shared_ptr<const Shared> shared) {
    shared_ = std::move(shared);
    const std::uint32_t ticket = signal_.load(std::memory_order_acquire);
    if (!options_.executor) {
        close_wait(ticket);
        base::futex_wake(signal_);
        return;
    }
    close_wait(ticket);
    drop_timer();
    operation_->metrics.waiting.sub();
    try {
        if (!heard()) return;
    } catch (const std::bad_alloc& fault) {
        return end_with(plain_answer(*services_, fault, false));
    }
    if (options_.executor == &inline_executor()) return begin_work();
    try {
        options_.executor->post([self = shared_from_this()] { self->begin_work(); });
    } catch (...) {
        if (base::thread_is_ending()) throw;  // it ran here, and the handler ended this thread
        begin_work();
    }
}

/// True: begin again. Else the answer has been delivered.
bool Call::heard() {
    const std::shared_ptr<const Shared> shared = std::move(shared_);
    const Clock::time_point since = std::exchange(now_, Clock::now());
    not_ours_ += now_ - since;
    if (gone_.load(std::memory_order_acquire) && shared->kind != SharedKind::answer) {
        end_with(joiner_late());
        return false;
    }
    // Whoever leads the next look asks after this one came: nobody begins again for that reason twice.
    const bool holds_for_us = shared->asked >= started_;
    const auto end = [this](Answer answer) {
        end_with(std::move(answer));
        return false;
    };
    switch (shared->kind) {
        case SharedKind::answer_then:
            if (!holds_for_us) break;
            [[fallthrough]];
        case SharedKind::answer: {
            Answer answer = shared->answer;
            answer.request_id = execution_.request_id;
            operation_->metrics.joined.add();
            return end(std::move(answer));
        }
        case SharedKind::busy_then:
            if (!holds_for_us || now_ < waits_until()) break;
            [[fallthrough]];
        case SharedKind::running: {
            Answer busy = joiner_late();
            if (shared->answer.retry_after.count() > 0) busy.retry_after = shared->answer.retry_after;
            return end(std::move(busy));
        }
        case SharedKind::again: break;
    }
    return now_ + std::chrono::milliseconds(1) < asks_until() || end(joiner_knows_nothing());
}

/// The attempt starts: those who don't wait for it learn so now.
void Call::mark_running() {
    if (!leads_) return;
    ending_.store(false, std::memory_order_release);
    std::vector<std::shared_ptr<Call>> impatient;
    try {
        impatient = services_->flights.running(key(), this);
    } catch (const std::bad_alloc&) {  // then they hear of its end
    }
    for (const auto& joiner : impatient) joiner->told(plain(SharedKind::running));
}

/// A word that needs no memory.
std::shared_ptr<const Call::Shared> Call::plain(SharedKind kind) noexcept {
    static const Shared running{SharedKind::running, {}, {}}, again{SharedKind::again, {}, {}};
    return {std::shared_ptr<const Shared>(), kind == SharedKind::running ? &running : &again};
}

void Call::land(const Answer& answer, protocol::Verdict verdict) {
    if (!leads_) return;
    leads_ = false;
    const auto joiners = services_->flights.landed(key(), this);
    if (joiners.empty()) return;
    std::shared_ptr<const Shared> shared = plain(SharedKind::again);
    try {
        shared = share(answer, verdict);
    } catch (const std::bad_alloc&) {
        NEBIS_COVER("joiners begin themselves, for want of memory to tell them more");
    }
    for (const auto& joiner : joiners) joiner.call->told(shared);
}

/// The record came later than its caller's answer, or not at all: then the duplicates ask themselves.
void Call::land_late() {
    if (!leads_) return;
    const Answer told = made([this] {
        Answer late = bare(Outcome::fresh);
        late.response = response_;
        late.failure = failure_;
        late.rejected = recorded_ == RecordStatus::rejected;
        if (failure_ && !late.rejected) late.response = {};
        late.fencing_token = machine_.version();
        late.attempt = execution_.attempt.load(std::memory_order_relaxed);
        return late;
    });
    land(told, recorded_ ? protocol::Verdict::fresh : protocol::Verdict::fenced_off);
}

std::shared_ptr<const Call::Shared> Call::share(const Answer& answer, protocol::Verdict verdict) const {
    auto shared = std::make_shared<Shared>();
    shared->kind = shared_kind(answer, verdict);
    shared->answer = answer;
    shared->asked = asked_;
    if (answer.outcome == Outcome::fresh) {
        if (ended_as_ == RecordStatus::unknown) {
            // Its caller got the exception; a duplicate gets what it would get from the record.
            shared->answer = bare(Outcome::outcome_unknown);
        } else if (!answer.failure || answer.rejected) {
            if (operation_->settings.on_finished == OnFinished::refuse) {
                shared->answer = bare(Outcome::duplicate);
            } else {
                shared->answer.outcome = Outcome::replayed;
                shared->answer.failure = nullptr;
                if (too_large_) shared->answer.response = tombstone_;
            }
        }
        refused_duplicate(shared->answer);
    }
    shared->answer.unprotected = answer.unprotected;
    shared->answer.handler_ran = false;
    shared->answer.joined = true;
    return shared;
}

}  // namespace nebis::runtime
