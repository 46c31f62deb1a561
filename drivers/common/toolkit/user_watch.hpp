// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/login.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace nebis::driver {

/// Notices that the program has given a driver another user since a connection was opened. The old user may then lose
/// its privileges while its sessions stay open. A new password alone does not affect an open session.
/// **Threads**: one at a time.
class UserWatch {
public:
    UserWatch() = default;
    /// Create it before the connection reads its login, so that no change is missed.
    explicit UserWatch(LoginSource source) : source_(std::move(source)), user_(current_user()) {}

    /// Asks the source at most once a second, and returns false in between.
    bool has_changed() {
        if (!source_) return false;
        const auto now = std::chrono::steady_clock::now();
        if (now < next_check_) return false;
        next_check_ = now + std::chrono::seconds(1);
        return current_user() != user_;
    }

private:
    std::optional<std::string> current_user() const {
        auto login = source_ ? source_() : std::nullopt;
        return login ? std::optional(std::move(login->username)) : std::nullopt;
    }

    LoginSource source_;
    std::optional<std::string> user_;
    std::chrono::steady_clock::time_point next_check_;
};

/// Replaces a connection of an earlier user with the result of `open`. If that fails, as when the server does not know
/// the new user yet, the old connection stays until a later call. Call it only between transactions.
template <class Connection>
void follow_user(std::unique_ptr<Connection>& connection, const auto& open) {
    if (!connection->user().has_changed()) return;
    if (auto opened = open()) connection = *std::move(opened);
}

}  // namespace nebis::driver
