// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/request_machine.hpp"

#include <algorithm>

namespace nebis::runtime {

/// What a call may take of its caller's time (`budget-millis`): Nebis' own steps alone. Handlers, hooks, resolvers and
/// the wait for another attempt are time out.
class Budget {
public:
    using Millis = protocol::Millis;

    explicit Budget(Millis whole) noexcept : whole_(whole) {}

    void start(Millis now) noexcept { end_ = now + whole_; }
    void pause(Millis now) noexcept { out_since_ = now; }
    void resume(Millis now) noexcept {
        if (out_since_ == in) return;
        end_ += std::max<Millis>(0, now - out_since_);
        out_since_ = in;
    }

    Millis spent(Millis now) const noexcept { return std::clamp<Millis>(whole_ - (end_ - now), 0, whole_); }

    /// When a step must end. None takes more than half of what is left, but the `last` one: so there is time to read
    /// back after a reply that doesn't come, to send again, and to record what the handler did.
    Millis step(Millis now, Millis until, bool last) const noexcept {
        const Millis left = std::max<Millis>(0, end_ - now);
        return std::min(until, now + (last ? left : (left + 1) / 2));
    }

private:
    static constexpr Millis in = -1;

    Millis whole_;
    Millis end_ = 0;
    Millis out_since_ = in;
};

}  // namespace nebis::runtime
