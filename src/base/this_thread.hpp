// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <exception>
#include <utility>

namespace nebis::base {

/// True on threads that the engine started. They must never wait for the engine to close.
inline thread_local bool is_engine_thread = false;

/// For use inside `catch (...)`. True if the thread is being unwound by `pthread_exit` or a cancellation. That cannot
/// be stopped: clean up, then `throw;`.
inline bool thread_is_ending() noexcept { return !std::current_exception(); }

/// Sets `stopping` under the mutex, wakes `thread` and joins it.
void stop_thread(auto& thread, auto& mutex, auto& changed, bool& stopping) {
    mutex.lock();
    stopping = true;
    auto taken = std::move(thread);
    changed.notify_all();
    mutex.unlock();
    if (taken.joinable()) taken.join();
}

}  // namespace nebis::base
