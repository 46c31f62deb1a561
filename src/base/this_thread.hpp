// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <exception>

namespace nebis::base {

/// True on threads that the engine started. They must never wait for the engine to close.
inline thread_local bool is_engine_thread = false;

/// For use inside `catch (...)`. True if the thread is being unwound by `pthread_exit` or a cancellation. That cannot
/// be stopped: clean up, then `throw;`.
inline bool thread_is_ending() noexcept { return !std::current_exception(); }

}  // namespace nebis::base
