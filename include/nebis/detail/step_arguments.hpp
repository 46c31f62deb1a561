// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/outputs.hpp"

#include <exception>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>

/// What a wrapped step tells the engine about its arguments and its value.
namespace nebis::detail {

/// The bytes by which a retry's arguments are compared with the first ones.
struct StepArguments {
    std::string bytes;
    bool partial = false;  ///< an argument has no Codec, or its Codec threw

    /// Adds the argument for the parameter `A`. A number that is an output parameter has no meaning yet.
    template <class A, class T>
    void add([[maybe_unused]] const T& argument) try {
        if constexpr (!requires { sizeof(T); })
            partial = true;
        else if constexpr (OutputParameter<A> && std::is_scalar_v<T>)
            return;
        else if constexpr (std::is_same_v<T, std::string_view>)
            append_item(bytes, argument);
        else if constexpr (Encodable<T>)
            append_item(bytes, Codec<T>::encode(argument));
        else
            partial = true;
    } catch (const std::bad_alloc&) {
        throw;
    } catch (const std::exception&) {
        partial = true;
    }
};

Request step_request_with(const runtime::StepCall& call, StepArguments arguments);
inline constexpr const char* second_run_code = "step-runs-again";
/// The value in `answer` could not be read. Stops the request and puts the reason into `answer`, unless the step may be
/// repeated. The error then has `second_run_code`.
void report_unreadable_value(const runtime::StepCall& call, Answer& answer) noexcept;
/// Attaches the arguments with which a callback can run an abandoned request.
void save_arguments(Request& request, std::string arguments);

}  // namespace nebis::detail
