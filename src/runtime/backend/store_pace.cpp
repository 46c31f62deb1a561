// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/store_pace.hpp"

#include <utility>

namespace nebis::runtime {

void StorePace::busy(Deadline sent, Deadline seen, const base::SlowCause& cause, const ClientMetrics& reporter) {
    constexpr std::chrono::milliseconds shortest_logged_wait{750};
    constexpr std::chrono::seconds log_interval{30};
    {
        const std::lock_guard lock(mutex_);
        cause_ = cause;
        signs_.busy = std::max(signs_.busy.load(), seen);
        signs_.answered = std::max(signs_.answered.load(), seen);
        if (seen - sent < shortest_logged_wait || seen < next_log_line_) return;
        next_log_line_ = seen + log_interval;
    }
    reporter.log().write({.level = telemetry::Level::warn,
                          .message = "the store is slow, and requests wait for it",
                          .store_time = seen - sent,
                          .store = reporter.name(),
                          .detail = cause.detail,
                          .hint = cause.hint});
}

Error StorePace::explain(Error error) const {
    if (!is_outage(error) || !is_slow()) return error;
    const std::lock_guard lock(mutex_);
    return Error(error.kind(), error.message(), cause_.detail, cause_.hint).with_code(error.code());
}

}  // namespace nebis::runtime
