// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/codec.hpp"
#include "nebis/detail/described_members.hpp"
#include "nebis/detail/stored_json.hpp"

#include <boost/describe/class.hpp>
#include <boost/describe/members.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <utility>

/// Structs and classes described by Boost.Describe (`BOOST_DESCRIBE_STRUCT(Pay, (), (orderId, userId, amount))`) as
/// arguments and results. All described members count, private and inherited ones too; a member or base class that the
/// description leaves out is invisible to Nebis.
namespace nebis {

/// An empty optional member is left out, so that a type can gain one without changing the hash of its old values.
template <class T>
struct JsonOf<T, std::enable_if_t<Described<T>>> {
    static void write(std::string& out, const T& value) {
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
        std::string out;
        detail::write_stored(out, value);
        return out;
    }
    static Result<T> decode(std::string_view bytes) requires(detail::storable<T>()) {
        auto json = detail::parse_stored(bytes);
        if (!json) return std::move(json).error();
        detail::StoredReader reader;
        if (auto value = reader.read<T>(*json)) return *std::move(value);
        const std::string& member = reader.failed_member();
        return Error(ErrorKind::corrupt, "the stored result does not fit its type",
                     member.empty() ? std::string() : "the member '" + member + "' is missing or has another type",
                     "make a new member a std::optional, or read the old form in your own Codec");
    }
};

}  // namespace nebis
