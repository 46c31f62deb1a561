// SPDX-License-Identifier: Apache-2.0
// The actions of a Call that wait: for a leader in this process, for an attempt in another process, or between retries.
#include "base/coverage_point.hpp"
#include "base/this_thread.hpp"
#include "runtime/call/call.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

/// A stop has a deadline, and must not sleep through the return of the store.
constexpr std::chrono::milliseconds max_pause_in_stop{250};

}  // namespace

// ---- the machine's waits

Call::Next Call::wait(const Action& action) {
    if (action.background) continue_in_background();
    Deadline until = to_deadline(action.until);
    if (ctx_.engine->drain.closed() &&
        (machine_.state_name() == "finish_waiting" || machine_.state_name() == "give_back_waiting"))
        until = std::min(until, ctx_.now + max_pause_in_stop);
    // Only a waiting duplicate watches the store. A pause between retries just runs out.
    const bool for_change = machine_.state_name() == "waiting";
    waits_for_change_.store(for_change, std::memory_order_release);
    if (for_change) end_turn();
    const Waiter::Ticket ticket = waiter_.open();
    const bool blocks = blocking();
    try {
        Waiter::Triggers triggers(waiter_);
        // `blocks` is captured because a blocking call continues, and may change, as soon as its ticket is closed.
        auto wake = [weak = weak_from_this(), ticket, blocks] {
            const auto self = weak.lock();
            if (!self) return;
            if (!blocks) return self->end_wait(ticket);
            if (self->waiter_.close(ticket)) self->waiter_.wake();
        };
        if (for_change) {
            ctx_.metrics().waiting.add();
            triggers.set_watch(
                ctx_.shard->changes->add(ctx_.execution.trace_id, awaited_version_, ctx_.settings().budget, wake));
        }
        if (!blocks) {
            base::TimerQueue& timers = ctx_.engine->timers;
            // The timer may be the call's only owner.
            triggers.set_timer(timers.at(until, [self = shared_from_this(), ticket] { self->end_wait(ticket); }));
            // The caller may have left before the wait was open. The exchange changes nothing, but unlike a load it
            // makes the open wait visible to a later `caller_left`, also on ARM.
            if (bool gone = false; for_change && !caller_gone_.compare_exchange_strong(gone, false))
                timers.at(Clock::now(), [self = shared_from_this(), ticket] { self->end_wait(ticket); });
        }
    } catch (const std::exception&) {
        // A registered trigger may have fired. Its thread then drives the call, and this one must not touch it.
        if (!waiter_.close(ticket) && !blocks) return std::nullopt;
        throw;
    }
    if (!blocks) return std::nullopt;
    while (waiter_.is_open(ticket) && Clock::now() < until) waiter_.sleep(ticket, until);
    waiter_.close(ticket);
    disarm_wait();
    return wait_ended();
}

/// For a non-blocking call: the thread that closes the ticket drives the call from here.
void Call::end_wait(Waiter::Ticket ticket) {
    if (!waiter_.close(ticket)) return;
    disarm_wait();
    drive(wait_ended());
}

protocol::Event Call::wait_ended() {
    const Clock::time_point since = ctx_.now;
    Event event = make_event(Event::Kind::timer);
    if (!waits_for_change_.load(std::memory_order_acquire)) return event;
    ctx_.metrics().waiting.sub();
    ctx_.excluded += ctx_.now - since;
    return event;
}

void Call::caller_left() {
    if (caller_gone_.exchange(true, std::memory_order_acq_rel)) return;
    const auto self = shared_from_this();
    leave_flight(waiter_.current(), true);  // does nothing unless the call is a joiner
    if (waits_for_change_.load(std::memory_order_acquire)) end_wait(waiter_.current());
}

// ---- waiting for a leader

/// Returns false if the call has been answered, or has joined a leader that will continue it.
bool Call::join_or_lead() {
    if (ctx_.settings().mode == Mode::mark) return true;  // duplicates are refused, so there is no result to share
    const bool patient = ctx_.rules().wait_for_answer || options_.patient;
    const auto end = [this](Answer answer) {
        end_with(std::move(answer));
        return false;
    };
    for (;;) {
        const Waiter::Ticket ticket = waiter_.open();
        switch (flight_.enter(*this, hash_.value(), patient)) {
            case SingleFlight::Entry::leads:
            case SingleFlight::Entry::alone: waiter_.close(ticket); return true;
            case SingleFlight::Entry::busy: waiter_.close(ticket); return end(answers_.joiner_in_progress());
            case SingleFlight::Entry::full: waiter_.close(ticket); return end(answers_.joiner_unavailable());
            case SingleFlight::Entry::joined: break;
        }
        NEBIS_COVER("joined a leader of this process");
        end_turn();
        ctx_.metrics().waiting.add();
        if (options_.executor) {
            set_leader_timer(ticket);
            return false;
        }
        if (!wait_for_leader(ticket)) return false;
    }
}

/// Until when a joiner waits for the end of an attempt that is known to run.
Call::Clock::time_point Call::result_deadline() const {
    const config::OperationSettings& settings = ctx_.settings();
    if (options_.patient) return ctx_.started + std::max(settings.lease_max, settings.wait);
    return ctx_.rules().wait_for_answer ? ctx_.started + settings.wait : ctx_.started;
}

