// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <csignal>
#include <functional>

namespace nebis::gateway {

/// Takes SIGHUP, SIGINT and SIGTERM synchronously. Create it before any thread, so that all threads inherit the mask.
class Signals {
public:
    Signals() {
        std::signal(SIGPIPE, SIG_IGN);
        sigemptyset(&set_);
        for (const int number : {SIGHUP, SIGINT, SIGTERM}) sigaddset(&set_, number);
    }
    void block() const { pthread_sigmask(SIG_BLOCK, &set_, nullptr); }

    /// Returns the signal, or −1 after `time`.
    int wait(std::chrono::milliseconds time) const {
        const timespec limit{time.count() / 1000, time.count() % 1000 * 1'000'000};
        return sigtimedwait(&set_, nullptr, &limit);
    }

    /// Waits up to `time` for `done`. A stop signal ends the wait, and makes it return false.
    bool wait_for(std::chrono::milliseconds time, const std::function<bool()>& done) const {
        const auto deadline = std::chrono::steady_clock::now() + time;
        while (!done() && std::chrono::steady_clock::now() < deadline)
            if (const int number = wait(std::chrono::milliseconds(10)); number == SIGINT || number == SIGTERM)
                return false;
        return true;
    }

private:
    sigset_t set_{};
};

}  // namespace nebis::gateway
