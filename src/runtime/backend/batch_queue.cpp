// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/batch_queue.hpp"

#include "base/process_pause.hpp"
#include "base/resource_errors.hpp"
#include "base/spin_lock.hpp"
#include "base/this_thread.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace nebis::runtime {

using JobPtr = std::shared_ptr<Job>;
using std::chrono::steady_clock;

namespace {

/// After a driver has kept a caller's thread beyond its deadline, only workers call it for this long.
constexpr auto inline_ban = std::chrono::seconds(10);
constexpr auto stop_wait = std::chrono::seconds(5);

/// A worker waits for more jobs at most this fraction of the time that the last batch took.
constexpr int patience_divisor = 16;
constexpr auto max_patience = std::chrono::milliseconds(2);

/// With this many callbacks, a second thread is woken to help.
constexpr std::size_t worth_sharing = 16;
/// Callbacks faster than this are not shared: moving their memory to another CPU costs as much as it saves.
constexpr auto quick_callback = std::chrono::microseconds(10);

/// A driver copies a batch several times, and keeps its largest buffer. On a slow store, sharing a commit matters more.
constexpr std::size_t batch_bytes = 1 << 20;

/// The pause after a failed allocation.
constexpr auto memory_retry = std::chrono::milliseconds(1);

/// Set while this thread delivers results for a queue: a blocking call made from there must not wait for that same
/// thread.
thread_local const void* delivering = nullptr;

class Delivering {
public:
    explicit Delivering(const void* queue) : outer_(std::exchange(delivering, queue)) {}
    ~Delivering() { delivering = outer_; }
    Delivering(const Delivering&) = delete;
    Delivering& operator=(const Delivering&) = delete;

private:
    const void* const outer_;
};

/// Some jobs have no sink, for example the release of a lock.
void notify_lost(const JobPtr& job, Error error) {
    if (const auto sink = std::exchange(job->sink, nullptr)) sink->job_done(job, std::move(error));
}

void notify(const JobPtr& job) {
    if (job->finish()) std::exchange(job->sink, nullptr)->job_done(job, std::nullopt);
}

/// Waking a thread takes microseconds and often preempts the waker; waking 64 takes half as long as their batch. So the
/// worker wakes one caller, and each caller wakes two more.
void wake_all(std::span<const JobPtr> jobs) {
    for (std::size_t at = jobs.size(); at-- > 0;) {
        Job& job = *jobs[at];
        std::size_t other = job.next.size() * at;
        for (JobPtr& next : job.next)
            if (++other < jobs.size()) next = jobs[other];
        if (!job.finish()) job.wake_next();
    }
    if (!jobs.empty()) jobs.front()->wake();
}

/// The jobs of one batch that have a sink. Each is delivered by the first thread that reaches it.
class Callbacks {
public:
    void take(std::vector<JobPtr>& jobs) noexcept { jobs_.swap(jobs); }
    std::size_t size() const noexcept { return jobs_.size(); }
    void notify_all(const void* queue) {
        const Delivering here(queue);
        for (std::size_t at = 0; (at = next_.fetch_add(1, std::memory_order_relaxed)) < jobs_.size();)
            notify(std::exchange(jobs_[at], nullptr));
    }

private:
    std::vector<JobPtr> jobs_;
    std::atomic<std::size_t> next_{0};
};

/// The buffers for one batch. They are allocated before any job leaves the queue, so that bad_alloc cannot lose a job.
struct Round {
    std::vector<JobPtr> batch;
    std::vector<JobPtr> expired;
    std::vector<JobPtr> blocked;  ///< jobs of the batch whose callers block
    std::vector<Job*> sorted;
    std::vector<Job*> jobs;        ///< what the driver gets
    std::vector<Job*> duplicates;  ///< their key is already in `jobs`

    bool prepare(std::size_t most) noexcept {
        try {
            for (auto* list : {&batch, &expired, &blocked}) list->reserve(most);
            for (auto* list : {&sorted, &jobs, &duplicates}) list->reserve(most);
            return true;
        } catch (const std::bad_alloc&) {
            return false;
        }
    }
};

}  // namespace

struct BatchQueue::State {
    State(std::shared_ptr<BatchRunner> target, Options limits) : runner(std::move(target)), options(std::move(limits)) {
        in_flight.reserve(options.slots + 1);
    }

