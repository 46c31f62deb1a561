// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "telemetry/log_limit.hpp"

#include <exception>
#include <string_view>

namespace nebis::http {

/// Writes one kind of failure that only the adapter sees to the engine's log, with a rate limit. **Threads**: safe.
class FailureLog {
public:
    /// `message` must be a constant.
    FailureLog(const Engine& engine, telemetry::Level level, std::string_view message);

    /// `route` and `request_id` may be empty.
    void write(std::string_view route, std::string_view request_id, std::string_view detail) const noexcept;
    /// Logs the exception's type, and its text unless `log.exception-text` is off.
    void write(std::string_view route, std::string_view request_id, const Request& request,
               const std::exception_ptr& failure) const noexcept;

private:
    Engine engine_;
    telemetry::Level level_;
    std::string_view message_;
    mutable telemetry::LogLimit limit_;
};

}  // namespace nebis::http
