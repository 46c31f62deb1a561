// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/request_machine.hpp"

#include <algorithm>

namespace nebis::runtime {

/// The time that Nebis's own steps may add to a call (`budget-millis`). Handlers, hooks, resolvers and waits for
/// another attempt do not count.
class Budget {
public:
    using Millis = protocol::Millis;

    explicit Budget(Millis total) noexcept : total_(total) {}

    void start(Millis now) noexcept {
        started_ = now;
        end_ = now + total_;
    }
    /// The time up to `now`, spent waiting for a slow store, does not count.
    void refill(Millis now) noexcept { end_ = std::max(end_, now + total_); }
    Millis started() const noexcept { return started_; }
    void pause(Millis now) noexcept { paused_at_ = now; }
    void resume(Millis now) noexcept {
        if (paused_at_ == not_paused) return;
        end_ += std::max<Millis>(0, now - paused_at_);
        paused_at_ = not_paused;
    }

    Millis spent(Millis now) const noexcept { return std::clamp<Millis>(total_ - (end_ - now), 0, total_); }

    /// Returns a step's deadline. Each step but the `last` gets at most half of the remaining time. That leaves time to
    /// read back after a lost reply, to send again, and to record the handler's result.
    Millis step(Millis now, Millis until, bool last) const noexcept {
        const Millis left = std::max<Millis>(0, end_ - now);
        return std::min(until, now + (last ? left : (left + 1) / 2));
    }

private:
    static constexpr Millis not_paused = -1;

    Millis total_;
    Millis started_ = 0;
    Millis end_ = 0;
    Millis paused_at_ = not_paused;
};

}  // namespace nebis::runtime
