// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/drogon_loop.hpp"
#include "nebis/engine.hpp"

#include <array>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <thread>

namespace nebis::drogon {
namespace detail {

/// The protected requests of this process that have no response yet, for `drain`.
inline std::atomic<std::size_t> running = 0;
inline std::atomic<bool> stopping = false;
/// Drogon has destroyed its routers, to which the callbacks of requests refer.
inline std::atomic<bool> closed = false;

inline std::shared_ptr<void> count_as_running() {
    ++running;
    return {nullptr, [](void*) { --running; }};
}

inline std::chrono::milliseconds drain_timeout(const Engine& engine) {
    return std::chrono::milliseconds(std::stoll(engine.setting("limits.drain-timeout-millis")));
}

}  // namespace detail

/// Answers new protected requests with 503, and waits up to `limits.drain-timeout-millis` for the running ones. Call it
/// before `app().quit()`, and not on an event loop. Returns true if all have ended.
inline bool drain(const Engine& engine) {
    using namespace std::chrono;
    const auto deadline = steady_clock::now() + detail::drain_timeout(engine);
    detail::stopping = true;
    // The engine comes last, because a running handler may still call a wrapped function.
    while (detail::running > 0 && steady_clock::now() < deadline) std::this_thread::sleep_for(milliseconds(10));
    // Only a drain that waits logs what is left.
    return engine.drain(std::max(ceil<milliseconds>(deadline - steady_clock::now()), milliseconds(1)));
}

namespace detail {

/// Delays SIGTERM and SIGINT until the engine is drained, and then passes them to their earlier handlers. It needs no
/// event loop. Create it after Drogon has installed its handlers, and keep it until the main loop has quit.
class SignalWatch {
public:
    explicit SignalWatch(const Engine& engine) {
        struct sigaction noting {};
        noting.sa_handler = [](int signal) { received = signal; };
        noting.sa_flags = SA_RESTART;
        for (auto& [signal, earlier] : earlier_) {
            sigaction(signal, nullptr, &earlier);
            if (earlier.sa_handler != SIG_IGN) sigaction(signal, &noting, nullptr);
        }
        thread_ = std::jthread([this, engine](const std::stop_token& stop) { watch(engine, stop); });
    }

private:
    static constexpr std::chrono::milliseconds pause{50}, min_patience{10'000};

    void watch(const Engine& engine, const std::stop_token& stop) {
        while (received == 0 && !stop.stop_requested()) std::this_thread::sleep_for(pause);
        if (!stop.stop_requested()) drain(engine);
        for (const auto& [signal, earlier] : earlier_) sigaction(signal, &earlier, nullptr);
        if (stop.stop_requested()) return;
        (void)std::raise(received);
        exit_if_frozen(std::max(drain_timeout(engine), min_patience), stop);
    }

    /// When Drogon quits, its main loop waits for all the others.
    static void exit_if_frozen(std::chrono::milliseconds patience, const std::stop_token& stop) {
        static std::atomic<int> unanswered = 0;
        for (; !stop.stop_requested(); std::this_thread::sleep_for(pause)) {
            if (++unanswered * pause > patience) {
                (void)std::fputs(
                    "nebis: ending the process, because Drogon's event loop is still blocked after the signal; "
                    "if the shutdown needs more time, raise `limits.drain-timeout-millis`\n",
                    stderr);
                std::_Exit(EXIT_FAILURE);
            }
            Loop::current().post([] { unanswered = 0; });
        }
    }

    static inline std::atomic<int> received = 0;
    std::array<std::pair<int, struct sigaction>, 2> earlier_{{{SIGTERM, {}}, {SIGINT, {}}}};
    std::jthread thread_;
};

inline void drain_on_signals(const Engine& engine) {
    ::drogon::app().getLoop()->runOnQuit([watch = std::make_shared<SignalWatch>(engine)]() mutable { watch.reset(); });
}

}  // namespace detail
}  // namespace nebis::drogon
