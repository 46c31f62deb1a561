// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/batch_queue.hpp"

#include "base/process_pause.hpp"
#include "base/resource_errors.hpp"
#include "base/spin_lock.hpp"
#include "base/this_thread.hpp"

#include <sched.h>

#include <algorithm>
#include <array>
#include <utility>

namespace nebis::runtime {

using JobPtr = std::shared_ptr<Job>;
using std::chrono::steady_clock;

namespace {

/// A driver that once kept a blocking caller beyond its deadline isn't lent callers' threads for this long.
constexpr auto distrust_for = std::chrono::seconds(10);
constexpr auto stop_wait = std::chrono::seconds(5);

/// A batch is waited for no longer than this part of what the last one took.
constexpr int patience_divisor = 16;

/// From so many callbacks on a second thread is woken to help with them.
constexpr std::size_t worth_sharing = 16;
/// Unless the last ones took less than this each: then moving their memory to another processor costs what it saves.
constexpr auto quick_callback = std::chrono::microseconds(10);

/// Until memory is looked for again.
constexpr auto without_memory = std::chrono::milliseconds(1);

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

/// Some jobs have nobody who waits: a lock that is left, say.
void tell_lost(const JobPtr& job, Error error) {
    if (const auto sink = std::exchange(job->sink, nullptr)) sink->job_done(job, std::move(error));
}

void tell(const JobPtr& job) {
    if (job->finish()) std::exchange(job->sink, nullptr)->job_done(job, std::nullopt);
}

/// Waking a thread takes microseconds, and often the waker's processor: for 64 of them half as long as their batch.
/// So one is woken, and each who wakes up wakes two more.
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

/// The jobs of one batch whose askers wait for a callback, each told by whichever thread comes first.
class Callbacks {
public:
    void take(std::vector<JobPtr>& jobs) noexcept { jobs_.swap(jobs); }
    std::size_t size() const noexcept { return jobs_.size(); }
    void tell_all(const void* queue) {
        const Delivering here(queue);
        for (std::size_t at = 0; (at = next_.fetch_add(1, std::memory_order_relaxed)) < jobs_.size();)
            tell(std::exchange(jobs_[at], nullptr));
    }

private:
    std::vector<JobPtr> jobs_;
    std::atomic<std::size_t> next_{0};
};

/// What a worker carries at once. All its memory is had before anything leaves the queue: a request in nobody's hands
/// would never be answered.
struct Round {
    std::vector<JobPtr> batch;
    std::vector<JobPtr> expired;
    std::vector<JobPtr> blocked;  ///< those of the batch whose askers sleep
    std::vector<Job*> sorted;
    std::vector<Job*> jobs;     ///< as the driver wants them
    std::vector<Job*> seconds;  ///< for a key that is among `jobs` already

    bool prepare(std::size_t most) noexcept {
        try {
            for (auto* list : {&batch, &expired, &blocked}) list->reserve(most);
            for (auto* list : {&sorted, &jobs, &seconds}) list->reserve(most);
            return true;
        } catch (const std::bad_alloc&) {
            return false;
        }
    }
};

}  // namespace

struct BatchQueue::State {
    State(std::shared_ptr<BatchRunner> to, Options with) : carrier(std::move(to)), options(std::move(with)) {
        in_flight.reserve(options.slots);
    }

    const std::shared_ptr<BatchRunner> carrier;
    const Options options;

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
    Deadline trust_again{};
    Deadline next_sweep = Deadline::max();
    std::vector<std::vector<JobPtr>*> in_flight;
    std::shared_ptr<Callbacks> to_share;  ///< a delivery that an idle worker may help with
    std::atomic<bool> quick{false};       ///< the callbacks of the last large batch were
    std::vector<std::thread> threads;

    Error refusal() const {
        if (stopping) return {ErrorKind::unavailable, options.what + " queue is closed"};
        carrier->refused();
        return {ErrorKind::overloaded,
                "too many requests wait for the " + options.what,
                {},
                "raise queue-max only if the " + options.what +
                    " can keep up; else add instances or slow the callers down"};
    }
    bool full(const Job& job) const {
        return stopping || (depth >= options.queue_max && (options.always_taken >> job.kind() & 1U) == 0);
    }

