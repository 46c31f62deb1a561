// SPDX-License-Identifier: Apache-2.0
// Memory or threads run out in the middle of an action. Nobody is left without an answer for that, and no claim without
// an end: the machine hears what is sure, which is little, and goes on as after a reply that was lost.
#include "base/coverage_point.hpp"
#include "base/resource_errors.hpp"
#include "runtime/call/call.hpp"

#include <algorithm>
#include <thread>

namespace nebis::runtime {
namespace {

constexpr std::chrono::milliseconds nap{2};
constexpr std::uint8_t most_naps = 5;

}  // namespace

/// Inside the handler of that exception.
Call::Next Call::broken_off(const std::exception& fault) {
    NEBIS_COVER("an action broke off");
    if (correction_) return correction_failed(base::resource_error(fault, ErrorKind::overloaded));
    switch (action_.kind) {
        case Action::Kind::enter:
        case Action::Kind::begin:
        case Action::Kind::find:
        case Action::Kind::note:
        case Action::Kind::finish:
        case Action::Kind::reserve: return lost_job(base::resource_error(fault, ErrorKind::maybe_applied));
        case Action::Kind::run:
        case Action::Kind::run_atomic:
        case Action::Kind::hook_before:
        case Action::Kind::hook_commit:
        case Action::Kind::hook_rollback:
        case Action::Kind::ask: return work_broke_off(fault);
        case Action::Kind::wait: return wait_broke_off();
        case Action::Kind::answer:
        case Action::Kind::leave: return event(Event::Kind::proceed, false);  // a lock that stays ends with its lease
        case Action::Kind::none:
        case Action::Kind::done: break;
    }
    return std::nullopt;
}

/// Whether the handler was started is known; how it ended isn't.
protocol::Event Call::work_broke_off(const std::exception& fault) {
    switch (action_.kind) {
        case Action::Kind::run: {
            Event event = failed(Event::Kind::handled, base::resource_error(fault, ErrorKind::overloaded));
            event.not_started = !handler_ran_;
            event.result = RecordStatus::unknown;
            if (handler_ran_) failure_ = std::current_exception();
            return event;
        }
        case Action::Kind::run_atomic: {
            Event event = failed(Event::Kind::atomic_ended, base::resource_error(fault, ErrorKind::overloaded));
            event.not_started = !handler_ran_;
            event.report = handler_ran_ ? AtomicReport::Kind::ambiguous : AtomicReport::Kind::rolled_back;
            if (handler_ran_) ambiguous_ = telemetry::Resolved::unresolved;
            return event;
        }
        case Action::Kind::ask: {
            Event event = failed(Event::Kind::resolved, base::resource_error(fault, ErrorKind::overloaded));
            event.resolution = Resolution::Kind::dont_know;
            return event;
        }
        default: {
            Event event = failed(Event::Kind::hooked, base::resource_error(fault, ErrorKind::maybe_applied));
            event.ambiguous = action_.kind != Action::Kind::hook_before;
            return event;
        }
    }
}

/// Nobody can be asked to wake this call, so it naps where it is. Behind its answer it doesn't do so for long:
/// whoever's thread this is has other things to do, and the lease ends what is left open, as if the process had ended
/// here.
Call::Next Call::wait_broke_off() {
    if (!close_wait(signal_.load(std::memory_order_acquire)) && !blocking()) return std::nullopt;  // somebody drives on
    drop_timer();
    if (machine_.answered() && ++naps_ > most_naps) {
        NEBIS_COVER("left a record to its lease");
        finish_call();
        return std::nullopt;
    }
    std::this_thread::sleep_until(
        std::min(Clock::time_point(std::chrono::milliseconds(action_.until)), Clock::now() + nap));
    return waited();
}

Answer Call::plain_answer(const EngineContext& services, const std::exception& fault, bool handler_ran) {
    Answer answer;
    answer.outcome = Outcome::unavailable;
    answer.handler_ran = handler_ran;
    answer.error = base::resource_error(fault, handler_ran ? ErrorKind::maybe_applied : ErrorKind::overloaded);
    answer.retry_after = services.settings.breaker.open;
    return answer;
}

}  // namespace nebis::runtime
