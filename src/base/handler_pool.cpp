// SPDX-License-Identifier: Apache-2.0
#include "base/handler_pool.hpp"

#include "base/this_thread.hpp"

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <exception>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace nebis::base {

struct HandlerPool::State : std::enable_shared_from_this<State> {
    explicit State(std::size_t most) : max_threads(std::max<std::size_t>(1, most)) {}

    const std::size_t max_threads;
    mutable std::mutex mutex;
    std::condition_variable work;
    mutable std::condition_variable quiet;
    std::deque<std::function<void()>> tasks;
    std::size_t idle = 0;
    std::size_t running = 0;
    bool stopping = false;
    std::vector<std::thread> threads;

    void serve() {
        std::unique_lock lock(mutex);
        for (;;) {
            ++idle;
            work.wait(lock, [this] { return stopping || !tasks.empty(); });
            --idle;
            if (tasks.empty()) return;
            auto task = std::move(tasks.front());
            tasks.pop_front();
            ++running;
            lock.unlock();
            try {
                task();
            } catch (...) {
                if (thread_is_ending()) lose_this_thread();
                throw;
            }
            task = nullptr;  // destroy its captures outside the lock, before the task counts as done
            lock.lock();
            if (--running == 0 && tasks.empty()) quiet.notify_all();
        }
    }

    /// Called when a handler ends its thread. Frees the slot, and starts a replacement if tasks are waiting.
    void lose_this_thread() {
        const std::lock_guard lock(mutex);
        const auto self = std::ranges::find(threads, std::this_thread::get_id(), &std::thread::get_id);
        if (self != threads.end()) {  // otherwise the destructor joins it
            self->detach();
            threads.erase(self);
            if (!tasks.empty()) replace_thread();
        }
        if (--running == 0 && tasks.empty()) quiet.notify_all();
    }

    void replace_thread() noexcept {
        try {
            add_thread();
        } catch (const std::exception&) {  // the next `post` tries again
        }
    }

    void add_thread() {
        threads.emplace_back([state = shared_from_this()] { state->serve(); });
    }
};

HandlerPool::HandlerPool(std::size_t max_threads) : state_(std::make_shared<State>(max_threads)) {}

HandlerPool::~HandlerPool() {
    std::vector<std::thread> threads;
    {
        std::lock_guard lock(state_->mutex);
        state_->stopping = true;
        threads.swap(state_->threads);
    }
    state_->work.notify_all();
    for (auto& thread : threads) {
        if (thread.get_id() == std::this_thread::get_id())
            thread.detach();  // a task is destroying the pool; the thread keeps the state alive
        else
            thread.join();
    }
}

void HandlerPool::post(std::function<void()> task) {
    const std::shared_ptr<State> state = state_;  // the task may destroy the pool as soon as the lock is released
    std::unique_lock lock(state_->mutex);
    state_->tasks.push_back(std::move(task));
    // Add a thread if tasks outnumber idle threads, so that no task waits behind a handler that blocks.
    if (state_->tasks.size() > state_->idle && state_->threads.size() < state_->max_threads) {
        try {
            state_->add_thread();
        } catch (...) {
            // An existing thread will run the task later. If there is none, remove the task, because the exception
            // tells the caller that it will never run.
            if (state_->threads.empty()) {
                state_->tasks.pop_back();
                throw;
            }
        }
    }
    lock.unlock();
    state->work.notify_one();
}

bool HandlerPool::idle_within(std::chrono::milliseconds time) const {
    std::unique_lock lock(state_->mutex);
    return state_->quiet.wait_for(lock, time, [this] { return state_->running == 0 && state_->tasks.empty(); });
}

}  // namespace nebis::base
