// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/codec.hpp"
#include "nebis/detail/described_members.hpp"
#include "nebis/detail/json_node.hpp"
#include "nebis/detail/shapes.hpp"

#include <boost/describe/enum_from_string.hpp>
#include <boost/describe/enum_to_string.hpp>
#include <boost/json/value_from.hpp>
#include <boost/json/value_to.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

/// The JSON in which described results are stored. Numbers keep their exact text and strings hold any bytes. It reads
/// what release 0.1.0 wrote with Boost.JSON, and leaves a type with `tag_invoke` overloads to Boost.JSON.
namespace nebis::detail {

/// A value in a parsed document. It is also the iterator over its siblings.
class StoredValue {
public:
    StoredValue(const JsonNode* nodes, std::uint32_t index) noexcept : nodes_(nodes), index_(index) {}

    JsonKind kind() const noexcept { return nodes_[index_].kind; }
    std::string_view name() const noexcept { return nodes_[index_].name_view(); }
    std::string_view text() const noexcept { return nodes_[index_].text_view(); }

    /// The elements or members.
    StoredValue begin() const noexcept { return {nodes_, index_ + 1}; }
    StoredValue end() const noexcept { return {nodes_, nodes_[index_].end}; }
    std::size_t count_items() const noexcept {
        std::size_t count = 0;
        for (StoredValue item = begin(); item != end(); ++item) ++count;
        return count;
    }
    std::optional<StoredValue> member(std::string_view wanted) const noexcept {
        if (kind() != JsonKind::object) return std::nullopt;
        for (const StoredValue item : *this)
            if (item.name() == wanted) return item;
        return std::nullopt;
    }

