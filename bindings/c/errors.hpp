// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/this_thread.hpp"
#include "nebis/error.hpp"
#include "nebis/nebis.h"

#include <chrono>
#include <string>
#include <string_view>

/// Errors, strings and other values at the border of the C API.
namespace nebis::c {

/// Sets this thread's last error and returns `status`.
nebis_status fail(nebis_status status, std::string_view message, std::string_view code = {}) noexcept;
nebis_status fail(const Error& error);
inline nebis_status misuse(std::string_view message) noexcept { return fail(NEBIS_MISUSE, message); }
/// Reports the exception that is being handled.
nebis_status fail_with_exception() noexcept;

/// Runs the body of an exported function.
template <class Body>
nebis_status guarded(const Body& body) {
    try {
        return body();
    } catch (...) {
        if (base::thread_is_ending()) throw;  // the thread was cancelled; stopping this would abort the process
        return fail_with_exception();
    }
}

/// Stores a copy for `nebis_free` in `*out`.
nebis_status give(std::string_view text, char** out) noexcept;

inline std::string_view view(nebis_bytes bytes) noexcept {
    return bytes.data != nullptr ? std::string_view(bytes.data, bytes.size) : std::string_view();
}
inline nebis_bytes bytes_of(const std::string& text) noexcept { return {text.c_str(), text.size()}; }

/// A timeout that can be added to the clock.
std::chrono::milliseconds timeout_of(std::int64_t millis) noexcept;

}  // namespace nebis::c