    /// A lone caller's last lock may still wait to be left. That is no reason to queue up, unless the key is the same.
    bool idle_for(const Job& job) {
        if (depth > 1 || busy + depth >= options.slots) return false;
        if (depth == 0) return true;
        const Job& other = *next_group()->front();
        return !other.blocks && !other.sink && other.key() != job.key();
    }

    void push(JobPtr job) {
        job->order = ++order;
        job->queued = steady_clock::now();
        waiting[options.group[job->kind()]].push_back(std::move(job));
        ++depth;
    }

    void call_worker(const std::shared_ptr<State>& self) {
        if (busy >= options.slots) return;
        if (idle_workers > 0) return work_ready.notify_one();
        try {
            add_worker(self);
        } catch (const std::exception&) {  // no thread to be had: whoever comes next tries again
        }
    }

    /// One more than there are slots: it helps to deliver while the others carry.
    void add_worker(const std::shared_ptr<State>& self) {
        if (workers > options.slots) return;
        threads.emplace_back([self] { work(self); });
        ++workers;
    }

    /// Somebody please help; nobody must.
    void share(const std::shared_ptr<Callbacks>& callbacks, const std::shared_ptr<State>& self) {
        const auto lock = base::lock_with_spin(mutex);
        if (stopping) return;
        to_share = callbacks;
        if (idle_workers > 0) return work_ready.notify_one();
        try {
            add_worker(self);
        } catch (...) {  // no thread to be had
            to_share = nullptr;
        }
    }

    std::deque<JobPtr>* next_group() {
        if (options.urgent < max_kinds && !waiting[options.urgent].empty()) return &waiting[options.urgent];
        std::deque<JobPtr>* oldest = nullptr;
        for (auto& group : waiting)
            if (!group.empty() && (!oldest || group.front()->order < oldest->front()->order)) oldest = &group;
        return oldest;
    }

    /// Those who were just told get their turn to add to the next batch: until `expected` wait, or
    /// `patience` is over. It costs a little time, while each batch less saves a whole one.
    void let_followers_in(std::unique_lock<std::mutex>& lock, std::size_t expected, steady_clock::duration patience) {
        if (depth >= options.batch_max) return;
        const Deadline end = steady_clock::now() + patience;
        do {
            lock.unlock();
            sched_yield();
            lock.lock();
        } while (depth < expected && !stopping && steady_clock::now() < end);
    }

    /// Whatever waits, up to batch_max.
    void gather(Round& round) {
        auto& [batch, expired, blocked, sorted, jobs, seconds] = round;
        batch.clear();
        auto* group = next_group();
        if (!group) return;
        const Deadline now = steady_clock::now();
        while (!group->empty() && batch.size() < options.batch_max && expired.size() < options.batch_max) {
            JobPtr job = std::move(group->front());
            group->pop_front();
            --depth;
            if (job->deadline() <= now)
                expired.push_back(std::move(job));
            else
                batch.push_back(std::move(job));
        }
        if (!batch.empty()) in_flight.push_back(&batch);
    }

    /// The batch as drivers want it: sorted, unique keys within a kind; a second request for a key waits for the next
    /// batch. Not under the mutex: those who come meanwhile would have to sleep.
    void arrange(Round& round) {
        auto& [batch, expired, blocked, sorted, jobs, seconds] = round;
        for (auto* list : {&sorted, &jobs, &seconds}) list->clear();
        for (const JobPtr& job : batch) sorted.push_back(job.get());
        std::sort(sorted.begin(), sorted.end(), [](const Job* a, const Job* b) {
            if (a->kind() != b->kind()) return a->kind() < b->kind();
            if (const int order = a->key().compare(b->key()); order != 0) return order < 0;
            return a->order < b->order;
        });
        for (Job* job : sorted) {
            const bool second = !jobs.empty() && jobs.back()->kind() == job->kind() && jobs.back()->key() == job->key();
            (second ? seconds : jobs).push_back(job);
        }
        if (!seconds.empty()) put_back(seconds, batch);
        std::erase_if(jobs, [](Job* job) { return !job->take(); });  // its asker has given up
    }

