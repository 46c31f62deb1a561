// SPDX-License-Identifier: Apache-2.0
#include "runtime/attempt/lease_renewer.hpp"

#include "base/spin_lock.hpp"
#include "base/this_thread.hpp"
#include "runtime/backend/store_clock.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

using protocol::LeaseSchedule;
using std::chrono::milliseconds;

/// A renewal fails and is retried if the store shows no sign of life within a third of its lease, clamped to these
/// bounds. It is harmless if the store applies it later.
constexpr milliseconds longest_reply_wait{1'000}, shortest_reply_wait{50};
/// The pause after an error. It keeps retries from flooding a failing store.
constexpr auto retry_step = milliseconds(100);

milliseconds reply_wait_for(milliseconds lease) {
    return std::clamp(lease / 3, shortest_reply_wait, longest_reply_wait);
}

/// While the store is alive, a renewal waits as long as it can save its lease. An expired lease is still worth
/// renewing. Some drivers cannot tell a slow server from a dead one, so the wait also grows with the time of a write.
StoreDeadline renewal_deadline(const ExecutionState& execution, const StoreClient& store, milliseconds lease,
                               Deadline now) {
    Deadline::duration wait = reply_wait_for(lease);
    if (wait == longest_reply_wait)
        wait = std::clamp<Deadline::duration>(2 * store.pace().last_write(), wait, lease / 2);
    const Deadline::duration left = execution.lease_left(now);
    return {now + wait, now, now + (left > wait && left < lease ? left : lease), wait};
}

}  // namespace

/// One batch of renewals. Shared with the workers, which may reply after a renewal has timed out.
struct LeaseRenewer::Round final : JobSink {
    struct Row {
        Slot slot = 0;
        std::shared_ptr<ExecutionState> execution;
        StoreClient* store = nullptr;
        GateClient* gate = nullptr;
        std::int64_t asked = 0;
        std::shared_ptr<StoreJob> job = {};
        std::optional<Result<RenewOutcome>> outcome = {};
    };
    Clock::time_point started;
    std::mutex mutex;
    std::condition_variable done;
    std::vector<Row> rows;  ///< those whose outcome has not been applied
    std::size_t open = 0;   ///< rows without an outcome

    void job_done(const std::shared_ptr<Job>& job, std::optional<Error> lost) noexcept override {
        const std::lock_guard lock(mutex);
        const auto row = std::ranges::find(rows, job.get(), [](const Row& one) -> Job* { return one.job.get(); });
        if (row == rows.end()) return;
        if (lost)
            row->outcome.emplace(*std::move(lost));
        else
            row->outcome.emplace(std::move(std::get<Result<RenewOutcome>>(row->job->out)));
        if (--open == 0) done.notify_all();
    }

    /// Only the ticking thread adds and removes rows, so it reads their constant members without the mutex.
    void send() {
        for (const Row& row : rows) {
            try {
                row.store->submit(row.job);
                // The lock of a lost lease is not renewed. Duplicates must reach the store, which decides who
                // continues.
                if (!row.gate || row.execution->lost()) continue;
                const LockRenewRequest request{row.execution->name_in_gate(), row.execution->owner, row.asked,
                                               row.execution->key};
                const Deadline deadline = started + reply_wait_for(milliseconds(row.asked));
                if (row.gate->direct())
                    (void)row.gate->renew(request, deadline);
                else
                    row.gate->submit(std::make_shared<GateJob>(request, deadline, row.execution));
            } catch (const std::exception&) {  // counts as a renewal without a reply
            }
        }
    }

    /// Removes a row that has its outcome or has timed out. It looks only at those before `end`, which it moves down.
    std::optional<Row> take_ended(std::size_t& end, Clock::time_point now) {
        const std::lock_guard lock(mutex);
        while (end > 0) {
            Row& row = rows[--end];
            if (!row.outcome && now < row.job->deadline() + retry_step) continue;
            std::swap(row, rows.back());
            std::optional<Row> ended = std::move(rows.back());
            rows.pop_back();
            if (!ended->outcome) --open;
            return ended;
        }
        return std::nullopt;
    }
};

