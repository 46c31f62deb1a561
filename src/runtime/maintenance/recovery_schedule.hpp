// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>

/// The schedules hold no thread, clock or store. The Scheduler passes in the time and does the work.
namespace nebis::runtime {

using Millis = std::int64_t;

/// When recovery is due: once per interval, starting one interval after start-up. A full batch is followed by another
/// after a short pause. After an error the delay doubles, up to the interval.
class Recovery {
public:
    struct Rules {
        Millis interval = 60'000;
        std::size_t batch = 100;
        Millis pause = 100;  ///< between two batches
    };

    Recovery(const Rules& rules, Millis now) noexcept : rules_(rules), next_(now + rules.interval) {}

    bool due(Millis now) const noexcept { return now >= next_; }
    Millis next() const noexcept { return next_; }

    void passed(Millis now, std::size_t rows) noexcept {
        back_off_ = rules_.pause;
        next_ = now + (rows >= rules_.batch ? rules_.pause : rules_.interval);
    }
    /// Nothing was recovered: the store is unavailable or in its grace period.
    void postponed(Millis now) noexcept {
        back_off_ = back_off_ * 2 < rules_.interval ? back_off_ * 2 : rules_.interval;
        next_ = now + back_off_;
    }

private:
    Rules rules_;
    Millis next_;
    Millis back_off_ = 100;
};

}  // namespace nebis::runtime
