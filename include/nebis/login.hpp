// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>

namespace nebis {

struct Login {
    std::string username, password;
};

/// A driver calls this for each new connection, from any thread. A result replaces the configured login, so a rotation
/// needs no restart. It must not block or throw.
using LoginSource = std::function<std::optional<Login>()>;

}  // namespace nebis
