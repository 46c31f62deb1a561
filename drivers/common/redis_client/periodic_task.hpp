// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/fork.hpp"

#include <chrono>
#include <condition_variable>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <tuple>
#include <utility>

namespace nebis::redis {

/// Runs a task on its own thread, with a pause before each run, until it is destroyed.
class PeriodicTask {
public:
    PeriodicTask(std::chrono::milliseconds pause, std::function<void(const std::stop_token&)> task) {
        state_->thread = std::jthread([state = state_.get(), pause, task = std::move(task)](std::stop_token stop) {
            std::unique_lock lock(state->mutex);
            while (!state->wake.wait_for(lock, stop, pause, [&] { return stop.stop_requested(); })) {
                try {
                    task(stop);
                } catch (const std::exception&) {  // out of memory or threads: the next run tries again
                }
            }
        });
    }
    ~PeriodicTask() {
        // The thread does not exist in the child of a fork, so joining it there would block for ever.
        if (base::process_generation() != process_) std::ignore = state_.release();
    }
    PeriodicTask(const PeriodicTask&) = delete;
    PeriodicTask& operator=(const PeriodicTask&) = delete;

private:
    struct State {
        std::mutex mutex;
        std::condition_variable_any wake;
        std::jthread thread;
    };
    const unsigned process_ = base::process_generation();
    std::unique_ptr<State> state_ = std::make_unique<State>();
};

}  // namespace nebis::redis
