// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/fork.hpp"
#include "base/handler_pool.hpp"
#include "nebis/store.hpp"

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>

namespace nebis::runtime {

/// Runs the abandoned requests of one operation on threads of its own, because the application may take long.
/// **Threads**: safe.
class AbandonedRunner {
public:
    static constexpr std::size_t max_threads = 4;

    /// Makes a blocking call with the request.
    using Run = std::function<void(const Request&)>;

    /// Returns false if it is open already.
    bool open(Run run);
    /// Waits for the running requests, and lets go of the function.
    void close();
    bool is_open() const noexcept { return open_.load(std::memory_order_acquire); }
    /// While it is paused, `run` starts nothing, so the requests stay due.
    void set_paused(bool paused) noexcept { paused_ = paused; }

    /// Waits for the request until `deadline`; it may go on after that. It does not start if all threads stay busy.
    void run(Request request, Deadline deadline);

private:
    const unsigned generation_ = base::process_generation();
    std::atomic<bool> open_{false}, paused_{false};
    std::mutex mutex_;  ///< guards the members below
    std::condition_variable ended_;
    Run run_;
    std::size_t running_ = 0;
    std::unique_ptr<base::HandlerPool> threads_;
};

}  // namespace nebis::runtime
