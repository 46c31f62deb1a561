// SPDX-License-Identifier: Apache-2.0
#include "ready_queue.hpp"

#include "base/fork.hpp"
#include "nebis/error.hpp"

#include <system_error>
#include <utility>

namespace nebis::c {

ReadyQueue::ReadyQueue() : generation_(base::process_generation()) {
    try {
        signal_.emplace();
    } catch (const std::system_error& cause) {
        throw IdempotentException(Error(ErrorKind::unavailable, "the descriptor of a queue cannot be opened",
                                        cause.code().message(), "raise the limit of open files (ulimit -n)"));
    }
}

int ReadyQueue::descriptor() const noexcept {
    const std::lock_guard lock(mutex_);
    return signal_ ? signal_->descriptor() : -1;
}

bool ReadyQueue::inherited() const noexcept { return generation_ != base::process_generation(); }

ReadyQueue::Place ReadyQueue::add(std::weak_ptr<QueuedCall> queued) {
    const std::lock_guard lock(mutex_);
    return idle_.insert(idle_.end(), {std::move(queued)});
}

void ReadyQueue::remove(Place place) noexcept {
    const std::lock_guard lock(mutex_);
    set_idle(place);
    idle_.erase(place);
}

void ReadyQueue::set_ready(Place place) noexcept {
    const std::lock_guard lock(mutex_);
    if (std::exchange(place->ready, true)) return;
    if (ready_.empty() && signal_) signal_->set();
    ready_.splice(ready_.end(), idle_, place);
}

void ReadyQueue::set_idle(Place place) noexcept {
    if (!std::exchange(place->ready, false)) return;
    idle_.splice(idle_.end(), ready_, place);
    if (ready_.empty() && signal_) signal_->clear();
}

std::shared_ptr<QueuedCall> ReadyQueue::take() noexcept {
    const std::lock_guard lock(mutex_);
    if (ready_.empty()) return nullptr;
    const auto first = ready_.begin();
    set_idle(first);
    return first->queued.lock();
}

void ReadyQueue::close() noexcept {
    closed_.request_stop();
    const std::lock_guard lock(mutex_);
    signal_.reset();
}

}  // namespace nebis::c
