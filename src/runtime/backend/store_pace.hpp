// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/backend/client_metrics.hpp"
#include "runtime/backend/store_deadline.hpp"

#include <atomic>
#include <chrono>
#include <mutex>

namespace nebis::runtime {

/// Whether a store is alive, how long its writes take, and why it is slow. **Threads**: safe.
class StorePace {
public:
    using Clock = std::chrono::steady_clock;

    const SignsOfLife& signs() const noexcept { return signs_; }
    void answered(Deadline now) noexcept { signs_.answered.store(now, std::memory_order_relaxed); }
    void login_answered(Deadline now) noexcept {
        answered(now);
        last_login_ = now;
    }
    bool has_logged_in_since(Deadline time) const noexcept { return last_login_.load() > time; }
    /// See `base::ServerWait::server_is_busy`. Logs a long wait, at most twice a minute.
    void busy(Deadline sent, Deadline seen, const base::SlowCause& cause, const ClientMetrics& reporter);
    /// True if the server is working on a statement that it has not answered.
    bool is_slow(Deadline now = Clock::now()) const noexcept { return signs_.is_slow(now); }
    bool was_slow_lately(Deadline now) const noexcept { return signs_.is_slow(now, std::chrono::seconds(10)); }
    /// Adds the cause and a next step to an error, if the store is slow.
    Error explain(Error error) const;

    void write_took(Clock::duration time) noexcept {
        write_before_.store(last_write_.exchange(time, std::memory_order_relaxed), std::memory_order_relaxed);
    }
    Clock::duration last_write() const noexcept { return last_write_.load(std::memory_order_relaxed); }
    /// The time of a batch of writes. One stall does not change it.
    Clock::duration usual_write() const noexcept {
        return std::min(last_write(), write_before_.load(std::memory_order_relaxed));
    }

private:
    SignsOfLife signs_;
    std::atomic<Deadline> last_login_{};
    std::atomic<Clock::duration> last_write_{}, write_before_{};
    mutable std::mutex mutex_;
    base::SlowCause cause_;
    Deadline next_log_line_{};
};

}  // namespace nebis::runtime
