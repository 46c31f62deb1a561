// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/platform/futex.hpp"
#include "base/timer_queue.hpp"
#include "runtime/duplicates/remote_waiters.hpp"

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <utility>

namespace nebis::runtime {

/// The current wait of one call. A timer, a change in the store, the call's leader and its caller may all try to end
/// the wait at once. Only one of them succeeds in closing its ticket. **Threads**: safe, but one thread opens waits.
class Waiter {
public:
    using Ticket = std::uint32_t;

    /// Registers what ends the wait. A trigger that fires meanwhile blocks in `disarm` until this is destroyed.
    class Triggers {
    public:
        explicit Triggers(Waiter& waiter) : waiter_(waiter), lock_(waiter.mutex_) {}

        void set_timer(base::TimerQueue::Id timer) noexcept { waiter_.timer_ = timer; }
        void set_watch(RemoteWaiters::Ticket watch) noexcept { waiter_.watch_ = std::move(watch); }

    private:
        Waiter& waiter_;
        const std::lock_guard<std::mutex> lock_;
    };

    Ticket open() noexcept {
        const Ticket ticket = (signal_.load(std::memory_order_relaxed) | 1U) + 2U;
        signal_.store(ticket, std::memory_order_release);
        return ticket;
    }
    /// Returns true if this very call ended the wait.
    bool close(Ticket ticket) noexcept {
        return (ticket & 1U) != 0 && signal_.compare_exchange_strong(ticket, ticket + 1, std::memory_order_acq_rel);
    }
    Ticket current() const noexcept { return signal_.load(std::memory_order_acquire); }
    bool is_open(Ticket ticket) const noexcept { return current() == ticket; }

    /// Blocks until `wake` or `until`, unless the wait is closed. May return early.
    void sleep(Ticket ticket, Deadline until) { base::futex_wait(signal_, ticket, until); }
    void wake() { base::futex_wake(signal_); }

    /// Cancels the registered triggers.
    void disarm(base::TimerQueue& timers, RemoteWaiters& remote) {
        base::TimerQueue::Id timer;
        std::optional<RemoteWaiters::Ticket> watch;
        {
            const std::lock_guard lock(mutex_);
            timer = std::exchange(timer_, {});
            watch = std::exchange(watch_, std::nullopt);
        }
        if (timer.number != 0) timers.cancel(timer);
        if (watch) remote.remove(*watch);
    }

private:
    std::atomic<Ticket> signal_{0};  ///< odd while a wait is open
    std::mutex mutex_;               ///< guards `timer_` and `watch_`
    base::TimerQueue::Id timer_{};
    std::optional<RemoteWaiters::Ticket> watch_;
};

}  // namespace nebis::runtime
