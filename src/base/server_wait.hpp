// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/defaults.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

namespace nebis::base {

/// A wait may continue this long after the server has shown that it is working on a statement.
inline constexpr std::chrono::milliseconds trust_in_busy_server{1500};

/// Why a server has not answered yet, and what an operator can do.
struct SlowCause {
    std::string detail, hint;
};

/// Lets the drivers on this thread wait beyond their deadlines, for as long as it exists. A driver does so only while
/// its server shows that it is working on the statement, and never beyond `limit`. A driver that cannot ask its server
/// ignores it.
class ServerWait {
public:
    using Clock = std::chrono::steady_clock;

    ServerWait(const ServerWait&) = delete;
    ServerWait& operator=(const ServerWait&) = delete;

    /// Null if there is none.
    static ServerWait* current() noexcept { return innermost; }

    /// Returns `deadline`, or a later time if the server has recently been seen at work.
    static Clock::time_point extended(Clock::time_point deadline) noexcept {
        if (!innermost || innermost->trusted_until_ <= deadline) return deadline;
        return std::clamp(innermost->limit(), deadline, innermost->trusted_until_);
    }
    /// The time at which the server itself should end a statement that has this deadline.
    static Clock::time_point for_server(Clock::time_point deadline) noexcept {
        if (!innermost || innermost->limit() <= deadline) return deadline;
        return std::max(deadline, std::min(innermost->limit(), Clock::now() + nebis::detail::max_wait_for_slow_store));
    }

    /// A driver calls this for each reply that it gets while it logs in.
    static void login_was_answered() noexcept {
        if (innermost) innermost->on_login_reply(Clock::now());
    }

    void trust_server(Clock::time_point seen) noexcept {
        trusted_until_ = std::max(trusted_until_, seen + trust_in_busy_server);
    }

    virtual Clock::time_point limit() const noexcept = 0;
    /// At `seen`, the server was working on a statement that has been unanswered since `sent`.
    virtual void server_is_busy(Clock::time_point sent, Clock::time_point seen, const SlowCause& cause) = 0;
    /// The driver returns without an answer. It keeps the result until the statement has ended.
    virtual std::shared_ptr<const void> leave_unanswered() = 0;

protected:
    ServerWait() noexcept : outer_(std::exchange(innermost, this)) {}
    ~ServerWait() { innermost = outer_; }

private:
    virtual void on_login_reply(Clock::time_point) noexcept {}

    static inline thread_local ServerWait* innermost = nullptr;

    ServerWait* const outer_;
    Clock::time_point trusted_until_{};
};

}  // namespace nebis::base