    const std::shared_ptr<BatchRunner> runner;
    const Options options;
    std::atomic<unsigned> slots{options.slots};

    mutable std::mutex mutex;
    std::condition_variable work_ready;
    std::condition_variable worker_gone;
    std::array<std::deque<JobPtr>, max_kinds> waiting;  // by group
    std::size_t depth = 0;
    std::uint64_t order = 0;
    unsigned busy = 0;
    unsigned idle_workers = 0;
    unsigned workers = 0;
    bool stopping = false;
    bool urgent_went_last = false;
    Deadline inline_banned_until{};
    Deadline next_sweep = Deadline::max();
    std::vector<std::vector<JobPtr>*> in_flight;
    std::shared_ptr<Callbacks> to_share;      ///< a delivery that an idle worker may help with
    std::atomic<bool> quick{false};           ///< the callbacks of the last large batch were fast
    std::atomic<std::size_t> reply_bytes{0};  ///< expected for each job
    std::vector<std::thread> threads;

    Error refusal() const {
        if (stopping) return {ErrorKind::unavailable, options.what + " queue is closed"};
        runner->refused();
        return {ErrorKind::overloaded,
                "too many requests are waiting for the " + options.what,
                {},
                "raise queue-max only if the " + options.what +
                    " can keep up; otherwise add instances or reduce the request rate"};
    }
    bool full(const Job& job) const {
        return stopping || (depth >= options.queue_max && (options.always_taken >> job.kind() & 1U) == 0);
    }

    /// The queue counts as idle even if it holds one job that no caller waits for, such as the release of the caller's
    /// previous lock, unless that job has the same key.
    bool idle_for(const Job& job) {
        if (depth > 1 || busy + depth >= options.slots) return false;
        if (depth == 0) return true;
        const Job& other = *first_filled_group()->front();
        return !other.blocks && !other.sink && other.key() != job.key();
    }

    void push(JobPtr job) {
        job->order = ++order;
        job->queued = steady_clock::now();
        waiting[options.group[job->kind()]].push_back(std::move(job));
        ++depth;
    }

    void wake_worker(const std::shared_ptr<State>& self) {
        if (busy >= slots) return;
        if (idle_workers > 0) return work_ready.notify_one();
        try {
            add_worker(self);
        } catch (const std::exception&) {  // no thread is available; the next job tries again
        }
    }

    /// There may be one more worker than slots; it helps to deliver results.
    void add_worker(const std::shared_ptr<State>& self) {
        if (workers > slots) return;
        threads.emplace_back([self] { work(self); });
        ++workers;
    }

    /// Offers the callbacks to an idle worker. Delivery does not depend on one taking them.
    void share(const std::shared_ptr<Callbacks>& callbacks, const std::shared_ptr<State>& self) {
        const auto lock = base::lock_with_spin(mutex);
        if (stopping) return;
        to_share = callbacks;
        if (idle_workers > 0) return work_ready.notify_one();
        try {
            add_worker(self);
        } catch (...) {  // no thread is available
            to_share = nullptr;
        }
    }

    std::deque<JobPtr>* first_filled_group() {
        const auto group = std::ranges::find_if(waiting, [](const auto& jobs) { return !jobs.empty(); });
        return group == waiting.end() ? nullptr : &*group;
    }

    bool is_urgent(const Job& job) const { return options.group[job.kind()] == options.urgent; }
    bool locks_row(const Job& job) const { return (options.locks_row >> job.kind() & 1U) != 0; }

    bool awaits_row(const Job& job) const {
        if (in_flight.empty() || !locks_row(job) || !job.store_is_slow()) return false;
        return std::ranges::any_of(in_flight, [&](const auto* batch) {
            return std::ranges::any_of(
                *batch, [&](const JobPtr& sent) { return locks_row(*sent) && sent->key() == job.key(); });
        });
    }

    /// Returns the job that starts the next batch, or null if none can be sent now.
    const Job* next_job() const {
        if (depth == 0) return nullptr;
        const Job *urgent = nullptr, *oldest = nullptr;
        for (const auto& group : waiting) {
            const auto first = std::ranges::find_if(group, [this](const JobPtr& job) { return !awaits_row(*job); });
            if (first == group.end()) continue;
            if (is_urgent(**first))
                urgent = first->get();
            else if (!oldest || (*first)->order < oldest->order)
                oldest = first->get();
        }
        return urgent && !(oldest && urgent_went_last) ? urgent : oldest;
    }

