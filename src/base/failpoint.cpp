// SPDX-License-Identifier: Apache-2.0
#include "base/failpoint.hpp"

#include <memory>
#include <mutex>
#include <utility>

namespace nebis::base {
namespace {
std::mutex mutex;
std::shared_ptr<const std::function<void(std::string_view)>> listener;
}  // namespace

namespace detail {
std::atomic<bool> failpoints_enabled{false};

void failpoint(std::string_view point) {
    std::shared_ptr<const std::function<void(std::string_view)>> current;
    {
        const std::lock_guard lock(mutex);
        current = listener;
    }
    if (current) (*current)(point);
}
}  // namespace detail

void set_failpoint_handler(std::function<void(std::string_view point)> handler) {
    const std::lock_guard lock(mutex);
    const bool on = static_cast<bool>(handler);
    listener = on ? std::make_shared<const std::function<void(std::string_view)>>(std::move(handler)) : nullptr;
    detail::failpoints_enabled.store(on, std::memory_order_relaxed);
}

}  // namespace nebis::base
