// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "callers/caller.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>

/// The factories behind `make_caller`, and the errors that they share. `make_caller` has already refused keys that the
/// type does not use, and invalid header and cookie names.
namespace nebis::gateway::callers {

using MadeCaller = Result<std::shared_ptr<const Caller>>;

/// Tests replace these.
struct Clocks {
    std::function<std::chrono::system_clock::time_point()> wall = std::chrono::system_clock::now;
    std::function<std::chrono::steady_clock::time_point()> steady = std::chrono::steady_clock::now;
};

MadeCaller make_public(const CallerSettings& settings);
MadeCaller make_credential_bound(const CallerSettings& settings);
MadeCaller make_api_key(const CallerSettings& settings);
MadeCaller make_trusted_header(const CallerSettings& settings);
MadeCaller make_forward_auth(const CallerSettings& settings);
MadeCaller make_jwt(const CallerSettings& settings, Clocks clocks);

template <class Type, class... Arguments>
MadeCaller new_caller(Arguments&&... arguments) {
    return std::shared_ptr<const Caller>(std::make_shared<Type>(std::forward<Arguments>(arguments)...));
}

inline std::string or_default(const std::string& value, const char* fallback) {
    return value.empty() ? fallback : value;
}

inline Error unauthenticated(std::string message, std::string detail = {}) {
    return Error(ErrorKind::rejected_input, std::move(message), std::move(detail)).with_code("unauthenticated");
}

inline Error check_unavailable(std::string detail) {
    return Error(ErrorKind::unavailable, "the caller cannot be verified at the moment", std::move(detail))
        .with_code("unavailable");
}

inline Error bad_setting(std::string key, std::string message, std::string hint = {}) {
    return Error(ErrorKind::misconfigured, std::move(message), {}, std::move(hint)).with_code(std::move(key));
}

}  // namespace nebis::gateway::callers
