// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/job.hpp"

#include "base/platform/futex.hpp"
#include "base/resource_errors.hpp"

#include <thread>
#include <utility>

namespace nebis::runtime {

std::optional<Error> Job::abandon() {
    if (exchange_if(State::queued, State::dropped))
        return base::error_of(ErrorKind::unavailable, "not sent within the time budget");
    if (!exchange_if(State::running, State::lost)) return std::nullopt;
    return base::error_of(changes ? ErrorKind::maybe_applied : ErrorKind::unavailable,
                          "no reply within the time budget");
}

std::optional<Error> Job::wait() {
    for (;;) {
        const std::uint32_t seen = state_.load(std::memory_order_acquire);
        if (seen == std::uint32_t(State::done)) return std::nullopt;
        if (const Deadline until = deadline(); std::chrono::steady_clock::now() < until)
            base::futex_wait(state_, seen, until);
        else if (auto lost = abandon())
            return lost;
        else if (!exchange_if(State::relayed, State::done))
            std::this_thread::yield();  // a relay is running, which takes microseconds
    }
}

bool Job::pass_on(const std::shared_ptr<Job>& job) noexcept {
    if (!job->relay || !job->leads_on() || !job->exchange_if(State::running, State::relaying)) return false;
    if (job->relay->pass_on(job)) return true;
    job->exchange_if(State::relaying, State::done);
    job->wake();
    return true;
}

void Job::follow(std::shared_ptr<Job> job) noexcept {
    before_ = std::move(job);
    before_->exchange_if(State::relaying, State::relayed);
}

void Job::wake() noexcept {
    const bool still_waiting = before_ && before_->exchange_if(State::relayed, State::done);
    base::futex_wake(still_waiting ? before_->state_ : state_);
}

void Job::wake_next() noexcept {
    for (std::shared_ptr<Job>& job : next)
        if (job) std::exchange(job, nullptr)->wake();
}

}  // namespace nebis::runtime
