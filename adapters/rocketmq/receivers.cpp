// SPDX-License-Identifier: Apache-2.0
#include "receivers.hpp"

#include <algorithm>
#include <iterator>

namespace nebis::rocketmq {

void Receivers::add(const std::vector<std::string>& brokers) {
    const std::lock_guard lock(mutex_);
    for (const std::string& broker : brokers)
        threads_.try_emplace(broker, [this, broker](const std::stop_token& stopped) { poll(broker, stopped); });
    share_ = std::clamp<std::size_t>(settings_.prefetch / threads_.size(), 1, Client::max_batch);
}

Receivers::Arrivals Receivers::take(std::size_t room, milliseconds wait) {
    std::unique_lock lock(mutex_);
    if (room > std::exchange(room_, room)) has_room_.notify_all();
    arrived_.wait_for(lock, wait,
                      [this] { return woken_ || !arrivals_.messages.empty() || !arrivals_.errors.empty(); });
    woken_ = false;
    room_ -= std::min(room_, arrivals_.messages.size());
    return std::exchange(arrivals_, {});
}

void Receivers::wake() noexcept {
    const std::lock_guard lock(mutex_);
    woken_ = true;
    arrived_.notify_one();
}

std::vector<wire::Message> Receivers::stop() {
    for (auto& [broker, thread] : threads_) thread.request_stop();
    threads_.clear();
    return std::exchange(arrivals_.messages, {});
}

void Receivers::poll(const std::string& broker, const std::stop_token& stopped) {
    constexpr milliseconds long_poll{500};  // the proxy raises it to its minimum
    const auto free = [this] { return room_ - std::min(room_, asked_ + arrivals_.messages.size()); };
    std::uint32_t failures = 0;
    std::unique_lock lock(mutex_);
    while (has_room_.wait(lock, stopped, [&] { return free() > 0; }) && !stopped.stop_requested()) {
        const std::size_t most = std::min(free(), share_);
        asked_ += most;
        lock.unlock();
        auto received = client_.receive(broker, most, invisibility_, long_poll);
        lock.lock();
        asked_ -= most;
        has_room_.notify_all();
        arrived_.notify_one();
        if (received) {
            failures = 0;
            std::move(received->begin(), received->end(), std::back_inserter(arrivals_.messages));
        } else {
            arrivals_.errors.push_back(std::move(received).error());
            has_room_.wait_for(lock, stopped, settings_.retry.delay(failures++), [] { return false; });
        }
    }
}

}  // namespace nebis::rocketmq
