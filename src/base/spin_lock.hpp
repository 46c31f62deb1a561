// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <mutex>

namespace nebis::base {

/// The processor's spin-wait hint.
inline void cpu_relax() noexcept {
#if defined(__x86_64__) || defined(__i386__)
    __builtin_ia32_pause();
#elif defined(__aarch64__)
    asm volatile("isb");
#endif
}

/// Locks a mutex that is held for less than a microsecond. Sleeping would cost both threads far more than that, so it
/// spins briefly before it blocks.
inline std::unique_lock<std::mutex> lock_with_spin(std::mutex& mutex) {
    constexpr int spins = 60;
    for (int spin = 0; spin < spins; ++spin) {
        if (std::unique_lock lock(mutex, std::try_to_lock); lock) return lock;
        cpu_relax();
    }
    return std::unique_lock(mutex);
}

}  // namespace nebis::base
