// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/codec.hpp"
#include "nebis/detail/described_members.hpp"
#include "nebis/detail/stored_json.hpp"

#include <boost/describe/bases.hpp>
#include <boost/describe/class.hpp>
#include <boost/describe/members.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <cstddef>
#include <cstdlib>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <utility>

/// Names the members of an aggregate that its description leaves out on purpose: `NEBIS_OMIT(Pay, cache, received_at)`.
/// They are neither compared nor stored. Write it beside `BOOST_DESCRIBE_STRUCT`.
/// Two calls that differ only in such a member count as one. It may also name inherited members.
#define NEBIS_OMIT(Type, ...)                                                                                 \
    [[maybe_unused]] inline auto nebis_omitted(::std::type_identity<Type>) {                                  \
        return ::boost::mp11::mp_rest<                                                                        \
            ::boost::mp11::mp_list<void BOOST_DESCRIBE_PP_FOR_EACH(NEBIS_MEMBER_TYPE, Type, __VA_ARGS__)>>(); \
    }
#define NEBIS_MEMBER_TYPE(Type, member) , decltype(Type::member)

/// Structs and classes described by Boost.Describe (`BOOST_DESCRIBE_STRUCT(Pay, (), (orderId, userId, amount))`) as
/// arguments and results. All described members count, private and inherited ones too. An aggregate whose description
/// leaves out a member or base class does not compile without `NEBIS_OMIT`. In any other class, Nebis cannot see one.
/// So check the description yourself if the class has a constructor, private members or virtual functions, or more than
/// 200 members and array elements. A base class counts only if the description lists it. A type with Boost.JSON
/// `tag_invoke` overloads is stored through them.
///
/// Nebis cannot see the members of a derived object that is passed as a reference to its polymorphic base. Such a call
/// needs a key that names fields, and is refused if the key is made of the whole argument.
///
/// If a deployment changes a type, a retry across it:
/// - is replayed if an argument has a new `optional` member, or the function a new optional parameter, that is empty;
/// - counts as another request after any other change of an argument's members or names;
/// - is replayed if the result has lost a member or gained an `optional` one;
/// - fails as `corrupt`, and does not run, if the result has any other new member, a member of another type, or a time
///   in another unit.
namespace nebis {
namespace detail {

// An aggregate has as many parts as its braces take values: one for each base, member and element of a built-in array.

/// Never converted. The operators have bodies because clang instantiates the `constexpr` constructors that use them.
struct AnyValue {
    template <class U>
    operator U() const&& {  // NOLINT: implicit on purpose
        std::abort();
    }
    template <class U>
    operator U&() const& {  // NOLINT: implicit on purpose
        std::abort();
    }
};
/// The deleted conversion keeps the compiler from passing it on to a nested aggregate's first member.
struct EmptyValue {
    template <class U, std::enable_if_t<std::is_empty_v<U>, int> = 0>
    operator U() const&& {  // NOLINT: implicit on purpose
        std::abort();
    }
    template <class U, std::enable_if_t<!std::is_empty_v<U>, int> = 0>
    operator U() const&& = delete;
};

template <class T, class... Value>
constexpr bool takes_values(boost::mp11::mp_list<Value...>) {
    return requires { T{Value()...}; };
}
template <std::size_t Count>
using AnyValues = boost::mp11::mp_repeat_c<boost::mp11::mp_list<AnyValue>, Count>;

/// The number of parts that hold data, if T has `Parts` of them.
template <class T, std::size_t Parts, std::size_t... I>
constexpr std::size_t parts_with_data(std::index_sequence<I...>) {
    return (0U + ... + (takes_values<T>(boost::mp11::mp_replace_at_c<AnyValues<Parts>, I, EmptyValue>()) ? 0U : 1U));
}

template <class Part>
constexpr std::size_t values_for() {
    if constexpr (std::is_array_v<Part>)
        return std::extent_v<Part> * values_for<std::remove_extent_t<Part>>();
    else
        return 1;
}

template <class Descriptor>
using BaseType = typename Descriptor::type;
template <class T>
using DescribedBases =
    boost::mp11::mp_transform<BaseType, boost::describe::describe_bases<T, boost::describe::mod_any_access>>;

template <class T>
constexpr auto omitted_types() {
    if constexpr (requires { nebis_omitted(std::type_identity<T>()); })
        return decltype(nebis_omitted(std::type_identity<T>()))();
    else
        return boost::mp11::mp_list<>();
}

/// True if T takes between `Known` + 1 and `Parts` values, of which more than `WithData` hold data.
template <class T, std::size_t Known, std::size_t WithData, std::size_t Parts>
constexpr bool has_further_data() {
    if constexpr (Parts <= Known)
        return false;
    else if constexpr (takes_values<T>(AnyValues<Parts>()))
        return parts_with_data<T, Parts>(std::make_index_sequence<Parts>()) > WithData;
    else
        return has_further_data<T, Known, WithData, Parts - 1>();
}

template <class T, class... Known>
constexpr bool has_parts_besides(boost::mp11::mp_list<Known...>) {
    constexpr std::size_t most_parts = 200, most_missing = 16;
    constexpr std::size_t known = (0U + ... + values_for<Known>());
    constexpr std::size_t with_data = (0U + ... + (std::is_empty_v<Known> ? 0U : values_for<Known>()));
    // A part without a default value makes every shorter list fail, so one value more is not always enough.
    if constexpr (known > most_parts)
        return false;
    else if constexpr (takes_values<T>(AnyValues<known>()) && !takes_values<T>(AnyValues<known + 1>()))
        return false;
    else
        return has_further_data<T, known, with_data, known + most_missing>();
}

template <class T>
constexpr bool omits_member() {
    using namespace boost::mp11;
    if constexpr (std::is_aggregate_v<T>) {
        using Own = mp_transform<MemberType, boost::describe::describe_members<T, boost::describe::mod_any_access>>;
        using Bases = mp_filter<boost::describe::has_describe_members, DescribedBases<T>>;
        return has_parts_besides<T>(mp_append<mp_list<>, Bases, Own, decltype(omitted_types<T>())>());
    } else {
        return false;
    }
}

template <class T>
void require_full_description();

/// It only instantiates the checks, so a type may contain itself.
template <template <class...> class List, class... Part>
void require_full_descriptions(std::type_identity<List<Part...>>) {
    ((void)&require_full_description<std::remove_cv_t<Part>>, ...);
}

/// Checks T and every type that is stored with it.
template <class T>
void require_full_description() {
    if constexpr (Described<T>) {
        static_assert(!omits_member<T>(),
                      "nebis: the description of this struct leaves out a member or a base class, so Nebis would "
                      "neither compare nor store it. If that is right, or records exist, name it beside the "
                      "description: NEBIS_OMIT(Type, member). Adding it to the description changes the request hash.");
        using Members = boost::mp11::mp_transform<MemberType, AllMembers<T>>;
        require_full_descriptions(std::type_identity<boost::mp11::mp_append<Members, DescribedBases<T>>>());
    } else if constexpr (boost::mp11::mp_is_list<T>::value) {
        require_full_descriptions(std::type_identity<T>());
    } else if constexpr (requires { typename T::value_type; }) {
        (void)&require_full_description<std::remove_cv_t<typename T::value_type>>;
    }
}

}  // namespace detail

/// An empty optional member is left out, so that a type can gain one without changing the hash of its old values.
template <class T>
struct JsonOf<T, std::enable_if_t<Described<T>>> {
    static void write(std::string& out, const T& value) {
        detail::require_full_description<T>();
        out.push_back('{');
        const std::size_t first = out.size();
        const auto write_member = [&](std::string_view name, const auto& member) {
            if (out.size() > first) out.push_back(',');
            JsonOf<std::string_view>::write(out, name);
            detail::write_json(out.append(":"), member);
        };
        if (differs_from_previous_form(value) && !detail::use_current_form()) {
            boost::mp11::mp_for_each<PublicMembers>(
                [&](auto member) { write_member(member.name, value.*member.pointer); });
        } else {
            if (const char* const type = derived_type(value)) {
                detail::json_state().partial = true;
                write_member("$type", type);
            }
            detail::for_each_member<T>([&](auto member) {
                if (!is_empty_optional(member.of(value))) write_member(member.name(), member.of(value));
            });
        }
        out.push_back('}');
    }

