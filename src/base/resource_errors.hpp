// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <exception>
#include <new>
#include <system_error>

namespace nebis::base {

/// What is said when the process has run out of something. Texts this short need no memory of their own.
inline Error resource_error(const std::exception& fault, ErrorKind kind) {
    if (dynamic_cast<const std::bad_alloc*>(&fault)) return {kind, "out of memory"};
    if (dynamic_cast<const std::system_error*>(&fault)) return {kind, "out of threads"};
    return {kind, "it broke off"};
}

/// An error that must be told, with its sentence if there is memory for it.
inline Error error_of(ErrorKind kind, const char* message) noexcept {
    try {
        return {kind, message};
    } catch (const std::exception& fault) {
        return resource_error(fault, kind);
    }
}

}  // namespace nebis::base