LeaseRenewer::Slot LeaseRenewer::add(std::int64_t sent, const LeaseSchedule::Terms& terms,
                                     std::shared_ptr<ExecutionState> execution, StoreClient* store, GateClient* gate) {
    const auto lock = base::lock_with_spin(mutex_);
    const bool threaded = background_ && !stopping_;
    // Everything that may throw comes first, so that a lease is added completely or not at all.
    if (threaded && !thread_.joinable()) thread_ = std::thread([this] { loop(); });
    if (leases_.size() <= schedule_.size()) leases_.resize(schedule_.size() + 1);
    const Slot slot = schedule_.add(sent, terms, execution.get());
    execution->lease_slot = slot;
    leases_[slot] = Lease{stopping_ ? nullptr : std::move(execution), store, gate, false, false};
    if (!threaded) return slot;
    const std::int64_t due = sent + std::max<std::int64_t>(1, std::min(terms.interval, terms.lease / 3));
    added_due_ = std::min(added_due_, due);
    if (due < wakes_at_) changed_.notify_one();
    return slot;
}

void LeaseRenewer::remove(Slot slot) {
    std::shared_ptr<ExecutionState> dropped;  // may be the call's last owner, so it is destroyed after the unlock
    const auto lock = base::lock_with_spin(mutex_);
    leases_[slot].removed = true;
    if (leases_[slot].in_flight) return;
    dropped = std::move(leases_[slot].execution);
    schedule_.remove(slot);
}

void LeaseRenewer::expire_leases(std::int64_t now) {
    std::vector<void*> over;
    std::vector<std::shared_ptr<ExecutionState>> executions;
    {
        const std::lock_guard lock(mutex_);
        if (schedule_.next() > now) return;
        over.reserve(schedule_.size());  // an expired lease is reported only once, so nothing below may throw
        executions.reserve(schedule_.size());
        schedule_.collect_ended(now, over);
        for (void* tag : over) {
            const Slot slot = static_cast<ExecutionState*>(tag)->lease_slot;
            executions.push_back(leases_[slot].execution);
            count_lost(slot);
        }
    }
    for (const auto& execution : executions) execution->lose();
}

/// Counts a lease once, whether it expired or the store reported it lost. Requires `mutex_`.
void LeaseRenewer::count_lost(Slot slot) {
    if (!std::exchange(leases_[slot].lost, true)) metrics_.renewals[telemetry::Renewal::lost].add();
}

/// Ends a renewal without extending the lease, and frees the slot if the lease was removed. Requires `mutex_`.
void LeaseRenewer::end_renewal(Slot slot) {
    Lease& lease = leases_[slot];
    lease.in_flight = false;
    if (!lease.removed) return schedule_.failed(slot);
    lease.execution.reset();  // the round still owns it
    schedule_.remove(slot);
}

/// Adds the due leases to `round`. Returns false if memory ran out; they then stay due.
bool LeaseRenewer::collect(Round& round, std::int64_t now) {
    std::vector<LeaseSchedule::Due> due;
    std::vector<Round::Row> rows;
    const std::lock_guard lock(mutex_);
    try {
        schedule_.collect_due(now, due);
        rows.reserve(due.size());
        open_rounds_.reserve(open_rounds_.size() + 1);
    } catch (const std::bad_alloc&) {
        for (const LeaseSchedule::Due& one : due) schedule_.failed(one.slot);
        return false;
    }
    for (const LeaseSchedule::Due& one : due) {
        Lease& lease = leases_[one.slot];
        lease.in_flight = true;
        rows.push_back({one.slot, lease.execution, lease.store, lease.gate, one.lease});
    }
    round.rows.swap(rows);
    return true;
}

/// Returns false if memory ran out. The leases then stay due.
bool LeaseRenewer::create_jobs(const std::shared_ptr<Round>& round) {
    try {
        for (Round::Row& row : round->rows) {
            const ExecutionState& execution = *row.execution;
            RenewRequest request;
            request.trace_id = execution.trace_id;
            request.version = execution.version.load(std::memory_order_acquire);
            request.owner = execution.owner;
            request.lease_millis = row.asked;
            const auto deadline = renewal_deadline(execution, *row.store, milliseconds(row.asked), round->started);
            row.job = std::make_shared<StoreJob>(request, deadline, row.execution);
            row.job->sink = round;
        }
    } catch (const std::bad_alloc&) {
        const std::lock_guard lock(mutex_);
        for (Round::Row& row : round->rows) {
            end_renewal(row.slot);
            row.job = nullptr;
        }
        return false;
    }
    round->open = round->rows.size();
    return true;
}