/// Until when a joiner waits to learn whether an attempt runs at all. That takes no longer than a begin.
Call::Clock::time_point Call::status_deadline() const {
    StoreDeadline deadline = ctx_.while_alive(result_deadline() + ctx_.settings().budget, ctx_.started);
    deadline.step = ctx_.settings().budget;
    return deadline.current(ctx_.store().pace().signs());
}

Answer Call::joiner_timed_out(SingleFlight::Left left) const {
    return left == SingleFlight::Left::while_running ? answers_.joiner_in_progress() : answers_.joiner_unavailable();
}

/// For a blocking call. Returns true if it must begin again.
bool Call::wait_for_leader(Waiter::Ticket ticket) {
    while (waiter_.is_open(ticket)) {
        const Clock::time_point now = Clock::now();
        if (now < result_deadline()) {
            waiter_.sleep(ticket, result_deadline());
            continue;
        }
        const auto left = ctx_.engine->flights.leave(ctx_.key(), this, now < status_deadline());
        if (left != SingleFlight::Left::no) {
            ctx_.metrics().waiting.sub();
            waiter_.close(ticket);
            end_with(joiner_timed_out(left));
            return false;
        }
        // After the status deadline, `no` means that the leader is about to deliver its result.
        waiter_.sleep(ticket, std::max(status_deadline(), now + std::chrono::milliseconds(10)));
    }
    ctx_.metrics().waiting.sub();
    return apply_flight_result();
}

/// For a non-blocking call.
void Call::set_leader_timer(Waiter::Ticket ticket) {
    Waiter::Triggers triggers(waiter_);
    if (!waiter_.is_open(ticket)) return;  // the result has arrived
    const Clock::time_point until = Clock::now() < result_deadline() ? result_deadline() : status_deadline();
    try {
        triggers.set_timer(
            ctx_.engine->timers.at(until, [self = shared_from_this(), ticket] { self->leave_flight(ticket, false); }));
    } catch (const std::exception&) {  // the leader's deadlines still bound the wait
    }
}

/// For a non-blocking call whose timer has fired or whose caller has left.
void Call::leave_flight(Waiter::Ticket ticket, bool caller_gone) {
    if (!options_.executor) return;
    const bool may_wait = !caller_gone && Clock::now() < status_deadline();
    const auto left = ctx_.engine->flights.leave(ctx_.key(), this, may_wait);
    if (left == SingleFlight::Left::no) {
        if (may_wait) set_leader_timer(ticket);
        return;
    }
    ctx_.metrics().waiting.sub();
    waiter_.close(ticket);
    disarm_wait();
    end_with(answers_.or_fallback([&] { return joiner_timed_out(left); }));
}

void Call::on_flight_result(std::shared_ptr<const FlightResult> result) {
    flight_result_ = std::move(result);
    const Waiter::Ticket ticket = waiter_.current();
    if (!options_.executor) {
        waiter_.close(ticket);
        waiter_.wake();
        return;
    }
    waiter_.close(ticket);
    disarm_wait();
    ctx_.metrics().waiting.sub();
    try {
        if (!apply_flight_result()) return;
    } catch (const std::bad_alloc& fault) {
        return end_with(out_of_resources_answer(*ctx_.engine, fault, false));
    }
    if (options_.executor == &inline_executor()) return begin_work();
    try {
        options_.executor->post([self = shared_from_this()] { self->begin_work(); });
    } catch (...) {
        if (base::thread_is_ending()) throw;  // the task ran here, and the handler ended this thread
        begin_work();
    }
}

/// Returns true if the call must begin again. Otherwise it has been answered.
bool Call::apply_flight_result() {
    using Kind = FlightResult::Kind;
    const std::shared_ptr<const FlightResult> result = std::move(flight_result_);
    const Clock::time_point since = std::exchange(ctx_.now, Clock::now());
    ctx_.excluded += ctx_.now - since;
    const auto end = [this](Answer answer) {
        end_with(std::move(answer));
        return false;
    };
    if (caller_gone_.load(std::memory_order_acquire) && result->kind != Kind::answer)
        return end(answers_.joiner_in_progress());
    // The next leader sends its query after this call arrived, so a call begins again at most once for this reason.
    const bool up_to_date = result->as_of >= ctx_.started;
    switch (result->kind) {
        case Kind::dated_answer:
            if (!up_to_date) break;
            [[fallthrough]];
        case Kind::answer: {
            Answer answer = result->answer;
            answer.request_id = ctx_.execution.request_id;
            ctx_.metrics().joined.add();
            return end(std::move(answer));
        }
        case Kind::dated_busy:
            if (!up_to_date || ctx_.now < result_deadline()) break;
            [[fallthrough]];
        case Kind::running: {
            Answer busy = answers_.joiner_in_progress();
            if (result->answer.retry_after.count() > 0) busy.retry_after = result->answer.retry_after;
            return end(std::move(busy));
        }
        case Kind::begin_again: break;
    }
    return ctx_.now + std::chrono::milliseconds(1) < status_deadline() || end(answers_.joiner_unavailable());
}

}  // namespace nebis::runtime
