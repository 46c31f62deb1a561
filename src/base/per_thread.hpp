// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <pthread.h>

#include <memory>
#include <new>

namespace nebis {

/// Each thread's own T, made when it is first asked for, destroyed when the thread ends; the main thread's stays. So
/// does a `thread_local`, but one that needs a destructor ends the process where there is no memory to note it.
template <class T>
class PerThread {
public:
    /// **Errors**: throws std::bad_alloc.
    static T& get() { return mine ? *mine : make(); }
    /// Null where nobody has asked for it yet.
    static T* there() noexcept { return mine; }

private:
    static T& make() {
        static const pthread_key_t at_thread_end = key();
        auto made = std::make_unique<T>();
        if (::pthread_setspecific(at_thread_end, made.get()) != 0) throw std::bad_alloc();
        return *(mine = made.release());
    }
    static pthread_key_t key() {
        pthread_key_t key{};
        if (::pthread_key_create(&key, destroy) != 0) throw std::bad_alloc();
        return key;
    }
    /// Whoever is destroyed later may ask again, and gets a new one: the C library comes by several times.
    static void destroy(void* own) noexcept {
        mine = nullptr;
        delete static_cast<T*>(own);
    }

    static inline constinit thread_local T* mine = nullptr;
};

}  // namespace nebis