    /// Lets the callers that were just answered add to the next batch, until `expected` jobs are queued or `patience`
    /// has passed. The short wait is cheaper than an additional batch.
    void wait_for_more_jobs(std::unique_lock<std::mutex>& lock, std::size_t expected, steady_clock::duration patience) {
        if (depth >= options.batch_max) return;
        const Deadline end = steady_clock::now() + std::min<steady_clock::duration>(patience, max_patience);
        do {
            lock.unlock();
            std::this_thread::yield();
            lock.lock();
        } while (depth < expected && !stopping && steady_clock::now() < end);
    }

    /// Takes up to `batch_max` jobs from the next group.
    void gather(Round& round) {
        auto& [batch, expired, blocked, sorted, jobs, duplicates] = round;
        batch.clear();
        const Job* const first = next_job();
        if (!first) return;
        urgent_went_last = is_urgent(*first);
        auto& group = waiting[options.group[first->kind()]];
        const Deadline now = steady_clock::now();
        std::size_t bytes = 0;
        for (auto next = group.begin();
             next != group.end() && batch.size() < options.batch_max && expired.size() < options.batch_max;) {
            if (bytes >= batch_bytes && !(*next)->store_is_slow()) break;
            if (awaits_row(**next)) {
                ++next;
                continue;
            }
            JobPtr job = std::move(*next);
            next = group.erase(next);
            bytes += job->bytes + (locks_row(*job) ? 0 : reply_bytes.load(std::memory_order_relaxed));
            --depth;
            if (job->deadline() <= now)
                expired.push_back(std::move(job));
            else
                batch.push_back(std::move(job));
        }
        if (!batch.empty()) in_flight.push_back(&batch);
    }

    /// Sorts the batch and makes the keys unique within each kind; a second job for a key goes back to the queue. Runs
    /// without the mutex, so that callers do not block on it.
    void arrange(Round& round) {
        auto& [batch, expired, blocked, sorted, jobs, duplicates] = round;
        for (auto* list : {&sorted, &jobs, &duplicates}) list->clear();
        for (const JobPtr& job : batch) sorted.push_back(job.get());
        std::sort(sorted.begin(), sorted.end(), [](const Job* a, const Job* b) {
            if (a->kind() != b->kind()) return a->kind() < b->kind();
            if (const int order = a->key().compare(b->key()); order != 0) return order < 0;
            return a->order < b->order;
        });
        for (Job* job : sorted) {
            const bool duplicate =
                !jobs.empty() && jobs.back()->kind() == job->kind() && jobs.back()->key() == job->key();
            (duplicate ? duplicates : jobs).push_back(job);
        }
        if (!duplicates.empty()) put_back(duplicates, batch);
        std::erase_if(jobs, [](Job* job) { return !job->take(); });  // the caller has given up
    }

    /// Jobs that cannot be queued for lack of memory stay in `duplicates` and in the batch.
    void put_back(std::vector<Job*>& duplicates, std::vector<JobPtr>& batch) {
        const auto lock = base::lock_with_spin(mutex);
        auto& group = waiting[options.group[duplicates.front()->kind()]];
        const std::size_t before = group.size();
        try {
            for (JobPtr& job : batch) {
                const auto duplicate = std::find(duplicates.begin(), duplicates.end(), job.get());
                if (duplicate == duplicates.end()) continue;
                group.push_front(job);
                ++depth;
                duplicates.erase(duplicate);
                job = nullptr;
            }
        } catch (const std::bad_alloc&) {}
        std::erase(batch, nullptr);
        std::sort(group.begin(), group.begin() + static_cast<std::ptrdiff_t>(group.size() - before),
                  [](const JobPtr& a, const JobPtr& b) { return a->order < b->order; });
    }

    void run_round(const Round& round) {
        if (!round.jobs.empty()) runner->run(round.jobs);
        for (Job* const left : round.duplicates)
            if (left->take()) runner->run({&left, 1});
    }

