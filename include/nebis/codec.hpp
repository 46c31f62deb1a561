// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

/// Results to bytes and back, and arguments to JSON.
///
/// `Codec<T>` stores a handler's result in the record and gives it to duplicates; `JsonOf<T>` writes an argument into
/// the canonical request. Both exist for strings, numbers, bool, enumerations, `optional`, `variant`, `pair`, `tuple`,
/// `array`, the standard containers, `duration` and `time_point`. Described structs come with `nebis/describe.hpp`. For
/// any other type, specialise both. **Threads**: stateless.
///
/// - A result is replayed exactly, also NaN, infinity and strings in any encoding.
/// - As arguments, 0.0 equals -0.0, all NaNs are equal, and the order of an unordered container does not count.
/// - `string_view` and `const char*` can only be arguments.
/// - A variant is stored with the index of its alternative, so add new alternatives at the end.
namespace nebis {

namespace detail {
// Specialised in nebis/detail/standard_codecs.hpp.
template <class T>
struct StandardCodec {};
template <class T>
struct StandardJson {};
}  // namespace detail

/// `static std::string encode(const T&); static Result<T> decode(std::string_view);`
template <class T, class Enable = void>
struct Codec : detail::StandardCodec<T> {};

/// `static void write(std::string& out, const T&);`
/// Equal values must get equal JSON, and different values must get different JSON.
/// So sort what has no order, or a retry counts as a new request. For jsoncpp, use `Json::writeString`.
template <class T, class Enable = void>
struct JsonOf : detail::StandardJson<T> {};

template <class T>
concept Encodable = requires(const T& value, std::string_view bytes) {
    { Codec<T>::encode(value) } -> std::convertible_to<std::string>;
    { Codec<T>::decode(bytes) } -> std::same_as<Result<T>>;
};

template <class T>
concept JsonWritable = requires(std::string& out, const T& value) {
    JsonOf<T>::write(out, value);
};

/// The result for a refused duplicate with `duplicate-handler: return` and no ResponseProducer. Specialise it for your
/// own types with `static T make(std::string_view message)`.
template <class T, class Enable = void>
struct DefaultAnswer;

template <class T>
concept HasDefaultAnswer = std::is_void_v<T> || requires(std::string_view message) {
    { DefaultAnswer<T>::make(message) } -> std::same_as<T>;
};

// ---- codecs

template <>
struct Codec<std::string> {
    static std::string encode(const std::string& value) { return value; }
    static Result<std::string> decode(std::string_view bytes);
};

template <>
struct Codec<std::vector<std::byte>> {
    static std::string encode(const std::vector<std::byte>& value);
    static Result<std::vector<std::byte>> decode(std::string_view bytes);
};

template <>
struct Codec<bool> {
    static std::string encode(bool value) { return value ? "true" : "false"; }
    static Result<bool> decode(std::string_view bytes);
};

namespace detail {

/// Excludes the compiler's extended floating-point types.
template <class T>
concept Number = (std::is_integral_v<T> && !std::is_same_v<T, bool>) || std::is_same_v<T, float> ||
                 std::is_same_v<T, double> || std::is_same_v<T, long double>;

#ifdef __SIZEOF_INT128__
__extension__ using Int128 = __int128;
__extension__ using Uint128 = unsigned __int128;
std::string number_text(Int128 value);
std::string number_text(Uint128 value);
bool read_number(std::string_view text, Int128& value);
bool read_number(std::string_view text, Uint128& value);
#endif

/// The type in which a number is written and read. `float` stays `float`, because it has its own shortest text.
template <class T>
using Widest = std::conditional_t<std::is_floating_point_v<T> || (sizeof(T) > sizeof(long long)), T,
                                  std::conditional_t<std::is_signed_v<T>, long long, unsigned long long>>;
std::string number_text(long long value);
std::string number_text(unsigned long long value);
std::string number_text(float value);
std::string number_text(double value);
std::string number_text(long double value);
/// True if the whole text is one number within range.
bool read_number(std::string_view text, long long& value);
bool read_number(std::string_view text, unsigned long long& value);
bool read_number(std::string_view text, float& value);
bool read_number(std::string_view text, double& value);
bool read_number(std::string_view text, long double& value);
Error no_number();

}  // namespace detail

/// Decimal text; floating point in the shortest form that reads back to the same bits.
template <class T>
struct Codec<T, std::enable_if_t<detail::Number<T>>> {
    static std::string encode(T value) { return detail::number_text(static_cast<detail::Widest<T>>(value)); }
    static Result<T> decode(std::string_view bytes) {
        detail::Widest<T> wide{};
        if (!detail::read_number(bytes, wide)) return detail::no_number();
        const auto value = static_cast<T>(wide);
        if constexpr (std::is_integral_v<T>)
            if (static_cast<detail::Widest<T>>(value) != wide) return detail::no_number();  // out of range
        return value;
    }
};

template <class T>
struct Codec<T, std::enable_if_t<std::is_enum_v<T>>> {
    using Number = std::underlying_type_t<T>;
    static std::string encode(T value) {
        return Codec<long long>::encode(static_cast<long long>(static_cast<Number>(value)));
    }
    static Result<T> decode(std::string_view bytes) {
        auto number = Codec<long long>::decode(bytes);
        if (!number) return std::move(number).error();
        const auto value = static_cast<Number>(*number);
        if (static_cast<long long>(value) != *number) return detail::no_number();  // out of range
        return static_cast<T>(value);
    }
};

/// The first byte says whether a value follows.
template <class T>
struct Codec<std::optional<T>, std::enable_if_t<Encodable<T>>> {
    static std::string encode(const std::optional<T>& value) { return value ? "1" + Codec<T>::encode(*value) : "0"; }
    static Result<std::optional<T>> decode(std::string_view bytes) {
        if (bytes == "0") return std::optional<T>{};
        if (bytes.empty() || bytes.front() != '1')
            return Error(ErrorKind::corrupt, "a stored optional result is damaged");
        auto inner = Codec<T>::decode(bytes.substr(1));
        if (!inner) return std::move(inner).error();
        return std::optional<T>(std::move(*inner));
    }
};

namespace detail {

/// A list is stored item by item, each after its length: "3:tea6:coffee".
void append_item(std::string& out, std::string_view item);
/// Removes the next item from `rest`. Returns false if there is none or it is damaged.
bool take_item(std::string_view& rest, std::string_view& item);
Error no_list();

}  // namespace detail

template <class T>
struct Codec<std::vector<T>, std::enable_if_t<Encodable<T>>> {
    static std::string encode(const std::vector<T>& values) {
        std::string out;
        for (const auto& value : values) detail::append_item(out, Codec<T>::encode(value));
        return out;
    }
    static Result<std::vector<T>> decode(std::string_view bytes) {
        std::vector<T> values;
        for (std::string_view item; !bytes.empty();) {
            if (!detail::take_item(bytes, item)) return detail::no_list();
            auto value = Codec<T>::decode(item);
            if (!value) return std::move(value).error();
            values.push_back(std::move(*value));
        }
        return values;
    }
};

/// Alternating names and values.
template <class T, class Compare>
struct Codec<std::map<std::string, T, Compare>, std::enable_if_t<Encodable<T>>> {
    using Map = std::map<std::string, T, Compare>;
    static std::string encode(const Map& members) {
        std::string out;
        for (const auto& [name, value] : members) {
            detail::append_item(out, name);
            detail::append_item(out, Codec<T>::encode(value));
        }
        return out;
    }
    static Result<Map> decode(std::string_view bytes) {
        Map members;
        for (std::string_view name, item; !bytes.empty();) {
            if (!detail::take_item(bytes, name) || !detail::take_item(bytes, item)) return detail::no_list();
            auto value = Codec<T>::decode(item);
            if (!value) return std::move(value).error();
            if (!members.emplace(name, std::move(*value)).second) return detail::no_list();
        }
        return members;
    }
};

// ---- arguments as JSON

namespace detail {

/// What this thread has found while it writes a call's arguments. It cannot be a parameter, because users' `JsonOf`
/// specialisations call ours.
struct JsonState {
    bool previous_form = false;  ///< write the arguments as release 0.1.0 did, to find its records
    bool forms_differ = false;
    bool partial = false;  ///< see Request::partial_arguments
};
JsonState& json_state() noexcept;

/// Called where release 0.1.0 wrote other JSON. False if that older form is wanted.
inline bool use_current_form() noexcept {
    JsonState& state = json_state();
    state.forms_differ = true;
    return !state.previous_form;
}

/// Called after an optional's value was written at `start`. Wraps a value that would look like an empty optional.
void mark_engaged(std::string& out, std::size_t start);
bool looks_empty(std::string_view json) noexcept;

std::string to_base64url(std::string_view bytes);

struct JsonMember;
/// Lists the members that a key expression may name. Null if they are not known.
using ListMembers = std::function<std::vector<JsonMember>()>;
struct JsonMember {
    std::string name;
    ListMembers members;
};

/// The parameter of `JsonOf<T>::members` keeps a specialisation from inheriting the list of another type.
template <class T>
ListMembers members_of() {
    if constexpr (requires { JsonOf<T>::members(std::type_identity<T>()); })
        return JsonOf<T>::members(std::type_identity<T>());
    else
        return nullptr;
}

template <class T>
void write_json(std::string& out, const T& value) {
    constexpr bool is_callback = requires { &T::operator(); };
    static_assert(JsonWritable<T> || !is_callback,
                  "nebis: this function takes a callback; include nebis/later.hpp and pass nebis::later(function), so "
                  "that its record ends when it calls back");
    static_assert(
        JsonWritable<T> || is_callback,
        "nebis: an argument of this wrapped function cannot be written as JSON; include nebis/describe.hpp and "
        "BOOST_DESCRIBE_STRUCT its type and the types inside it, include nebis/nlohmann.hpp or nebis/protobuf.hpp for "
        "their types, or specialise nebis::JsonOf");
    if constexpr (JsonWritable<T>) JsonOf<T>::write(out, value);
}

}  // namespace detail

template <>
struct JsonOf<std::string_view> {
    static void write(std::string& out, std::string_view text);
};
template <>
struct JsonOf<std::string> : JsonOf<std::string_view> {};
template <>
struct JsonOf<const char*> {
    static void write(std::string& out, std::string_view text) { JsonOf<std::string_view>::write(out, text); }
    static void write(std::string& out, const char* text) {
        if (text != nullptr)
            JsonOf<std::string_view>::write(out, text);
        else
            out += "null";
    }
};

template <>
struct JsonOf<bool> {
    static void write(std::string& out, bool value) { out += value ? "true" : "false"; }
};

template <class T>
struct JsonOf<T, std::enable_if_t<detail::Number<T>>> {
    static void write(std::string& out, T value) {
        if constexpr (std::is_floating_point_v<T>) {
            if (value != value || value - value != 0) {  // not finite: JSON has no number for it
                JsonOf<std::string_view>::write(out, value != value ? "NaN" : (value > 0 ? "Infinity" : "-Infinity"));
                return;
            }
        } else if constexpr (sizeof(T) > sizeof(long long)) {
            const auto low = static_cast<std::conditional_t<std::is_signed_v<T>, long long, unsigned long long>>(value);
            if (low != value && !detail::use_current_form()) value = low;
        }
        out += Codec<T>::encode(value);
    }
};

template <class T>
struct JsonOf<T, std::enable_if_t<std::is_enum_v<T>>> {
    static void write(std::string& out, T value) { out += Codec<T>::encode(value); }
};

template <class T>
struct JsonOf<std::optional<T>> {
    static detail::ListMembers members(std::type_identity<std::optional<T>>) { return detail::members_of<T>(); }
    static void write(std::string& out, const std::optional<T>& value) {
        if (!value) {
            out += "null";
            return;
        }
        const std::size_t start = out.size();
        detail::write_json<T>(out, *value);
        if (detail::looks_empty(std::string_view(out).substr(start)) && detail::use_current_form())
            detail::mark_engaged(out, start);
    }
};

template <class T>
struct JsonOf<std::vector<T>> {
    static void write(std::string& out, const std::vector<T>& values) {
        out.push_back('[');
        bool first = true;
        for (const auto& value : values) {
            if (!std::exchange(first, false)) out.push_back(',');
            detail::write_json<T>(out, value);
        }
        out.push_back(']');
    }
};

template <class T, class Compare>
struct JsonOf<std::map<std::string, T, Compare>> {
    static void write(std::string& out, const std::map<std::string, T, Compare>& members) {
        out.push_back('{');
        bool first = true;
        for (const auto& [name, value] : members) {
            if (!std::exchange(first, false)) out.push_back(',');
            JsonOf<std::string_view>::write(out, name);
            out.push_back(':');
            detail::write_json<T>(out, value);
        }
        out.push_back('}');
    }
};

// ---- default answers

template <>
struct DefaultAnswer<std::string> {
    static std::string make(std::string_view message) { return std::string(message); }
};
template <>
struct DefaultAnswer<bool> {
    static bool make(std::string_view) { return false; }
};
template <class T>
struct DefaultAnswer<std::optional<T>> {
    static std::optional<T> make(std::string_view) { return std::nullopt; }
};

}  // namespace nebis

#include "nebis/detail/standard_codecs.hpp"  // IWYU pragma: export
