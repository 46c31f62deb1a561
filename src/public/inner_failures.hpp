// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <exception>
#include <string_view>

/// Distinguishes a handler's own exceptions from those of a protected call that it made. The mark is on the exception
/// object, so it works across threads and engines and does not change the type. A new or copied exception has no mark.
/// **Threads**: safe.
namespace nebis::runtime {

/// Marks an exception that is thrown to the caller of a protected call.
void mark_as_inner(const std::exception_ptr& failure);

/// Marks the exception that ended a handler, and returns whether it came from another protected call. If the handler
/// reuses an exception object that ended an earlier attempt of the same operation, it counts as the handler's own.
bool came_from_inner_call(const std::exception_ptr& failure, std::string_view operation,
                          std::chrono::steady_clock::time_point handler_started) noexcept;

}  // namespace nebis::runtime