    /// Wakes blocked callers first, so that they run in parallel with the callbacks. A callback ends one request and
    /// often begins the next, so the store would idle if one thread ran them all. Returns how many callers were woken.
    std::size_t deliver(Round& round, const std::shared_ptr<State>& self) {
        auto& [batch, expired, blocked, sorted, jobs, duplicates] = round;
        for (const JobPtr& job : batch) {
            if (job->blocks && !Job::pass_on(job)) blocked.push_back(job);
            if (!job->blocks && !job->sink) job->finish();
        }
        wake_all(blocked);
        const std::size_t woken = blocked.size();
        blocked.clear();
        std::erase_if(batch, [](const JobPtr& job) { return !job->sink; });
        if (!batch.empty()) call_back(batch, self);
        return woken;
    }

    void call_back(std::vector<JobPtr>& batch, const std::shared_ptr<State>& self) {
        std::shared_ptr<Callbacks> callbacks;
        try {
            callbacks = std::make_shared<Callbacks>();
        } catch (const std::bad_alloc&) {
            const Delivering here(this);
            std::for_each(batch.begin(), batch.end(), notify);
            return;
        }
        callbacks->take(batch);
        const bool shared = callbacks->size() >= worth_sharing && !quick.load(std::memory_order_relaxed);
        if (shared) share(callbacks, self);
        const auto start = steady_clock::now();
        callbacks->notify_all(this);
        if (callbacks->size() >= worth_sharing)
            quick.store(steady_clock::now() - start < quick_callback * static_cast<std::int64_t>(callbacks->size()),
                        std::memory_order_relaxed);
        if (!shared) return;
        const auto lock = base::lock_with_spin(mutex);
        if (to_share == callbacks) to_share = nullptr;
    }

    /// A worker without a batch helps to deliver another one's. The lock is held before and after.
    void help(std::unique_lock<std::mutex>& lock) {
        const auto callbacks = std::exchange(to_share, nullptr);
        lock.unlock();
        callbacks->notify_all(this);
        lock.lock();
    }

    void expire(std::vector<JobPtr>& expired) {
        const Delivering here(this);
        for (const JobPtr& job : expired)
            if (job->sink)
                if (auto lost = job->abandon()) notify_lost(job, *std::move(lost));
        expired.clear();  // a blocked caller times out by itself
    }

    /// Drops the jobs that are left because no worker could be started. Each holds its call, which holds this queue.
    void drop_waiting() {
        for (;;) {
            JobPtr job;  // destroyed after the mutex is released
            {
                const auto lock = base::lock_with_spin(mutex);
                auto* const group = first_filled_group();
                if (!group) return;
                job.swap(group->front());
                group->pop_front();
                --depth;
            }
            if (job->sink)
                if (auto lost = job->abandon()) notify_lost(job, *std::move(lost));
        }
    }

    /// Removes the oldest jobs of a group if their callers have given up. A stall may keep every worker for hours.
    void drop_abandoned(unsigned kind) {
        for (auto& group = waiting[options.group[kind]];;) {
            JobPtr job;  // destroyed after the mutex is released
            const auto lock = base::lock_with_spin(mutex);
            if (group.empty() || group.front()->open()) return;
            job.swap(group.front());
            group.pop_front();
            --depth;
        }
    }

    /// Times a job out. A worker that is running it continues.
    void give_up(const JobPtr& job) {
        auto lost = job->abandon();
        if (!lost) return;
        if (job->lost())
            runner->overdue(job->deadline());
        else
            drop_abandoned(job->kind());
        if (job->sink) job->sink->job_done(job, std::move(lost));  // the sink stays set: the worker reads it
    }

    /// Returns false if the sweep could not be scheduled.
    bool arm(Deadline when) const noexcept {
        try {
            if (options.arm) options.arm(when);
            return true;
        } catch (const std::exception&) {
            return false;
        }
    }

    void check_overrun(Deadline deadline) {
        const Deadline now = steady_clock::now();
        if (base::process_was_paused(now, deadline)) inline_banned_until = now + inline_ban;
    }
};

BatchQueue::BatchQueue(std::shared_ptr<BatchRunner> runner, Options options)
    : state_(std::make_shared<State>(std::move(runner), std::move(options))) {}

BatchQueue::~BatchQueue() { stop(); }

