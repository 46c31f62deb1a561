// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/store.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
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

    /// Opens none, but waits for one that is given back. Those who wait are served in order. Returns null once
    /// `keeps_waiting` returns false.
    std::unique_ptr<Session> await(const auto& keeps_waiting) {
        std::unique_ptr<Session> session;
        std::unique_lock lock(mutex_);
        waiters_.push_back(&session);
        has_waiters_ = true;
        for (;;) {
            if (!session) session.reset(warm_.exchange(nullptr, std::memory_order_acquire));
            if (!session && !idle_.empty()) {
                session = std::move(idle_.back());
                idle_.pop_back();
            }
            if (session || !keeps_waiting()) break;
            handed_over_.wait_for(lock, std::chrono::milliseconds(20));
        }
        std::erase(waiters_, &session);
        has_waiters_ = !waiters_.empty();
        return session;
    }

    void give_back(std::unique_ptr<Session> session) {
        Session* none = nullptr;
        if (!has_waiters_.load(std::memory_order_relaxed) &&
            warm_.compare_exchange_strong(none, session.get(), std::memory_order_release, std::memory_order_relaxed)) {
            (void)session.release();
            return;
        }
        const std::lock_guard lock(mutex_);
        if (waiters_.empty()) return idle_.push_back(std::move(session));
        *waiters_.front() = std::move(session);
        waiters_.erase(waiters_.begin());
        handed_over_.notify_all();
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
    std::vector<std::unique_ptr<Session>*> waiters_;
    std::atomic<bool> has_waiters_{false};
    std::condition_variable handed_over_;
};

}  // namespace nebis::runtime
