// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "nebis/codec.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

/// Output parameters. What a wrapped function writes to a parameter `T&` is stored with its result and written to the
/// duplicate's argument.
namespace nebis::detail {

template <class A>
concept OutputParameter = std::is_lvalue_reference_v<A> && !std::is_const_v<std::remove_reference_t<A>>;

template <class T>
concept Replayable = Encodable<T> && std::is_move_assignable_v<T>;

/// The status of a response whose body is a list: the result, then the name and value of each changed argument.
inline constexpr int status_with_outputs = 299;

/// Text that changes when the argument for the parameter `A` does; empty if it is no output parameter.
template <class A, class T>
std::string output_state([[maybe_unused]] const T& argument) {
    std::string state;
    if constexpr (OutputParameter<A>) {
        if constexpr (Replayable<T>)
            state = Codec<T>::encode(argument);
        else
            write_json(state, argument);
    }
    return state;
}

/// Adds the argument to the response if the function changed it. One that has no Codec makes the response a tombstone,
/// because a duplicate could not get the whole answer.
template <class A, class T>
void store_output(Response& response, std::string_view name, const std::string& before, const T& argument) {
    if constexpr (OutputParameter<A>) {
        const std::string after = output_state<A>(argument);
        if (after == before) return;
        if (std::exchange(response.status, status_with_outputs) != status_with_outputs)
            append_item(response.body, std::exchange(response.body, {}));
        append_item(response.body, name);
        append_item(response.body, after);
        response.tombstone = response.tombstone || !Replayable<T>;
        if (response.tombstone) response.body.clear();
    }
}

/// The bytes of the function's result.
inline std::string_view result_bytes(const Response& response) {
    std::string_view rest = response.body, result;
    if (response.status != status_with_outputs) return rest;
    return take_item(rest, result) ? result : std::string_view();
}

/// Sets the argument to the value that the response holds for it, if any.
template <class A, class T>
std::optional<Error> replay_output([[maybe_unused]] const Response& response, [[maybe_unused]] std::string_view name,
                                   [[maybe_unused]] T& argument) {
    if constexpr (OutputParameter<A>) {
        if constexpr (Replayable<T>) {
            std::string_view rest = response.body, stored_name, bytes;
            if (!take_item(rest, bytes)) return no_list();
            while (!rest.empty()) {
                if (!take_item(rest, stored_name) || !take_item(rest, bytes)) return no_list();
                if (stored_name != name) continue;
                auto value = Codec<T>::decode(bytes);
                if (!value) return std::move(value).error();
                argument = *std::move(value);
            }
        }
    }
    return std::nullopt;
}

}  // namespace nebis::detail
