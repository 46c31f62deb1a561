// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/type_name.hpp"
#include "nebis/error.hpp"

#include <cxxabi.h>

#include <exception>
#include <string>
#include <typeinfo>

namespace nebis::base {

struct Thrown {
    std::string type;
    std::string text;     ///< empty unless it is a std::exception
    bool is_own = false;  ///< Nebis has written the text, so it has none of the application's data
};

struct OwnText {
    const std::type_info* shown_type;
};

/// An `E` whose text Nebis has written. A log shows that text even without `log.exception-text`.
template <class E>
struct Own final : E, OwnText {
    template <class... Arguments>
    explicit Own(const std::string& text, Arguments... arguments) : E(text, arguments...), OwnText{&typeid(E)} {}
};

/// The type name and the message of an exception.
inline Thrown describe(const std::exception_ptr& failure) {
    try {
        std::rethrow_exception(failure);
    } catch (const std::exception& thrown) {
        if (const auto* own = dynamic_cast<const OwnText*>(&thrown))
            return {type_name(*own->shown_type), thrown.what(), true};
        const bool is_own =
            typeid(thrown) == typeid(IdempotentException) || typeid(thrown) == typeid(RepeatSubmitException);
        return {type_name(typeid(thrown)), thrown.what(), is_own};
    } catch (...) {
        const std::type_info* const type = abi::__cxa_current_exception_type();
        return {type ? type_name(*type) : std::string(), {}};
    }
}

}  // namespace nebis::base