    StoredValue operator*() const noexcept { return *this; }
    StoredValue& operator++() noexcept { return *this = end(); }
    friend bool operator==(const StoredValue&, const StoredValue&) = default;

private:
    const JsonNode* nodes_;
    std::uint32_t index_;
};

/// Returns the nodes of a document, the first of which is its root. They point into `json`. **Errors**: `corrupt`.
Result<std::shared_ptr<const JsonNode>> parse_stored(std::string_view json);
boost::json::value to_boost(StoredValue value);
void append_boost(std::string& out, const boost::json::value& value);

template <class T>
concept HasBoostOverloads = requires(boost::json::value& json, const T& value) {
    tag_invoke(boost::json::value_from_tag(), json, value);
};

enum class Form : std::uint8_t {
    none,
    optional,
    variant,
    boost_json,
    number,
    enumeration,
    string,
    string_map,
    list,
    tuple,
    described,
    codec,
    marked_codec  ///< by its Codec. Without the mark, an earlier release has stored what Boost.JSON guessed.
};

template <class T>
concept HasOwnCodec = Encodable<T> && !std::is_base_of_v<StandardCodec<T>, Codec<T>>;

/// How a type is stored inside a described result.
template <class T>
constexpr Form form_of() {
    if constexpr (is_optional<T>)
        return Form::optional;
    else if constexpr (Variant<T>)
        return Form::variant;
    else if constexpr (HasBoostOverloads<T>)
        return Form::boost_json;
    else if constexpr (std::is_same_v<T, bool> || Number<T>)
        return Form::number;
    else if constexpr (std::is_enum_v<T>)
        return Form::enumeration;
    else if constexpr (std::is_same_v<T, std::string>)
        return Form::string;
    else if constexpr (StringMap<T>)
        return Form::string_map;
    else if constexpr (Container<T> && !std::is_convertible_v<T, std::string_view>)
        return Form::list;
    else if constexpr (is_array<T>)
        return Form::list;
    else if constexpr (is_tuple<T>)
        return Form::tuple;
    else if constexpr (Described<T>)
        return Form::described;
    else if constexpr (std::is_pointer_v<T> || std::is_array_v<T> || std::is_reference_v<T> ||
                       std::is_same_v<T, std::string_view>)
        return Form::none;
    else if constexpr (requires(const T& path) { path.generic_string(); })  // Boost.JSON takes it for a list
        return Encodable<T> ? Form::codec : Form::none;
    else if constexpr (boost::json::has_value_from<T>::value && boost::json::has_value_to<T>::value)
        return HasOwnCodec<T> ? Form::marked_codec : Form::boost_json;
    else if constexpr (Encodable<T>)
        return Form::codec;
    else
        return Form::none;
}

/// True if values of T can be stored and rebuilt. `Open`: the enclosing types, which a recursive type meets again.
template <class T, class... Open>
constexpr bool storable() {
    constexpr Form form = form_of<T>();
    if constexpr ((std::is_same_v<T, Open> || ...)) {
        return true;
    } else if constexpr (form == Form::optional) {
        return storable<typename T::value_type, Open...>();
    } else if constexpr (form == Form::list || form == Form::string_map) {
        return storable<Item<T>, Open...>();
    } else if constexpr (form == Form::tuple || form == Form::variant) {
        return []<class... Part>(Pack<Part...>) {
            return (((form_of<T>() == Form::variant && Stateless<Part>) ||
                     storable<std::remove_const_t<Part>, Open...>()) &&
                    ...);
        }(typename ArgumentsOf<T>::type());
    } else if constexpr (form == Form::described) {
        return std::is_default_constructible_v<T> && []<template <class...> class List, class... D>(List<D...>) {
            return (
                (std::is_move_assignable_v<MemberType<D>> && storable<std::remove_cv_t<MemberType<D>>, T, Open...>()) &&
                ...);
        }(AllMembers<T>());
    } else {
        return form != Form::none;
    }
}

template <class T>
void write_stored(std::string& out, const T& value) {
    constexpr Form form = form_of<T>();
    [[maybe_unused]] const auto comma = [&out, first = out.size() + 1] {
        if (out.size() > first) out.push_back(',');
    };
    if constexpr (form == Form::optional) {
        const std::size_t start = out.size();
        if (!value) return void(out += "null");
        write_stored(out, *value);
        mark_engaged(out, start);
    } else if constexpr (form == Form::variant) {
        out.append("{\"$index\":").append(Codec<std::size_t>::encode(value.index()));
        for_each_alternative<T>([&]<class Alternative>(auto index, std::type_identity<Alternative>) {
            if constexpr (!Stateless<Alternative>)
                if (index == value.index()) write_stored(out.append(",\"value\":"), alternative(value, index));
        });
        out.push_back('}');
    } else if constexpr (form == Form::boost_json) {
        append_boost(out, boost::json::value_from(value));
    } else if constexpr (form == Form::number) {
        const std::string text = Codec<T>::encode(value);
        // JSON has no number for "inf" and "nan".
        if (std::is_floating_point_v<T> && text.find('n') != text.npos) return write_stored(out, text);
        out += text;
    } else if constexpr (form == Form::enumeration) {
        if constexpr (boost::describe::has_describe_enumerators<T>::value)
            if (const char* const name = boost::describe::enum_to_string(value, nullptr)) return write_json(out, name);
        write_stored(out, static_cast<std::underlying_type_t<T>>(value));
    } else if constexpr (form == Form::string) {
        JsonOf<std::string_view>::write(out, value);
    } else if constexpr (form == Form::string_map) {
        out.push_back('{');
        for (const auto& [name, item] : value) {
            comma();
            write_stored(out, name);
            write_stored(out.append(":"), item);
        }
        out.push_back('}');
    } else if constexpr (form == Form::list) {
        out.push_back('[');
        for (const auto& item : value) {
            comma();
            write_stored<typename T::value_type>(out, item);
        }
        out.push_back(']');
    } else if constexpr (form == Form::tuple) {
        out.push_back('[');
        std::apply([&](const auto&... parts) { ((comma(), write_stored(out, parts)), ...); }, value);
        out.push_back(']');
    } else if constexpr (form == Form::described) {
        out.push_back('{');
        for_each_member<T>([&](auto member) {
            comma();
            JsonOf<std::string_view>::write(out, member.name());
            write_stored(out.append(":"), member.of(value));
        });
        out.push_back('}');
    } else if constexpr (form == Form::marked_codec) {
        JsonOf<std::string_view>::write(out.append("{\"$codec\":"), Codec<T>::encode(value));
        out.push_back('}');
    } else {
        JsonOf<std::string_view>::write(out, Codec<T>::encode(value));
    }
}

/// Rebuilds values. Members that the type does not have are ignored, and a missing optional member is empty.
class StoredReader {
public:
    /// The innermost member that could not be read.
    const std::string& failed_member() const noexcept { return failed_member_; }