    static detail::ListMembers members(std::type_identity<T>) {
        return [] {
            std::vector<detail::JsonMember> all;
            if constexpr (std::is_polymorphic_v<T>) all.push_back({"$type", nullptr});
            detail::for_each_member<T>([&](auto member) {
                using Type = std::remove_cv_t<typename decltype(member)::Type>;
                all.push_back({std::string(member.name()), detail::members_of<Type>()});
            });
            return all;
        };
    }

private:
    using PublicMembers =
        boost::describe::describe_members<T, boost::describe::mod_public | boost::describe::mod_inherited>;

    template <class Member>
    static bool is_empty_optional([[maybe_unused]] const Member& member) {
        if constexpr (detail::is_optional<Member>)
            return !member.has_value();
        else
            return false;
    }

    /// The name of the object's class if that is derived from T, otherwise null.
    static const char* derived_type([[maybe_unused]] const T& value) {
#ifdef __cpp_rtti
        if constexpr (std::is_polymorphic_v<T>)
            if (typeid(value) != typeid(T)) return typeid(value).name();
#endif
        return nullptr;
    }

    /// Release 0.1.0 wrote the public members, and an empty optional as null.
    static bool differs_from_previous_form(const T& value) {
        bool differs =
            boost::mp11::mp_size<PublicMembers>::value != boost::mp11::mp_size<detail::AllMembers<T>>::value ||
            derived_type(value) != nullptr;
        detail::for_each_member<T>([&](auto member) { differs = differs || is_empty_optional(member.of(value)); });
        return differs;
    }
};

/// A result type needs a default constructor, and members that can be assigned and stored.
template <class T>
struct Codec<T, std::enable_if_t<Described<T>>> {
    static std::string encode(const T& value) requires(detail::storable<T>()) {
        detail::require_full_description<T>();
        std::string out;
        detail::write_stored(out, value);
        return out;
    }
    static Result<T> decode(std::string_view bytes) requires(detail::storable<T>()) {
        auto json = detail::parse_stored(bytes);
        if (!json) return std::move(json).error();
        detail::StoredReader reader;
        if (auto value = reader.read<T>({json->get(), 0})) return *std::move(value);
        const std::string& member = reader.failed_member();
        return Error(ErrorKind::corrupt, "the stored result does not fit its type",
                     member.empty() ? std::string() : "the member '" + member + "' is missing or has another type",
                     "make a new member a std::optional, or read the old form in your own Codec");
    }
};

}  // namespace nebis
