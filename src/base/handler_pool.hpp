// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/handler.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>

namespace nebis::base {

/// The threads that run handlers. A thread is started when there is work and none is idle, up to `max_threads`. Beyond
/// that, tasks are queued. The owner must limit the size of the queue.
///
/// **Threads**: `post` is thread-safe. **Lifetime**: the destructor runs the queued tasks and joins the threads. If a
/// task destroys the pool, that task's thread is detached instead.
class HandlerPool : public Executor {
public:
    explicit HandlerPool(std::size_t max_threads);
    ~HandlerPool() override;
    HandlerPool(const HandlerPool&) = delete;
    HandlerPool& operator=(const HandlerPool&) = delete;

    void post(std::function<void()> task) override;

    /// Waits up to `time` until no task is queued or running. Returns false on timeout.
    bool idle_within(std::chrono::milliseconds time) const;

private:
    struct State;
    std::shared_ptr<State> state_;
};

}  // namespace nebis::base
