// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "telemetry/log.hpp"

#include <atomic>
#include <chrono>
#include <mutex>
#include <set>
#include <string>

namespace nebis::runtime {

/// The one warning that says that `defaults` is not set, and which operations that affects.
///
/// A program registers its operations one by one and does not say when it has finished. The notice therefore waits for
/// the first request or for a pause in the registrations. An engine without operations, such as that of
/// `nebis records`, never logs it. **Threads**: safe.
class DefaultsNotice {
public:
    using Clock = std::chrono::steady_clock;
    static constexpr std::chrono::seconds quiet_period{3};

    explicit DefaultsNotice(const config::Settings& settings) : needed_(!settings.where.contains("defaults")) {}

    /// The risk and the remedy, for places other than the log. Empty if `defaults` is set.
    static std::string text(const config::Settings& settings);

    void registered(const config::OperationSettings& operation, Clock::time_point now);
    /// Logs the notice if it is waiting. Otherwise it costs one atomic read.
    void flush(telemetry::Log& log) noexcept {
        if (waiting_.load(std::memory_order_relaxed)) write(log);
    }
    /// Logs the notice if the last registration was `quiet_period` ago. Returns when to call it again.
    Clock::time_point tick(telemetry::Log& log, Clock::time_point now);

private:
    void write(telemetry::Log& log) noexcept;

    std::atomic<bool> waiting_{false};  ///< an operation is registered, and the notice has not been logged
    std::mutex mutex_;                  ///< guards the members below
    bool needed_;
    Clock::time_point due_;
    std::set<std::string> affected_;
};

}  // namespace nebis::runtime
