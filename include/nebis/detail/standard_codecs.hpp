// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/codec.hpp"
#include "nebis/detail/shapes.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

/// `Codec` and `JsonOf` for containers, arrays, tuples, variants and times. They are bases of the primary templates, so
/// any specialisation of a user takes precedence. Included by nebis/codec.hpp.
namespace nebis::detail {

// ---- results

template <class T>
struct AllEncodable : std::false_type {};
template <class... T>
struct AllEncodable<Pack<T...>>
    : std::bool_constant<((!std::is_reference_v<T> && Encodable<std::remove_cvref_t<T>>)&&...)> {};

template <class T>
struct AlternativesEncodable : std::false_type {};
template <class... T>
struct AlternativesEncodable<Pack<T...>> : std::bool_constant<((Stateless<T> || Encodable<T>)&&...)> {};

template <class T>
std::optional<T> decode_next(std::string_view& rest) {
    std::string_view item;
    if (!take_item(rest, item)) return std::nullopt;
    auto value = Codec<T>::decode(item);
    if (!value) return std::nullopt;
    return std::optional<T>(std::in_place, *std::move(value));
}

template <class T>
Result<T> decoded_or_damaged(std::optional<T> value) {
    if (!value) return no_list();
    return *std::move(value);
}

/// A map is stored as keys and values in turn, like the std::map of strings in codec.hpp.
template <class T>
requires(Container<T> || is_array<T>) && Encodable<Item<T>> struct StandardCodec<T> {
    static constexpr bool is_map = requires { typename T::mapped_type; };

    static std::string encode(const T& values) {
        std::string out;
        for (const auto& value : values) {
            if constexpr (is_map) {
                append_item(out, Codec<typename T::key_type>::encode(value.first));
                append_item(out, Codec<typename T::mapped_type>::encode(value.second));
            } else {
                append_item(out, Codec<Item<T>>::encode(value));
            }
        }
        return out;
    }
    static Result<T> decode(std::string_view bytes) {
        std::vector<Item<T>> items;
        while (!bytes.empty()) {
            auto item = next(bytes);
            if (!item) return no_list();
            items.push_back(*std::move(item));
        }
        return decoded_or_damaged(from_items<T>(std::move(items)));
    }

private:
    static std::optional<Item<T>> next(std::string_view& rest) {
        if constexpr (is_map)
            return tuple_from<Item<T>>(
                [&]<class Part>(std::size_t, std::type_identity<Part>) { return decode_next<Part>(rest); });
        else
            return decode_next<Item<T>>(rest);
    }
};

template <class T>
requires is_tuple<T> && AllEncodable<typename ArgumentsOf<T>::type>::value struct StandardCodec<T> {
    static std::string encode(const T& value) {
        std::string out;
        std::apply([&]<class... Part>(const Part&... parts) { (append_item(out, Codec<Part>::encode(parts)), ...); },
                   value);
        return out;
    }
    static Result<T> decode(std::string_view bytes) {
        auto value =
            tuple_from<T>([&]<class Part>(std::size_t, std::type_identity<Part>) { return decode_next<Part>(bytes); });
        if (!bytes.empty()) return no_list();
        return decoded_or_damaged(std::move(value));
    }
};

/// The index of the alternative, then its value.
template <Variant T>
requires AlternativesEncodable<typename ArgumentsOf<T>::type>::value struct StandardCodec<T> {
    static std::string encode(const T& value) {
        std::string out;
        append_item(out, Codec<std::size_t>::encode(value.index()));
        for_each_alternative<T>([&]<class Alternative>(auto index, std::type_identity<Alternative>) {
            if constexpr (!Stateless<Alternative>)
                if (index == value.index()) append_item(out, Codec<Alternative>::encode(alternative(value, index)));
        });
        return out;
    }
    static Result<T> decode(std::string_view bytes) {
        const auto stored = decode_next<std::size_t>(bytes);
        std::optional<T> value;
        for_each_alternative<T>([&]<class Alternative>(auto index, std::type_identity<Alternative>) {
            if (stored != index()) return;
            if constexpr (Stateless<Alternative>)
                value.emplace(std::in_place_index<decltype(index)::value>);
            else if (auto held = decode_next<Alternative>(bytes))
                value.emplace(std::in_place_index<decltype(index)::value>, *std::move(held));
        });
        if (!bytes.empty()) return no_list();
        return decoded_or_damaged(std::move(value));
    }
};

/// The count and its unit in seconds ("1500*1/1000"), so that a type whose unit has changed is never misread.
template <class T>
requires is_duration<T> && Encodable<typename T::rep>
struct StandardCodec<T> {
    static std::string encode(const T& value) { return Codec<typename T::rep>::encode(value.count()) + unit(); }
    static Result<T> decode(std::string_view bytes) {
        const std::string suffix = unit();
        if (!bytes.ends_with(suffix)) return Error(ErrorKind::corrupt, "a stored time has another unit than its type");
        auto count = Codec<typename T::rep>::decode(bytes.substr(0, bytes.size() - suffix.size()));
        if (!count) return std::move(count).error();
        return T(*count);
    }

private:
    static std::string unit() { return "*" + std::to_string(T::period::num) + "/" + std::to_string(T::period::den); }
};

template <class T>
requires is_time_point<T> && Encodable<typename T::duration>
struct StandardCodec<T> {
    static std::string encode(const T& value) { return Codec<typename T::duration>::encode(value.time_since_epoch()); }
    static Result<T> decode(std::string_view bytes) {
        auto since_epoch = Codec<typename T::duration>::decode(bytes);
        if (!since_epoch) return std::move(since_epoch).error();
        return T(*since_epoch);
    }
};

// ---- arguments

/// Appends the texts, sorted, with commas between them.
void append_sorted(std::string& out, std::vector<std::string> texts);

template <class T>
requires Container<T> || is_array<T>
struct StandardJson<T> {
    static void write(std::string& out, const T& values) {
        out.push_back(StringMap<T> ? '{' : '[');
        if constexpr (Unordered<T>) {
            // Equal containers iterate in different orders.
            std::vector<std::string> items;
            for (const auto& value : values) write_item(items.emplace_back(), value);
            append_sorted(out, std::move(items));
        } else {
            bool first = true;
            for (const auto& value : values) {
                if (!std::exchange(first, false)) out.push_back(',');
                write_item(out, value);
            }
        }
        out.push_back(StringMap<T> ? '}' : ']');
    }

private:
    static void write_item(std::string& out, const typename T::value_type& value) {
        if constexpr (StringMap<T>) {
            write_json(out, value.first);
            out.push_back(':');
            write_json(out, value.second);
        } else {
            write_json(out, value);
        }
    }
};

template <class T>
requires is_tuple<T>
struct StandardJson<T> {
    static void write(std::string& out, const T& value) {
        out.push_back('[');
        [[maybe_unused]] std::size_t written = 0;
        std::apply([&](const auto&... parts) { ((out += written++ > 0 ? "," : "", write_json(out, parts)), ...); },
                   value);
        out.push_back(']');
    }
};

template <Variant T>
struct StandardJson<T> {
    static void write(std::string& out, const T& value) {
        out.append("{\"index\":").append(Codec<std::size_t>::encode(value.index()));
        for_each_alternative<T>([&]<class Alternative>(auto index, std::type_identity<Alternative>) {
            if constexpr (!Stateless<Alternative>)
                if (index == value.index()) write_json(out.append(",\"value\":"), alternative(value, index));
        });
        out.push_back('}');
    }
};

template <class T>
requires is_duration<T>
struct StandardJson<T> {
    static void write(std::string& out, const T& value) { write_json(out, value.count()); }
};

template <class T>
requires is_time_point<T>
struct StandardJson<T> {
    static void write(std::string& out, const T& value) { write_json(out, value.time_since_epoch()); }
};

}  // namespace nebis::detail