    template <class T>
    std::optional<T> read(StoredValue json) {
        constexpr Form form = form_of<T>();
        if constexpr (form == Form::optional) {
            if (json.kind() == Kind::null) return std::optional<T>(std::in_place);
            const bool marked = json.count_items() == 1 && json.begin().name() == "$some";
            auto value = read<typename T::value_type>(marked ? json.begin() : json);
            if (!value) return std::nullopt;
            return std::optional<T>(std::in_place, std::in_place, *std::move(value));
        } else if constexpr (form == Form::variant) {
            return read_variant<T>(json);
        } else if constexpr (form == Form::boost_json) {
            return present<T>(boost::json::try_value_to<T>(to_boost(json)));
        } else if constexpr (form == Form::number) {
            const bool fits = json.kind() == (std::is_same_v<T, bool> ? Kind::boolean : Kind::number) ||
                              (std::is_floating_point_v<T> && json.kind() == Kind::string &&
                               json.text().find('n') != std::string_view::npos);
            return fits ? present<T>(Codec<T>::decode(json.text())) : std::nullopt;
        } else if constexpr (form == Form::enumeration) {
            if constexpr (boost::describe::has_describe_enumerators<T>::value)
                if (T value{}; json.kind() == Kind::string &&
                               boost::describe::enum_from_string(std::string(json.text()).c_str(), value))
                    return value;
            const auto number = read<std::underlying_type_t<T>>(json);
            return number ? std::optional<T>(static_cast<T>(*number)) : std::nullopt;
        } else if constexpr (form == Form::string) {
            return json.kind() == Kind::string ? std::optional<T>(std::in_place, json.text()) : std::nullopt;
        } else if constexpr (form == Form::list || form == Form::string_map) {
            return read_container<T>(json);
        } else if constexpr (form == Form::tuple) {
            if (json.kind() != Kind::array || json.count_items() != std::tuple_size_v<T>) return std::nullopt;
            return tuple_from<T>([&]<class Part>(std::size_t i, std::type_identity<Part>) {
                StoredValue item = json.begin();
                for (; i > 0; --i) ++item;
                return this->template read<Part>(item);
            });
        } else if constexpr (form == Form::described) {
            return read_described<T>(json);
        } else if constexpr (form == Form::marked_codec) {
            if (const auto marked = json.member("$codec")) return present<T>(Codec<T>::decode(marked->text()));
            return present<T>(boost::json::try_value_to<T>(to_boost(json)));
        } else {
            return json.kind() == Kind::string ? present<T>(Codec<T>::decode(json.text())) : std::nullopt;
        }
    }

private:
    using Kind = JsonKind;

    template <class T, class Outcome>
    static std::optional<T> present(Outcome outcome) {
        if (!outcome) return std::nullopt;
        return std::optional<T>(std::in_place, std::move(*outcome));
    }

    template <class T>
    std::optional<T> read_container(StoredValue json) {
        if (json.kind() != (StringMap<T> ? Kind::object : Kind::array)) return std::nullopt;
        std::vector<Item<T>> items;
        items.reserve(json.count_items());
        for (const StoredValue stored : json) {
            if constexpr (StringMap<T>) {
                auto value = read<typename T::mapped_type>(stored);
                if (!value) return std::nullopt;
                items.emplace_back(stored.name(), *std::move(value));
            } else {
                auto value = read<Item<T>>(stored);
                if (!value) return std::nullopt;
                items.push_back(*std::move(value));
            }
        }
        return from_items<T>(std::move(items));
    }

    template <class T>
    std::optional<T> read_described(StoredValue json) {
        if (json.kind() != Kind::object) return std::nullopt;
        if (exact_ && json.count_items() != boost::mp11::mp_size<AllMembers<T>>::value) return std::nullopt;
        std::optional<T> object(std::in_place);
        bool complete = true;
        for_each_member<T>([&](auto member) {
            using Type = typename decltype(member)::Type;
            if (!complete) return;
            if (const auto stored = json.member(member.name())) {
                if (auto value = this->template read<Type>(*stored))
                    return void(member.of(*object) = *std::move(value));
            } else if constexpr (is_optional<Type>) {
                if (!exact_) return member.of(*object).reset();
            }
            complete = false;
            if (failed_member_.empty()) failed_member_ = member.name();
        });
        if (!complete) return std::nullopt;
        return object;
    }

    template <class T>
    std::optional<T> read_variant(StoredValue json) {
        std::optional<T> value;
        const auto attempt = [&](std::optional<StoredValue> held, std::optional<std::size_t> wanted) {
            for_each_alternative<T>([&]<class Alternative>(auto index, std::type_identity<Alternative>) {
                if (value || (wanted && wanted != index())) return;
                if constexpr (Stateless<Alternative>) {
                    if (!held ||
                        (held->count_items() == 0 && (held->kind() == Kind::null || held->kind() == Kind::object)))
                        value.emplace(std::in_place_index<decltype(index)::value>);
                } else if (auto one = held ? this->template read<Alternative>(*held) : std::nullopt) {
                    value.emplace(std::in_place_index<decltype(index)::value>, *std::move(one));
                }
            });
        };
        if (const auto index = json.member("$index")) {
            if (const auto wanted = read<std::size_t>(*index)) attempt(json.member("value"), wanted);
            return value;
        }
        // Release 0.1.0 stored the bare value. The first alternative with exactly its members wins.
        const bool was_exact = std::exchange(exact_, true);
        attempt(json, std::nullopt);
        exact_ = was_exact;
        attempt(json, std::nullopt);
        if (value) failed_member_.clear();
        return value;
    }

    bool exact_ = false;
    std::string failed_member_;
};

}  // namespace nebis::detail
