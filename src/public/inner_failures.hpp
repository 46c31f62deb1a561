// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <exception>
#include <string_view>

/// Tells a handler's own exceptions from those that came out of a protected call it made. The mark is on the exception
/// object, so it crosses threads and engines and leaves the type alone; a new or copied exception has none.
/// **Threads**: safe.
namespace nebis::runtime {

/// Marks an exception that is thrown to the caller of a protected call.
void mark_as_inner(const std::exception_ptr& failure);

/// Marks the exception that ended a handler, and returns whether it came from another protected call. An exception
/// object that earlier attempts of the same operation ended with, and that the handler reuses, is the handler's own.
bool came_from_inner_call(const std::exception_ptr& failure, std::string_view operation,
                          std::chrono::steady_clock::time_point handler_started) noexcept;

}  // namespace nebis::runtime
