// SPDX-License-Identifier: Apache-2.0
#include "runtime/duplicates/remote_waiters.hpp"

#include "base/this_thread.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace nebis::runtime {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

/// Bounds each wait, and so how late the thread notices that it must stop or that no duplicate waits.
constexpr auto max_wait = milliseconds(250);
/// A busy store changes constantly. The records are read at most this often.
constexpr auto min_check_interval = milliseconds(2);
/// The pause before subscribing to the gate again. Meanwhile the store is watched.
constexpr auto resubscribe_pause = milliseconds(1'000);
/// The pause after an exception, such as running out of memory.
constexpr auto pause_after_error = milliseconds(10);
/// The subscription is closed when no duplicate has waited for this long.
constexpr auto max_idle_subscription = milliseconds(1'000);
/// A read gets the longest budget of the waiting duplicates, and at least this. A read that times out counts towards
/// the circuit breaker, which must stay closed while a slow store still serves requests.
constexpr auto min_find_wait = milliseconds(1'000);

/// One batch of finds. Shared with the workers, which may reply late.
struct Finds final : JobSink {
    std::mutex mutex;
    std::condition_variable done;
    std::vector<std::shared_ptr<StoreJob>> jobs;
    std::vector<std::string> keys;
    std::vector<bool> answered;
    std::size_t open = 0;

    void job_done(const std::shared_ptr<Job>& job, std::optional<Error> lost) noexcept override {
        const std::lock_guard lock(mutex);
        for (std::size_t i = 0; i < jobs.size(); ++i)
            if (jobs[i] == job) answered[i] = !lost;
        if (--open == 0) done.notify_all();
    }
};

bool still_waits(const FindOutcome& found, std::uint64_t version) {
    const Record* const record = found.record ? &*found.record : nullptr;
    return record && record->status == RecordStatus::processing && (version == 0 || record->version == version) &&
           (record->lease_expire_time == 0 || record->lease_expire_time > found.now);
}

}  // namespace

RemoteWaiters::Ticket RemoteWaiters::add(std::string_view trace_id, std::uint64_t version, milliseconds budget,
                                         Wake wake) {
    const std::lock_guard lock(mutex_);
    Ticket ticket{std::string(trace_id), ++number_};
    if (!stopping_ && !thread_.joinable()) thread_ = std::thread([this] { loop(); });
    waiters_.emplace(ticket.trace_id, std::pair{ticket.number, Entry{version, budget, std::move(wake)}});
    if (waiters_.size() == 1) changed_.notify_one();
    return ticket;
}

bool RemoteWaiters::remove(const Ticket& ticket) {
    Wake dropped;
    const std::lock_guard lock(mutex_);
    const auto [first, last] = waiters_.equal_range(ticket.trace_id);
    for (auto at = first; at != last; ++at) {
        if (at->second.first != ticket.number) continue;
        dropped = std::move(at->second.second.wake);
        waiters_.erase(at);
        return true;
    }
    return false;
}

void RemoteWaiters::loop() {
    base::is_engine_thread = true;
    std::unique_lock lock(mutex_);
    while (!stopping_) {
        if (waiters_.empty()) {
            if (!subscription_)
                changed_.wait(lock);
            else if (changed_.wait_for(lock, max_idle_subscription) == std::cv_status::timeout && waiters_.empty())
                subscription_.reset();
            continue;
        }
        lock.unlock();
        const auto started = steady_clock::now();
        bool changed = false;
        try {
            changed = wait_for_change(started + max_wait);
            if (changed) check_records();
        } catch (const std::exception&) {  // the duplicates still poll
            std::this_thread::sleep_for(pause_after_error);
        }
        lock.lock();
        if (changed && !stopping_)
            changed_.wait_until(lock, started + min_check_interval, [this] { return stopping_; });
    }
}

/// Returns true if the awaited records may have changed.
bool RemoteWaiters::wait_for_change(Deadline until) {
    if (gate_ && !subscription_ && steady_clock::now() >= next_try_) {
        auto opened = gate_->watch(until);
        if (opened && *opened) {
            subscription_ = *std::move(opened);
            return true;  // a lock may have been released before the subscription began
        }
        if (opened) gate_ = nullptr;
        next_try_ = steady_clock::now() + resubscribe_pause;
    }
    if (subscription_) {
        // A notification may be lost, and an attempt without a lock sends none, so a timeout also counts.
        if (subscription_->wait(until).has_value()) return true;
        subscription_.reset();
        next_try_ = steady_clock::now() + resubscribe_pause;
    }
    return store_->store()->wait_for_change(until);
}

void RemoteWaiters::check_records() {
    auto finds = std::make_shared<Finds>();
    milliseconds find_wait = min_find_wait;
    {
        const std::lock_guard lock(mutex_);
        for (auto at = waiters_.begin(); at != waiters_.end(); at = waiters_.upper_bound(at->first))
            finds->keys.push_back(at->first);
        for (const auto& [key, waiter] : waiters_) find_wait = std::max(find_wait, waiter.second.budget);
    }
    // The jobs and `finds` own each other. This breaks the cycle.
    const struct BreakCycle {
        Finds& finds;
        ~BreakCycle() {
            const std::lock_guard lock(finds.mutex);
            finds.jobs.clear();
        }
    } break_cycle{*finds};
    const auto deadline = steady_clock::now() + find_wait;
    finds->answered.resize(finds->keys.size());
    finds->open = finds->keys.size();
    for (const std::string& key : finds->keys) {
        auto job = std::make_shared<StoreJob>(FindRequest{key}, deadline, finds);
        job->sink = finds;
        finds->jobs.push_back(std::move(job));
    }
    if (finds->jobs.empty()) return;
    for (std::size_t i = 0; i < finds->keys.size(); ++i) {
        std::shared_ptr<StoreJob> job;
        {
            const std::lock_guard lock(finds->mutex);
            job = finds->jobs[i];
        }
        store_->submit(job);
    }
    std::vector<Wake> wakes;
    {
        std::unique_lock wait(finds->mutex);
        while (finds->open > 0 && steady_clock::now() < deadline && !is_stopping())
            finds->done.wait_for(wait, max_wait);
        const std::lock_guard lock(mutex_);
        for (std::size_t i = 0; i < finds->keys.size(); ++i) {
            if (!finds->answered[i]) continue;
            const auto& out = std::get<Result<FindOutcome>>(finds->jobs[i]->out);
            if (!out) continue;
            const auto [first, last] = waiters_.equal_range(finds->keys[i]);
            for (auto at = first; at != last;) {
                if (still_waits(*out, at->second.second.version)) {
                    ++at;
                    continue;
                }
                wakes.push_back(std::move(at->second.second.wake));
                at = waiters_.erase(at);
            }
        }
    }
    for (const Wake& wake : wakes) wake();
}

bool RemoteWaiters::is_stopping() {
    const std::lock_guard lock(mutex_);
    return stopping_;
}

void RemoteWaiters::stop() { base::stop_thread(thread_, mutex_, changed_, stopping_); }

}  // namespace nebis::runtime
