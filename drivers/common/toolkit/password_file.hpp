// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/login.hpp"

#include <string>

namespace nebis::driver {

/// Returns the password in `file`, without a trailing newline. `server`, such as "PostgreSQL", appears in errors.
/// **Errors**: `misconfigured` (code `word`) if the file is unreadable or holds no valid password.
Result<std::string> read_password(const std::string& file, const std::string& server, const char* word);

/// Returns the login for a new connection with these options. **Errors**: those of `read_password`.
Result<Login> login_of(const auto& options, const std::string& server, const char* word) {
    if (options.current_login)
        if (auto changed = options.current_login()) return *std::move(changed);
    if (options.password_file.empty()) return Login{options.username, options.password};
    auto password = read_password(options.password_file, server, word);
    if (!password) return std::move(password).error();
    return Login{options.username, *std::move(password)};
}

}  // namespace nebis::driver