void BatchQueue::stop() {
    std::unique_lock lock(state_->mutex);
    state_->stopping = true;
    state_->work_ready.notify_all();
    const bool gone = state_->worker_gone.wait_for(lock, stop_wait, [this] { return state_->workers == 0; });
    std::vector<std::thread> threads = std::move(state_->threads);
    lock.unlock();
    for (std::thread& thread : threads) {
        if (gone && thread.get_id() != std::this_thread::get_id())
            thread.join();
        else
            thread.detach();  // stuck in the driver; it shares ownership of all that it uses
    }
    state_->drop_waiting();
}

std::optional<Error> BatchQueue::run(const JobPtr& job, bool needs_worker) {
    State& state = *state_;
    std::unique_lock lock = base::lock_with_spin(state.mutex);
    const bool nested = delivering == &state;
    const bool idle = !needs_worker && state.idle_for(*job);
    if (state.stopping) return state.refusal();
    if (nested ||
        (idle && (state.inline_banned_until == Deadline{} || steady_clock::now() >= state.inline_banned_until))) {
        state.inline_banned_until = {};
        if (!nested) ++state.busy;
        lock.unlock();
        Job* const alone = job.get();
        job->take();
        state.runner->run({&alone, 1});
        job->finish();
        lock.lock();
        state.check_overrun(job->deadline());
        if (!nested) --state.busy;
        if (state.depth > 0) state.wake_worker(state_);
        return std::nullopt;
    }
    if (state.full(*job)) return state.refusal();
    job->blocks = true;
    state.push(job);
    state.wake_worker(state_);
    lock.unlock();
    return await(*job);
}

bool BatchQueue::try_run_now(const JobPtr& first, const JobPtr& second) {
    State& state = *state_;
    std::unique_lock lock = base::lock_with_spin(state.mutex);
    if (state.stopping || !state.idle_for(*first) || steady_clock::now() < state.inline_banned_until) return false;
    if (second && state.options.group[first->kind()] != state.options.group[second->kind()]) return false;
    ++state.busy;
    lock.unlock();
    const std::array both{first.get(), second.get()};
    const auto jobs = std::span(both).first(second ? 2 : 1);
    for (Job* job : jobs) job->take();
    state.runner->run(jobs);
    lock.lock();
    state.check_overrun(std::max(first->deadline(), jobs.back()->deadline()));
    --state.busy;
    if (state.depth > 0) state.wake_worker(state_);
    lock.unlock();
    notify(first);
    if (second) notify(second);
    return true;
}

bool BatchQueue::queue_after(const JobPtr& before, const JobPtr& job) {
    State& state = *state_;
    const auto lock = base::lock_with_spin(state.mutex);
    if (job->deadline() < before->deadline()) return false;  // the caller would sleep past it
    if (state.stopping || state.depth >= state.options.queue_max) return false;
    job->blocks = true;
    state.push(job);
    state.wake_worker(state_);
    job->follow(before);  // last: the caller may continue now, and workers see the job only after the unlock
    return true;
}

std::optional<Error> BatchQueue::await(Job& job) {
    auto lost = job.wait();
    if (!lost) job.wake_next();
    if (job.lost())
        state_->runner->overdue(job.deadline());
    else if (lost)
        state_->drop_abandoned(job.kind());
    return lost;
}

void BatchQueue::submit(JobPtr job) {
    State& state = *state_;
    std::unique_lock lock = base::lock_with_spin(state.mutex);
    if (state.full(*job)) {
        Error refusal = state.refusal();
        lock.unlock();
        return notify_lost(job, std::move(refusal));
    }
    const Deadline deadline = job->deadline();
    const JobPtr first = job->sink && deadline < state.next_sweep ? job : nullptr;
    state.push(std::move(job));
    state.wake_worker(state_);
    if (!first) return;
    // Under the mutex: later jobs rely on `next_sweep`, so they must not see it before the timer exists.
    if (state.arm(deadline)) {
        state.next_sweep = deadline;
        return;
    }
    lock.unlock();
    state.give_up(first);
}

void BatchQueue::submit_together(const std::vector<JobPtr>& jobs) {
    State& state = *state_;
    const auto lock = base::lock_with_spin(state.mutex);
    if (state.stopping) return;
    state.wake_worker(state_);  // first, because a push may throw; the worker needs the mutex
    for (const JobPtr& job : jobs) {
        if (state.full(*job))
            state.runner->refused();
        else
            state.push(job);
    }
}

