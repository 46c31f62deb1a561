// SPDX-License-Identifier: Apache-2.0
#include "capacity/memory.hpp"

#include <algorithm>

namespace nebis::gateway {

bool Hold::try_grow(std::size_t bytes, std::size_t ceiling) noexcept {
    if (bytes <= bytes_) return true;
    const std::size_t added = bytes - bytes_;
    std::size_t total = total_.load(std::memory_order_relaxed);
    do {
        if (total + added > ceiling) return false;
    } while (!total_.compare_exchange_weak(total, total + added, std::memory_order_relaxed));
    bytes_ = bytes;
    return true;
}

void Memory::set_limit(std::size_t bytes) noexcept { limit_ = std::max(bytes, min_limit); }

/// What waiting requests hold is freed only after they have had their turn, so it must not keep them out.
std::size_t Memory::ceiling(Use use) const noexcept {
    if (use == Use::small) return 7 * eighth() + std::min(reserve_used.load(std::memory_order_relaxed), eighth());
    const std::size_t for_large = 5 * eighth() + waiting(Use::large).held;
    return use == Use::large ? for_large : for_large + waiting(Use::small).held + waiting(Use::result).held;
}

std::size_t Memory::shortage(Use use) const noexcept {
    const std::size_t wanted = waiting(use).wanted;
    if (wanted == 0 && !(use == Use::small && is_full())) return 0;
    const std::size_t total = used + wanted;
    return total - std::min(total, ceiling(use));
}

/// Requests whose bodies have filled their sockets leave half of the queue to those that hold little.
std::size_t Memory::max_held_waiting(Use use, std::size_t bytes) const noexcept {
    if (use == Use::result) return SIZE_MAX;
    return (use == Use::small && bytes <= max_small_bytes ? 2 : 1) * eighth();
}

}  // namespace nebis::gateway
