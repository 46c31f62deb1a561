// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

namespace nebis::gateway {

/// Ends the process after this time, whatever its threads are waiting for. It uses SIGALRM, so it needs no thread.
void exit_after(std::chrono::seconds time);
/// Sets the code of that exit, which is 0 at first.
void set_exit_code(int code) noexcept;

}  // namespace nebis::gateway
