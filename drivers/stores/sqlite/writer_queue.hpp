// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"
#include "stall_history.hpp"

#include <chrono>
#include <condition_variable>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

namespace nebis::sqlite {

/// Decides which thread of this process may request the file's write lock; that right is called the turn. SQLite makes
/// waiters poll for the lock, but within one process they can queue. Like the lock, there is one queue for each file,
/// however many `Database` objects the process has.
///
/// A thread that arrives while the turn is free takes it, which saves a context switch. A thread that has waited for
/// `patience` gets the turn next, so busy threads cannot starve others, such as lease renewals.
class WriterQueue {
public:
    explicit WriterQueue(std::string path) : stalls_(std::move(path)) {}
    static std::shared_ptr<WriterQueue> of(const std::string& path);

    enum class Taken : std::uint8_t { yes, too_late, by_this_thread };
    Taken take(Deadline deadline);
    void give_back() noexcept;

    /// True if the calling thread has the turn, as it does inside an `atomic` transaction on this file. Waiting for the
    /// turn would then deadlock.
    bool is_with_this_thread() const noexcept;

    StallHistory& stalls() noexcept { return stalls_; }

private:
    static constexpr std::chrono::milliseconds patience{10};
    struct Waiter {
        std::thread::id thread;
        Deadline since;
        bool granted = false;
        std::condition_variable wake;
    };

    mutable std::mutex mutex_;
    std::list<Waiter*> waiting_;  // oldest first
    bool taken_ = false;
    std::thread::id holder_;
    StallHistory stalls_;
};

/// Takes the turn and holds it until the end of the scope. `check` reports whether it was obtained.
class Turn {
public:
    Turn(std::shared_ptr<WriterQueue> turn, Deadline deadline)
        : turn_(std::move(turn)), taken_(turn_->take(deadline)) {}
    ~Turn() {
        if (taken_ == WriterQueue::Taken::yes) turn_->give_back();
    }
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;

    Result<void> check() const;

private:
    std::shared_ptr<WriterQueue> turn_;
    WriterQueue::Taken taken_;
};

}  // namespace nebis::sqlite
