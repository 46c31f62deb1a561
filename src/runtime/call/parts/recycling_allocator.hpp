// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/per_thread.hpp"

#include <cstddef>
#include <memory>
#include <utility>

namespace nebis::runtime {

/// An allocator for `std::allocate_shared` of one large object per request. Each thread reuses the block that it freed
/// last. Blocks above a kilobyte bypass malloc's per-thread cache, and its slow path costs more than constructing the
/// object.
template <class T>
struct RecyclingAllocator {
    using value_type = T;

    RecyclingAllocator() = default;
    template <class Other>
    RecyclingAllocator(const RecyclingAllocator<Other>&) noexcept {}  // NOLINT: implicit, as allocators are

    T* allocate(std::size_t count) {
        T*& spare = PerThread<Spare>::get().block;
        if (count == 1 && spare) return std::exchange(spare, nullptr);
        return std::allocator<T>().allocate(count);
    }

    void deallocate(T* block, std::size_t count) noexcept {
        Spare* const kept = keeps ? PerThread<Spare>::there() : nullptr;
        if (kept && count == 1 && !kept->block)
            kept->block = block;
        else
            std::allocator<T>().deallocate(block, count);
    }

    friend bool operator==(const RecyclingAllocator&, const RecyclingAllocator&) noexcept { return true; }

private:
    // Off under AddressSanitizer, which must see every use after free. GCC and Clang announce it differently.
#if defined(__SANITIZE_ADDRESS__)
    static constexpr bool keeps = false;
#elif defined(__has_feature)
    static constexpr bool keeps = !__has_feature(address_sanitizer);
#else
    static constexpr bool keeps = true;
#endif
    struct Spare {
        T* block = nullptr;
        Spare() = default;
        Spare(const Spare&) = delete;
        Spare& operator=(const Spare&) = delete;
        ~Spare() {
            if (block) std::allocator<T>().deallocate(block, 1);
        }
    };
};

}  // namespace nebis::runtime
