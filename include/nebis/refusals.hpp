// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/standard.hpp"

#include <exception>
#include <string>
#include <type_traits>
#include <typeinfo>
#include <utility>

/// Typed refusals. A REJECTED record keeps the type name, text and status of the exception that the handler threw:
/// a subclass of `Rejected`, or a type listed in `final-exceptions`. Its other members are not stored.
namespace nebis {

/// The name of the type that the handler threw, such as "shop::NoFunds". It is "nebis::Rejected" if the record has no
/// type name.
std::string refusal_type(const Rejected& refusal);

namespace detail {
void register_refusal(const std::type_info& type, std::function<std::exception_ptr(const Rejected&)> make);
}

/// Makes duplicates of wrapped functions throw `E` instead of `Rejected` if the first call threw exactly this type.
/// `make(stored)` returns the `E` to throw. The registration holds for every engine in the process and replaces an
/// earlier one. **Threads**: safe.
template <class E, class Make>
void register_refusal(Make make) {
    detail::register_refusal(typeid(E), [make = std::move(make)](const Rejected& stored) {
        return std::make_exception_ptr<E>(make(stored));
    });
}

/// The same with `E(text, status)` for a subclass of `Rejected`, otherwise `E(text)`, otherwise `E()`.
template <class E>
void register_refusal() {
    register_refusal<E>([]([[maybe_unused]] const Rejected& stored) {
        if constexpr (std::is_base_of_v<Rejected, E> && std::is_constructible_v<E, std::string, int>) {
            return E(std::string(stored.what()), stored.status());
        } else if constexpr (std::is_constructible_v<E, std::string>) {
            return E(std::string(stored.what()));
        } else {
            static_assert(std::is_default_constructible_v<E>,
                          "nebis: this type cannot be constructed from a text. Pass a function that makes it: "
                          "register_refusal<E>([](const nebis::Rejected& stored) { return E(...); })");
            return E();
        }
    });
}

}  // namespace nebis
