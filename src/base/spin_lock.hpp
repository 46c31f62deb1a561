// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <mutex>

namespace nebis::base {

/// Tells the processor that a loop only waits.
inline void cpu_relax() noexcept {
#if defined(__x86_64__) || defined(__i386__)
    __builtin_ia32_pause();
#elif defined(__aarch64__)
    asm volatile("isb");
#endif
}

/// Takes a mutex whose holders need less than a microsecond. Sleeping until such a holder is done costs both threads
/// tens of times what it still has to do; so its end is looked for a moment first. A holder that lost its processor
/// meanwhile is slept for as usual.
inline std::unique_lock<std::mutex> lock_with_spin(std::mutex& mutex) {
    constexpr int looks = 60;
    for (int look = 0; look < looks; ++look) {
        if (std::unique_lock lock(mutex, std::try_to_lock); lock) return lock;
        cpu_relax();
    }
    return std::unique_lock(mutex);
}

}  // namespace nebis::base
