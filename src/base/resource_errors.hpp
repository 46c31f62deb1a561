// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <exception>
#include <new>
#include <system_error>

namespace nebis::base {

/// The error for an exhausted resource. The texts fit the small-string buffer, so this does not allocate.
inline Error resource_error(const std::exception& fault, ErrorKind kind) {
    if (dynamic_cast<const std::bad_alloc*>(&fault)) return {kind, "out of memory"};
    if (dynamic_cast<const std::system_error*>(&fault)) return {kind, "out of threads"};
    return {kind, "internal error"};
}

/// An error with this message, or "out of memory" if the message cannot be allocated.
inline Error error_of(ErrorKind kind, const char* message) noexcept {
    try {
        return {kind, message};
    } catch (const std::exception& fault) {
        return resource_error(fault, kind);
    }
}

}  // namespace nebis::base
