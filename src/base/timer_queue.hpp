// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <thread>
#include <utility>

namespace nebis::base {

/// Runs tasks at given times on one thread, which starts with the first task. Tasks must not block. **Threads**: safe.
class TimerQueue {
public:
    using Clock = std::chrono::steady_clock;
    using Task = std::function<void()>;
    struct Id {
        Clock::time_point at{};
        std::uint64_t number = 0;  ///< 0: none
        friend auto operator<=>(const Id&, const Id&) = default;
    };

    TimerQueue() = default;
    ~TimerQueue() { stop(); }
    TimerQueue(const TimerQueue&) = delete;
    TimerQueue& operator=(const TimerQueue&) = delete;

    Id at(Clock::time_point when, Task task);
    /// Returns true if the task was removed before it started.
    bool cancel(const Id& id);
    /// Drops the pending tasks. None runs afterwards.
    void stop();

private:
    void loop();

    std::mutex mutex_;
    std::condition_variable changed_;
    std::map<Id, Task> tasks_;
    std::uint64_t number_ = 0;
    bool stopping_ = false;
    std::thread thread_;
};

}  // namespace nebis::base
