// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/per_thread.hpp"
#include "base/platform/sanitizers.hpp"

#include <array>
#include <cstddef>
#include <new>
#include <utility>

namespace nebis::gateway {

/// Keeps a thread's last coroutine frame of each size. A request needs about ten large frames, and the allocator would
/// rotate through blocks that have left the processor's cache.
class FrameCache {
public:
    FrameCache() = default;
    FrameCache(const FrameCache&) = delete;
    FrameCache& operator=(const FrameCache&) = delete;
    ~FrameCache() {
        for (void* const frame : spares_) ::operator delete(frame);
    }

    static void* allocate(std::size_t bytes) {
        const std::size_t steps = size_class(bytes);
        if (steps >= size_classes || !base::reuses_freed_blocks) return ::operator new(bytes);
        void* const spare = std::exchange(PerThread<FrameCache>::get().spares_[steps], nullptr);
        return spare ? spare : ::operator new(steps* step_bytes);
    }

    static void release(void* frame, std::size_t bytes) noexcept {
        const std::size_t steps = size_class(bytes);
        FrameCache* const cache = PerThread<FrameCache>::there();
        if (cache && steps < size_classes) std::swap(frame, cache->spares_[steps]);
        if (frame) ::operator delete(frame);
    }

private:
    static constexpr std::size_t step_bytes = 16, size_classes = 512;
    static std::size_t size_class(std::size_t bytes) noexcept { return (bytes + step_bytes - 1) / step_bytes; }

    std::array<void*, size_classes> spares_{};
};

}  // namespace nebis::gateway
