// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/schedule/cron.hpp"
#include "runtime/maintenance/recovery_schedule.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <optional>

namespace nebis::runtime {

/// When clean-up is due. A run starts at a time given by the cron expression and deletes small batches with pauses
/// until nothing is left. No run starts within `start_grace` of start-up, so that clients that waited for the process
/// are served first. (Keeping records for late retries is the job of the retention; see `longest-retry-millis`.) Times
/// are wall-clock milliseconds in UTC. If the clock is set back, the next run is planned again.
class Cleanup {
public:
    struct Rules {
        Millis pause = 50;     ///< between two batches, at least
        Millis percent = 10;   ///< the greatest share of time spent cleaning; a slow database gets longer pauses
        Millis retry = 5'000;  ///< after an error
        Millis start_grace = 60'000;

        Millis pause_after(Millis took) const noexcept { return std::max(pause, took * (100 - percent) / percent); }
    };

    Cleanup(const Rules& rules, config::Cron cron, Millis now, config::TimeZone zone = {})
        : rules_(rules), cron_(cron), zone_(zone), not_before_(now + rules.start_grace) {
        plan(now);
    }

    bool due(Millis now) {
        if (now < planned_) {
            not_before_ = std::min(not_before_, now + rules_.start_grace);
            plan(now);
        }
        return now >= next_;
    }
    Millis next() const noexcept { return next_; }

    /// True once the start's grace is over, until `catch_up` has been called.
    bool may_have_missed_run(Millis now) const noexcept { return !has_caught_up_ && now >= not_before_; }
    /// Starts a run now if one has been due since `last_run`, while no instance was up for it.
    void catch_up(Millis now, Millis last_run) {
        has_caught_up_ = true;
        if (first_after(last_run) <= now) next_ = std::min(next_, now);
    }

    /// `more`: the batch was full, or its time ran out.
    void cleaned(Millis now, Millis took, bool more) {
        if (more)
            next_ = now + rules_.pause_after(took);
        else
            plan(now);
    }
    void failed(Millis now) noexcept { next_ = now + rules_.retry; }

private:
    void plan(Millis now) {
        planned_ = now;
        next_ = first_after(std::max(now, not_before_));
    }

    Millis first_after(Millis time) const {
        using namespace std::chrono;
        const auto at = cron_.next_after(floor<seconds>(sys_time<milliseconds>(milliseconds(time))), zone_);
        return at ? duration_cast<milliseconds>(at->time_since_epoch()).count() : std::numeric_limits<Millis>::max();
    }

    Rules rules_;
    config::Cron cron_;
    config::TimeZone zone_;  ///< in which `cron_` is read
    Millis not_before_;
    Millis planned_ = 0;  ///< when `next_` was last taken from the expression
    Millis next_ = 0;
    bool has_caught_up_ = false;
};

}  // namespace nebis::runtime
