// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/platform/ready_signal.hpp"

#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>

namespace nebis::c {

class QueuedCall;

/// The non-blocking calls of one event loop, and a descriptor that is readable exactly while one of them is ready.
/// Each call has one entry for its whole life, so the engine's threads allocate nothing here. **Threads**: safe.
class ReadyQueue {
public:
    struct Entry {
        std::weak_ptr<QueuedCall> queued;
        bool ready = false;
    };
    using Place = std::list<Entry>::iterator;

    /// Throws `unavailable` if the process cannot open another descriptor.
    ReadyQueue();
    ReadyQueue(const ReadyQueue&) = delete;
    ReadyQueue& operator=(const ReadyQueue&) = delete;

    int descriptor() const noexcept;
    /// True in the child of a fork(), which shares the descriptor with its parent and must not use the queue.
    bool inherited() const noexcept;
    /// Requests a stop when the queue is closed.
    std::stop_token closed() const noexcept { return closed_.get_token(); }

    Place add(std::weak_ptr<QueuedCall> queued);
    void remove(Place place) noexcept;
    void set_ready(Place place) noexcept;
    /// The call that has been ready for the longest time, or null.
    std::shared_ptr<QueuedCall> take() noexcept;
    void close() noexcept;

private:
    void set_idle(Place place) noexcept;

    const unsigned generation_;
    std::stop_source closed_;
    mutable std::mutex mutex_;  ///< guards the members below
    std::list<Entry> idle_;
    std::list<Entry> ready_;
    std::optional<platform::ReadySignal> signal_;  ///< empty after `close`
};

}  // namespace nebis::c
