// SPDX-License-Identifier: Apache-2.0
#include "process/exit_timer.hpp"

#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdlib>

namespace nebis::gateway {
namespace {

std::atomic<int> timed_exit_code{0};

}  // namespace

void exit_after(std::chrono::seconds time) {
    (void)std::signal(SIGALRM, [](int) { std::_Exit(timed_exit_code); });
    ::alarm(static_cast<unsigned>(time.count()));
}

void set_exit_code(int code) noexcept { timed_exit_code = code; }

}  // namespace nebis::gateway
