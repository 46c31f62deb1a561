// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <string_view>

namespace nebis::base {

/// Sets a handler that is called at named points, for tests that must stop a process exactly there: `before-begin`,
/// `after-begin`, `before-finish`, `finish-sent`, `after-finish`; `transaction-over` once the transaction of an
/// `atomic` attempt is known to have ended; `in-recovery` and `in-cleanup` once a batch has changed rows. Without a
/// handler a point costs one relaxed load. Set it before the first engine is opened; an empty function removes it.
void set_failpoint_handler(std::function<void(std::string_view point)> handler);

namespace detail {
extern std::atomic<bool> failpoints_enabled;
void failpoint(std::string_view point);
}  // namespace detail

inline void failpoint(std::string_view point) {
    if (detail::failpoints_enabled.load(std::memory_order_relaxed)) [[unlikely]]
        detail::failpoint(point);
}

}  // namespace nebis::base
