// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <pthread.h>

#include <memory>
#include <new>

namespace nebis {

/// One T for each thread, created on first use and destroyed when the thread ends (the main thread's is never
/// destroyed). Replaces `thread_local`, which aborts the process if there is no memory to register the destructor.
template <class T>
class PerThread {
public:
    /// **Errors**: throws std::bad_alloc.
    static T& get() { return mine ? *mine : make(); }
    /// Null if this thread has not called `get`.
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
    /// A later thread-exit destructor may call `get` again. The C library runs several rounds, so that one is freed
    /// too.
    static void destroy(void* own) noexcept {
        mine = nullptr;
        delete static_cast<T*>(own);
    }

    static inline constinit thread_local T* mine = nullptr;
};

}  // namespace nebis