    /// Leaves in `seconds`, and in the batch, what the queue has no memory for.
    void put_back(std::vector<Job*>& seconds, std::vector<JobPtr>& batch) {
        const auto lock = base::lock_with_spin(mutex);
        auto& group = waiting[options.group[seconds.front()->kind()]];
        const std::size_t before = group.size();
        try {
            for (JobPtr& job : batch) {
                const auto second = std::find(seconds.begin(), seconds.end(), job.get());
                if (second == seconds.end()) continue;
                group.push_front(job);
                ++depth;
                seconds.erase(second);
                job = nullptr;
            }
        } catch (const std::bad_alloc&) {}
        std::erase(batch, nullptr);
        std::sort(group.begin(), group.begin() + static_cast<std::ptrdiff_t>(group.size() - before),
                  [](const JobPtr& a, const JobPtr& b) { return a->order < b->order; });
    }

    void carry(const Round& round) {
        if (!round.jobs.empty()) carrier->carry(round.jobs);
        for (Job* const left : round.seconds)
            if (left->take()) carrier->carry({&left, 1});
    }

    /// Those who block first, so that they run while the callbacks of this batch are called. These take time: they end
    /// one request and often begin the next. While one thread called them all, the store would wait for it.
    /// Returns how many were woken.
    std::size_t deliver(Round& round, const std::shared_ptr<State>& self) {
        auto& [batch, expired, blocked, sorted, jobs, seconds] = round;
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
            std::for_each(batch.begin(), batch.end(), tell);
            return;
        }
        callbacks->take(batch);
        const bool shared = callbacks->size() >= worth_sharing && !quick.load(std::memory_order_relaxed);
        if (shared) share(callbacks, self);
        const auto start = steady_clock::now();
        callbacks->tell_all(this);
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
        callbacks->tell_all(this);
        lock.lock();
    }

    void expire(std::vector<JobPtr>& expired) {
        const Delivering here(this);
        for (const JobPtr& job : expired)
            if (job->sink)
                if (auto lost = job->abandon()) tell_lost(job, *std::move(lost));
        expired.clear();  // a blocking asker sees its own deadline
    }

    /// What no worker came for, because there was no memory for one. A job that stays here holds its asker, who holds
    /// us.
    void drop_waiting() {
        for (;;) {
            JobPtr job;  // let go without the mutex
            {
                const auto lock = base::lock_with_spin(mutex);
                auto* const group = next_group();
                if (!group) return;
                job.swap(group->front());
                group->pop_front();
                --depth;
            }
            if (job->sink)
                if (auto lost = job->abandon()) tell_lost(job, *std::move(lost));
        }
    }

    /// Its time is up: whoever has it may go on, its asker doesn't.
    void give_up(const JobPtr& job) {
        auto lost = job->abandon();
        if (!lost) return;
        if (job->lost()) carrier->overdue(job->deadline());
        if (job->sink) job->sink->job_done(job, std::move(lost));  // it stays: whoever carries the job looks at it
    }

    /// False: there is nobody to look at deadlines.
    bool arm(Deadline when) const noexcept {
        try {
            if (options.arm) options.arm(when);
            return true;
        } catch (const std::exception&) {
            return false;
        }
    }

    void watch(Deadline deadline) {
        const Deadline now = steady_clock::now();
        if (base::process_was_paused(now, deadline)) trust_again = now + distrust_for;
    }
};

BatchQueue::BatchQueue(std::shared_ptr<BatchRunner> carrier, Options options)
    : state_(std::make_shared<State>(std::move(carrier), std::move(options))) {}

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
            thread.detach();  // stuck in a driver: it holds all it needs
    }
    state_->drop_waiting();
}

std::optional<Error> BatchQueue::run(const JobPtr& job) {
    State& state = *state_;
    std::unique_lock lock = base::lock_with_spin(state.mutex);
    const bool nested = delivering == &state;
    const bool idle = state.idle_for(*job);
    if (state.stopping) return state.refusal();
    if (nested || (idle && (state.trust_again == Deadline{} || steady_clock::now() >= state.trust_again))) {
        state.trust_again = {};
        if (!nested) ++state.busy;
        lock.unlock();
        Job* const alone = job.get();
        job->take();
        state.carrier->carry({&alone, 1});
        job->finish();
        lock.lock();
        state.watch(job->deadline());
        if (!nested) --state.busy;
        if (state.depth > 0) state.call_worker(state_);
        return std::nullopt;
    }
    if (state.full(*job)) return state.refusal();
    job->blocks = true;
    state.push(job);
    state.call_worker(state_);
    lock.unlock();
    return await(*job);
}

