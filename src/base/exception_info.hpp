// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/type_name.hpp"

#include <cxxabi.h>

#include <exception>
#include <string>
#include <typeinfo>

namespace nebis::base {

struct Thrown {
    std::string type;
    std::string text;  ///< empty unless it is a std::exception
};

/// The type name and the message of an exception.
inline Thrown describe(const std::exception_ptr& failure) {
    try {
        std::rethrow_exception(failure);
    } catch (const std::exception& thrown) {
        return {type_name(typeid(thrown)), thrown.what()};
    } catch (...) {
        const std::type_info* const type = abi::__cxa_current_exception_type();
        return {type ? type_name(*type) : std::string(), {}};
    }
}

}  // namespace nebis::base
