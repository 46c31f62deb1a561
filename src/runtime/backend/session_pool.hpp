// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/store.hpp"

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace nebis::runtime {

/// The idle sessions of one store or gate. The most recently used is taken first. The queue limits how many are in use.
/// **Threads**: safe.
template <class Driver, class Session>
class SessionPool {
public:
    explicit SessionPool(std::shared_ptr<Driver> driver) : driver_(std::move(driver)) {}
    ~SessionPool() { delete warm_.load(std::memory_order_acquire); }
    SessionPool(const SessionPool&) = delete;
    SessionPool& operator=(const SessionPool&) = delete;

    Result<std::unique_ptr<Session>> take(Deadline deadline) {
        if (Session* const warm = warm_.exchange(nullptr, std::memory_order_acquire))
            return std::unique_ptr<Session>(warm);
        {
            const std::lock_guard lock(mutex_);
            if (!idle_.empty()) {
                std::unique_ptr<Session> session = std::move(idle_.back());
                idle_.pop_back();
                return session;
            }
        }
        return driver_->open(deadline);
    }

    void give_back(std::unique_ptr<Session> session) {
        Session* none = nullptr;
        if (warm_.compare_exchange_strong(none, session.get(), std::memory_order_release, std::memory_order_relaxed)) {
            (void)session.release();
            return;
        }
        const std::lock_guard lock(mutex_);
        idle_.push_back(std::move(session));
    }

    std::size_t idle() const {
        const std::lock_guard lock(mutex_);
        return idle_.size() + (warm_.load(std::memory_order_relaxed) ? 1 : 0);
    }

private:
    const std::shared_ptr<Driver> driver_;
    std::atomic<Session*> warm_{nullptr};  ///< the last one used; taken without the mutex
    mutable std::mutex mutex_;
    std::vector<std::unique_ptr<Session>> idle_;
};

}  // namespace nebis::runtime