bool BatchQueue::queue_after(const JobPtr& before, const JobPtr& job) {
    State& state = *state_;
    const auto lock = base::lock_with_spin(state.mutex);
    if (job->deadline() < before->deadline()) return false;  // he would sleep beyond it
    if (state.stopping || state.depth >= state.options.queue_max) return false;
    job->blocks = true;
    state.push(job);
    state.call_worker(state_);
    job->follow(before);  // last: its asker may go on now, and no worker sees it before the mutex is free
    return true;
}

std::optional<Error> BatchQueue::await(Job& job) {
    auto lost = job.wait();
    if (!lost) job.wake_next();
    if (job.lost()) state_->carrier->overdue(job.deadline());
    return lost;
}

void BatchQueue::submit(JobPtr job) {
    State& state = *state_;
    std::unique_lock lock = base::lock_with_spin(state.mutex);
    if (state.full(*job)) {
        Error refusal = state.refusal();
        lock.unlock();
        return tell_lost(job, std::move(refusal));
    }
    const Deadline deadline = job->deadline();
    const JobPtr first = job->sink && deadline < state.next_sweep ? job : nullptr;
    state.push(std::move(job));
    state.call_worker(state_);
    if (!first) return;
    state.next_sweep = deadline;
    lock.unlock();
    if (state.arm(deadline)) return;
    lock.lock();
    state.next_sweep = Deadline::max();
    lock.unlock();
    state.give_up(first);
}

void BatchQueue::work(const std::shared_ptr<State>& shared) {
    base::is_engine_thread = true;
    State& state = *shared;
    Round round;
    std::unique_lock lock = base::lock_with_spin(state.mutex);
    for (;;) {
        ++state.idle_workers;
        state.work_ready.wait(lock, [&] {
            return state.stopping || state.to_share || (state.depth > 0 && state.busy < state.options.slots);
        });
        --state.idle_workers;
        if (state.to_share) {
            state.help(lock);
            continue;
        }
        if (state.depth == 0 || state.busy >= state.options.slots) break;  // stopping
        ++state.busy;
        std::size_t expected = 1;
        bool awaited = false;  // several were woken, and none has had the time to come back
        steady_clock::duration took{};
        while (std::exchange(awaited, false) || state.depth > 0) {
            if (!round.prepare(state.options.batch_max)) {
                lock.unlock();
                std::this_thread::sleep_for(without_memory);
                lock.lock();
                continue;
            }
            if (expected > 1 || state.depth > 1) state.let_followers_in(lock, expected, took / patience_divisor);
            state.gather(round);
            expected = round.batch.size();
            lock.unlock();
            state.expire(round.expired);
            if (!round.batch.empty()) {
                const auto start = steady_clock::now();
                state.arrange(round);
                state.carry(round);
                took = steady_clock::now() - start;
                lock.lock();
                std::erase(state.in_flight, &round.batch);
                const std::size_t waiting = state.depth;
                lock.unlock();
                const std::size_t woken = state.deliver(round, shared);
                awaited = woken > 1;
                // Else they and those who wait would take turns for ever, each half with a commit of its own.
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

void BatchQueue::sweep(Deadline now) {
    State& state = *state_;
    std::array<JobPtr, 64> late;  // so many at a time, without asking for memory
    for (bool again = true; again; now = steady_clock::now()) {
        Deadline next = Deadline::max();
        std::size_t found = 0;
        {
            const std::lock_guard lock(state.mutex);
            auto look = [&](const JobPtr& job) {
                if (!job->sink || !job->open()) return;
                if (job->deadline() > now)
                    next = std::min(next, job->deadline());
                else if (found < late.size())
                    late[found++] = job;
            };
            for (const auto& group : state.waiting) std::for_each(group.begin(), group.end(), look);
            for (const auto* batch : state.in_flight) std::for_each(batch->begin(), batch->end(), look);
            state.next_sweep = next;
        }
        const bool armed = next == Deadline::max() || state.arm(next);
        for (std::size_t i = 0; i < found; ++i) state.give_up(std::exchange(late[i], nullptr));
        again = found == late.size() || !armed;
        // Nobody can be asked to look again, so this thread goes on looking.
        if (!armed) std::this_thread::sleep_until(std::min(next, now + without_memory));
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
