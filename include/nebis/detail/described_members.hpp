// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/describe/class.hpp>
#include <boost/describe/members.hpp>
#include <boost/mp11/algorithm.hpp>

#include <cstddef>
#include <string>
#include <string_view>
#include <type_traits>

namespace nebis {

template <class T>
concept Described = boost::describe::has_describe_members<T>::value && !std::is_union_v<T>;

namespace detail {

/// Every described data member: private ones, inherited ones, and those that a derived class hides.
template <class T>
using AllMembers =
    boost::describe::describe_members<T, boost::describe::mod_any_access | boost::describe::mod_inherited |
                                             boost::describe::mod_hidden>;

template <class Pointer>
struct MemberPointer;
template <class Value, class Class>
struct MemberPointer<Value Class::*const> {
    using Type = Value;
    using Owner = Class;
};

template <class Descriptor>
using MemberType = typename MemberPointer<decltype(Descriptor::pointer)>::Type;

/// The member at position I of `AllMembers<T>`.
template <class T, std::size_t I>
class DescribedMember {
    using Descriptor = boost::mp11::mp_at_c<AllMembers<T>, I>;
    using Owner = typename MemberPointer<decltype(Descriptor::pointer)>::Owner;

    template <class Other>
    using Namesake = std::bool_constant<std::string_view(Other::name) == std::string_view(Descriptor::name) &&
                                        (Other::modifiers & boost::describe::mod_hidden) == 0>;
    /// A member of the same name in another class of the hierarchy takes the plain name.
    static constexpr bool shadowed = boost::mp11::mp_find_if<AllMembers<T>, Namesake>::value != I;

public:
    using Type = MemberType<Descriptor>;

    static auto name() {
        if constexpr (shadowed)
            return std::string(Descriptor::name).append("#").append(std::to_string(I));
        else
            return std::string_view(Descriptor::name);
    }
    // Only a C-style cast reaches a private base.
    static const Type& of(const T& object) { return ((const Owner&)object).*Descriptor::pointer; }
    static Type& of(T& object) { return ((Owner&)object).*Descriptor::pointer; }
};

/// Calls `visit(DescribedMember<T, I>())` for each member, those of base classes first.
template <class T, class Visit>
void for_each_member(const Visit& visit) {
    boost::mp11::mp_for_each<boost::mp11::mp_iota<boost::mp11::mp_size<AllMembers<T>>>>(
        [&](auto index) { visit(DescribedMember<T, decltype(index)::value>()); });
}

}  // namespace detail
}  // namespace nebis
