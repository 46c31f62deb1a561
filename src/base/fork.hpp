// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <pthread.h>

#include <memory>
#include <mutex>

/// An engine belongs to the process that opened it. A child of fork() has none of its threads, may find its mutexes
/// locked, and shares its sockets and files with the parent, so it must neither use nor destroy it.
namespace nebis::base {

/// Changes in the child of every fork().
unsigned process_generation() noexcept;

/// The error that an inherited engine returns.
Error forked_error();

/// Keeps an inherited object alive until the process ends.
void never_destroy(std::shared_ptr<const void> object) noexcept;

/// A process-wide `T` with a member `mutex`, which is never destroyed and stays usable in the child of a fork().
template <class T>
T& process_wide() {
    static T* instance = nullptr;
    static pthread_once_t once = PTHREAD_ONCE_INIT;  // unlike a static initializer, it restarts in a child
    pthread_once(&once, [] {
        alignas(T) static unsigned char storage[sizeof(T)];
        instance = std::construct_at(static_cast<T*>(static_cast<void*>(storage)));
        const auto unlock = [] { instance->mutex.unlock(); };
        pthread_atfork([] { instance->mutex.lock(); }, unlock, unlock);
    });
    return *instance;
}

}  // namespace nebis::base
