// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <string_view>

namespace nebis::base {

/// Named points of a request's life, for the torture loop and for tests that must stop a process exactly there:
/// `before-begin`, `after-begin`, `before-finish`, `finish-sent`, `after-finish`; `transaction-over` once that of an
/// `atomic` attempt is known to have ended, however it did; `in-recovery` and `in-cleanup` once a batch has moved or
/// deleted rows. One relaxed load while nobody listens. Set before the first engine is opened; an
/// empty function ends it.
void set_failpoint_handler(std::function<void(std::string_view point)> probe);

namespace detail {
extern std::atomic<bool> probing;
void failpoint(std::string_view point);
}  // namespace detail

inline void failpoint(std::string_view point) {
    if (detail::probing.load(std::memory_order_relaxed)) [[unlikely]]
        detail::failpoint(point);
}

}  // namespace nebis::base