void BatchQueue::work(const std::shared_ptr<State>& shared) {
    base::is_engine_thread = true;
    State& state = *shared;
    Round round;
    std::unique_lock lock = base::lock_with_spin(state.mutex);
    for (;;) {
        ++state.idle_workers;
        state.work_ready.wait(
            lock, [&] { return state.stopping || state.to_share || (state.busy < state.slots && state.next_job()); });
        --state.idle_workers;
        if (state.to_share) {
            state.help(lock);
            continue;
        }
        if (state.busy >= state.slots || !state.next_job()) {
            if (state.stopping) break;
            continue;  // the extra slot has just been taken away
        }
        ++state.busy;
        std::size_t expected = 1;
        bool awaited = false;  // several callers were woken and have not yet queued their next jobs
        steady_clock::duration took{};
        while (std::exchange(awaited, false) || state.next_job()) {
            if (!round.prepare(state.options.batch_max)) {
                lock.unlock();
                std::this_thread::sleep_for(memory_retry);
                lock.lock();
                continue;
            }
            if (expected > 1 || state.depth > 1) state.wait_for_more_jobs(lock, expected, took / patience_divisor);
            state.gather(round);
            expected = round.batch.size();
            // The end of the last batch may have freed rows for a job of another group.
            if (state.depth > 0 && !state.stopping) state.wake_worker(shared);
            lock.unlock();
            state.expire(round.expired);
            if (!round.batch.empty()) {
                const auto start = steady_clock::now();
                state.arrange(round);
                state.run_round(round);
                took = steady_clock::now() - start;
                lock.lock();
                std::erase(state.in_flight, &round.batch);
                const std::size_t waiting = state.depth;
                lock.unlock();
                const std::size_t woken = state.deliver(round, shared);
                awaited = woken > 1;
                // Otherwise the woken and the queued callers would alternate indefinitely, with one commit for each
                // half.
                if (awaited) expected = std::clamp(waiting + woken, expected, state.options.batch_max);
                round.batch.clear();
            }
            lock.lock();
        }
        --state.busy;
    }
    --state.workers;
    state.worker_gone.notify_all();
}

bool BatchQueue::allow_extra_slot(bool allowed) noexcept {
    const unsigned slots = state_->options.slots + (allowed ? 1 : 0);
    return state_->slots.load(std::memory_order_relaxed) != slots && state_->slots.exchange(slots) > slots;
}

void BatchQueue::note_reply_bytes(std::size_t each) noexcept {
    const std::size_t before = state_->reply_bytes.load(std::memory_order_relaxed);
    if (each != before) state_->reply_bytes.store(std::max(each, before / 8 * 7), std::memory_order_relaxed);
}

void BatchQueue::sweep(Deadline now) {
    State& state = *state_;
    std::array<JobPtr, 64> late;  // a fixed size, so that no allocation is needed
    for (bool again = true; again; now = steady_clock::now()) {
        Deadline next = Deadline::max();
        std::size_t found = 0;
        {
            const std::lock_guard lock(state.mutex);
            auto check = [&](const JobPtr& job) {
                if (!job->sink || !job->open()) return;
                if (job->deadline() > now)
                    next = std::min(next, job->deadline());
                else if (found < late.size())
                    late[found++] = job;
            };
            for (const auto& group : state.waiting) std::for_each(group.begin(), group.end(), check);
            for (const auto* batch : state.in_flight) std::for_each(batch->begin(), batch->end(), check);
            state.next_sweep = next;
        }
        const bool armed = next == Deadline::max() || state.arm(next);
        for (std::size_t i = 0; i < found; ++i) state.give_up(std::exchange(late[i], nullptr));
        again = found == late.size() || !armed;
        // No further sweep could be scheduled, so this thread keeps polling.
        if (!armed) std::this_thread::sleep_until(std::min(next, now + memory_retry));
    }
}

std::size_t BatchQueue::depth() const {
    const std::lock_guard lock(state_->mutex);
    return state_->depth;
}

std::size_t BatchQueue::busy() const {
    const std::lock_guard lock(state_->mutex);
    return state_->busy;
}

}  // namespace nebis::runtime