/// Applies the renewals that have ended. Returns true if one of them has failed.
bool LeaseRenewer::apply_replies(Round& round) {
    const Clock::time_point now = Clock::now();
    bool any_failed = false;
    std::size_t end = round.rows.size();
    while (const auto row = round.take_ended(end, now)) {
        const bool answered = row->outcome && row->outcome->has_value();
        const auto kind = answered ? (*row->outcome)->kind : RenewOutcome::Kind::locked;
        {
            const std::lock_guard lock(mutex_);
            if (leases_[row->slot].removed) {
                end_renewal(row->slot);
                continue;
            }
            leases_[row->slot].in_flight = false;
            if (!answered) {
                schedule_.failed(row->slot);
                metrics_.renewals[telemetry::Renewal::failed].add();
                any_failed = true;
                continue;
            }
            if (kind == RenewOutcome::Kind::lost) {
                schedule_.lost(row->slot);
                count_lost(row->slot);
            } else {
                // Only the owner's own transaction locks the row, so a locked row counts as renewed.
                metrics_.lease_margin.observe(row->execution->lease_left(now));
                const std::int64_t sent = millis_of(std::max(round.started, row->job->sent));
                const std::int64_t lease_end = schedule_.renewed(row->slot, sent, row->asked);
                row->execution->prolong(Clock::time_point(milliseconds(lease_end)));
            }
        }
        if (kind == RenewOutcome::Kind::lost)
            row->execution->lose();
        else
            metrics_
                .renewals[kind == RenewOutcome::Kind::renewed ? telemetry::Renewal::renewed
                                                              : telemetry::Renewal::locked]
                .add();
    }
    return any_failed;
}

LeaseRenewer::Clock::time_point LeaseRenewer::tick() {
    const std::lock_guard tick_lock(ticking_);
    if (const std::lock_guard lock(mutex_); stopping_) return Clock::time_point::max();
    const auto round = std::make_shared<Round>();
    const Clock::time_point started = round->started = Clock::now();
    if (!collect(*round, millis_of(started)) || !create_jobs(round)) return started + retry_step;
    milliseconds reply_wait = longest_reply_wait;
    if (!round->rows.empty()) {
        for (const Round::Row& row : round->rows)
            reply_wait = std::min(reply_wait, reply_wait_for(milliseconds(row.asked)));
        // The replies to earlier rounds must not wait.
        const Clock::time_point until = started + retry_step + (open_rounds_.empty() ? reply_wait : milliseconds(0));
        open_rounds_.push_back(round);
        round->send();
        std::unique_lock lock(round->mutex);
        round->done.wait_until(lock, until, [&] { return round->open == 0; });
    }
    bool any_failed = false;
    for (const auto& open : open_rounds_) any_failed = apply_replies(*open) || any_failed;
    std::erase_if(open_rounds_, [](const auto& open) { return open->rows.empty(); });
    const Clock::time_point now = Clock::now();
    expire_leases(millis_of(now));
    // The pause counts from the start of the round, so a renewal that timed out is retried at once.
    if (any_failed) return std::max(now, started + std::min(retry_step, reply_wait));
    const std::lock_guard lock(mutex_);
    const std::int64_t next = schedule_.next();
    const auto due = next == LeaseSchedule::none ? Clock::time_point::max() : Clock::time_point(milliseconds(next));
    return open_rounds_.empty() ? due : std::min(due, now + shortest_reply_wait);
}

void LeaseRenewer::loop() {
    base::is_engine_thread = true;
    std::unique_lock lock(mutex_);
    while (!stopping_) {
        wakes_at_ = 0;  // no need to notify: `added_due_` is read before the next sleep
        added_due_ = LeaseSchedule::none;
        lock.unlock();
        Clock::time_point next = Clock::now() + retry_step;
        try {
            next = tick();
        } catch (const std::bad_alloc&) {  // the leases stay due
        }
        lock.lock();
        if (stopping_) return;
        wakes_at_ = std::min(next == Clock::time_point::max() ? LeaseSchedule::none : millis_of(next), added_due_);
        if (wakes_at_ == LeaseSchedule::none)
            changed_.wait(lock);
        else
            changed_.wait_until(lock,
                                std::max(Clock::time_point(milliseconds(wakes_at_)), Clock::now() + milliseconds(1)));
    }
}

void LeaseRenewer::stop() {
    base::stop_thread(thread_, mutex_, changed_, stopping_);
    // An attempt that outlasted the drain may be owned only by its lease, and it owns this renewer. Break that cycle.
    const std::lock_guard tick_lock(ticking_);
    for (const auto& round : std::exchange(open_rounds_, {})) {
        std::vector<Round::Row> rows;  // destroyed after the unlock
        const std::lock_guard lock(round->mutex);
        rows.swap(round->rows);
    }
    for (std::size_t slot = 0;; ++slot) {
        std::shared_ptr<ExecutionState> left;  // destroyed after the unlock
        const std::lock_guard lock(mutex_);
        if (slot >= leases_.size()) break;
        left.swap(leases_[slot].execution);
    }
}

}  // namespace nebis::runtime
