// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/standard.hpp"

#include <array>
#include <concepts>
#include <cstddef>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

/// Recognizes the standard library's types by their shape, so that users do not compile headers that they do not use.
/// A class that is derived from one of them, and so may have more state, matches none.
namespace nebis::detail {

template <class... T>
struct Pack {};

template <class T>
inline constexpr bool is_optional = false;
template <class T>
inline constexpr bool is_optional<std::optional<T>> = true;

template <class T>
inline constexpr bool is_duration = false;
template <class Rep, class Period>
inline constexpr bool is_duration<std::chrono::duration<Rep, Period>> = true;

template <class T>
inline constexpr bool is_time_point = false;
template <class Clock, class Duration>
inline constexpr bool is_time_point<std::chrono::time_point<Clock, Duration>> = true;

template <class T>
inline constexpr bool is_array = false;
template <class T, std::size_t N>
inline constexpr bool is_array<std::array<T, N>> = true;

template <class T>
inline constexpr bool is_tuple = false;
template <class... T>
inline constexpr bool is_tuple<std::tuple<T...>> = true;
template <class A, class B>
inline constexpr bool is_tuple<std::pair<A, B>> = true;

/// The template arguments of a type.
template <class T>
struct ArgumentsOf {};
template <template <class...> class Template, class... A>
struct ArgumentsOf<Template<A...>> {
    using type = Pack<A...>;
    template <class Wanted>
    static constexpr bool has = (std::is_same_v<A, Wanted> || ...);
};

/// vector, deque, list, the sets and the maps, ordered or not.
template <class T>
concept Container = ArgumentsOf<T>::template has<typename T::allocator_type>&& requires(const T& values) {
    typename T::value_type;
    values.begin() != values.end();
};

template <class T>
concept Unordered = Container<T> && requires {
    typename T::hasher;
};

/// A map with one value for each string.
template <class T>
concept StringMap = Container<T> && std::is_same_v<typename T::key_type, std::string> && requires(T& map) {
    typename T::mapped_type;
    map.at(std::string());
};

template <class T>
concept Variant = requires(const T& value) {
    typename ArgumentsOf<T>::type;
    { value.index() } -> std::same_as<std::size_t>;
    value.valueless_by_exception();
};

/// An alternative of a variant that holds nothing, such as std::monostate.
template <class T>
concept Stateless = std::is_empty_v<T> && std::is_trivially_default_constructible_v<T>;

/// What a container or array is rebuilt from: a map's pairs have no const key.
template <class T>
struct ItemOf {
    using type = typename T::value_type;
};
template <class T>
requires requires { typename T::mapped_type; }
struct ItemOf<T> {
    using type = std::pair<typename T::key_type, typename T::mapped_type>;
};
template <class T>
using Item = typename ItemOf<T>::type;

/// Empty if `items` do not fit: the wrong number for an array, or repeats for a set.
template <class T>
std::optional<T> from_items(std::vector<Item<T>> items) {
    if constexpr (is_array<T>) {
        if (items.size() != std::tuple_size_v<T>) return std::nullopt;
        if constexpr (std::is_default_constructible_v<T> && std::is_move_assignable_v<Item<T>>) {
            T values{};
            for (std::size_t i = 0; i < values.size(); ++i) values[i] = std::move(items[i]);
            return values;
        } else {
            return [&]<std::size_t... I>(std::index_sequence<I...>) { return T{std::move(items[I])...}; }
            (std::make_index_sequence<std::tuple_size_v<T>>());
        }
    } else if constexpr (std::is_same_v<T, std::vector<Item<T>>>) {
        return items;
    } else {
        T values(std::make_move_iterator(items.begin()), std::make_move_iterator(items.end()));
        if constexpr (requires { values.size(); })
            if (values.size() != items.size()) return std::nullopt;
        return values;
    }
}

/// Calls `visit(index, std::type_identity<Alternative>)` for each alternative of a variant; `index` is a constant.
template <class T, class Visit>
void for_each_alternative(const Visit& visit) {
    [&]<class... A>(Pack<A...>) {
        [&]<std::size_t... I>(std::index_sequence<I...>) {
            (visit(std::integral_constant<std::size_t, I>(), std::type_identity<A>()), ...);
        }
        (std::index_sequence_for<A...>());
    }(typename ArgumentsOf<T>::type());
}

template <class T, std::size_t I>
const auto& alternative(const T& variant, std::integral_constant<std::size_t, I>) {
    using std::get;
    return get<I>(variant);
}

/// Builds a pair or tuple from `read(index, std::type_identity<Element>)`, which returns an optional.
template <class T, class Read>
std::optional<T> tuple_from(const Read& read) {
    return [&]<std::size_t... I>(std::index_sequence<I...>)->std::optional<T> {
        [[maybe_unused]] std::tuple<std::optional<std::remove_const_t<std::tuple_element_t<I, T>>>...> parts{
            read(I, std::type_identity<std::remove_const_t<std::tuple_element_t<I, T>>>())...};
        if (!(std::get<I>(parts).has_value() && ...)) return std::nullopt;
        return std::optional<T>(std::in_place, std::move(*std::get<I>(parts))...);
    }
    (std::make_index_sequence<std::tuple_size_v<T>>());
}

}  // namespace nebis::detail
