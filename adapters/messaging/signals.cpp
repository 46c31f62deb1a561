// SPDX-License-Identifier: Apache-2.0
#include "signals.hpp"

#include <atomic>
#include <csignal>
#include <mutex>

namespace nebis::messaging {
namespace {

// Signal handlers are process-wide, so this state is too.
std::atomic<bool> signal_seen{false};
std::mutex watch_mutex;
int watches = 0;
struct sigaction earlier_term {};
struct sigaction earlier_interrupt {};

void on_stop_signal(int number, siginfo_t* info, void* context) {
    const bool repeated = signal_seen.exchange(true);
    // Another part of the program, such as an HTTP server, may wait for the same signal.
    const struct sigaction& earlier = number == SIGTERM ? earlier_term : earlier_interrupt;
    if ((earlier.sa_flags & SA_SIGINFO) != 0) return earlier.sa_sigaction(number, info, context);
    if (earlier.sa_handler != SIG_DFL && earlier.sa_handler != SIG_IGN) return earlier.sa_handler(number);
    if (!repeated) return;
    (void)std::signal(number, SIG_DFL);
    (void)std::raise(number);
}

}  // namespace

SignalWatch::SignalWatch() {
    const std::lock_guard lock(watch_mutex);
    if (watches++ > 0) return;
    signal_seen = false;
    struct sigaction action {};
    action.sa_sigaction = on_stop_signal;
    action.sa_flags = SA_SIGINFO | SA_RESTART;
    ::sigaction(SIGTERM, &action, &earlier_term);
    ::sigaction(SIGINT, &action, &earlier_interrupt);
}

SignalWatch::~SignalWatch() {
    const std::lock_guard lock(watch_mutex);
    if (--watches > 0) return;
    ::sigaction(SIGTERM, &earlier_term, nullptr);
    ::sigaction(SIGINT, &earlier_interrupt, nullptr);
}

bool SignalWatch::signalled() noexcept { return signal_seen; }

}  // namespace nebis::messaging
