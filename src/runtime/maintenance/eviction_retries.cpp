// SPDX-License-Identifier: Apache-2.0
#include "runtime/maintenance/eviction_retries.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

constexpr auto pause = std::chrono::seconds(1);
constexpr auto eviction_timeout = std::chrono::seconds(2);

}  // namespace

bool EvictionRetries::add(std::shared_ptr<GateClient> gate, std::string trace_id, std::string lock_name) {
    const std::lock_guard lock(mutex_);
    if (keys_.size() >= most) return false;
    if (keys_.empty()) next_ = Clock::now() + pause;
    keys_.push_back({std::move(gate), std::move(trace_id), std::move(lock_name)});
    return true;
}

void EvictionRetries::repeat(EngineContext& context) {
    std::unique_lock lock(mutex_);
    while (!keys_.empty() && Clock::now() >= next_) {
        Key key = std::move(keys_.front());
        keys_.pop_front();
        lock.unlock();
        context.cache.drop(std::string_view(key.trace_id));
        const bool dropped = key.gate->evict(key.lock_name, nullptr, 0, Clock::now() + eviction_timeout).has_value();
        if (dropped)
            context.telemetry->log->write({.message = "the lock service has let go of a purged record",
                                           .key_hash = telemetry::key_hash(key.trace_id)});
        lock.lock();
        if (dropped) continue;
        keys_.push_back(std::move(key));  // at the back, so that a key that always fails does not block the others
        next_ = Clock::now() + pause;
    }
}

EvictionRetries::Clock::time_point EvictionRetries::next() const {
    const std::lock_guard lock(mutex_);
    return keys_.empty() ? Clock::time_point::max() : next_;
}

}  // namespace nebis::runtime
