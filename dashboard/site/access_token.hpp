// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/request.hpp"
#include "telemetry/telemetry.hpp"

#include <string>

namespace nebis::dashboard {

/// What the API asks for if there is no login. It is kept in a file that only this user can read.
class AccessToken {
public:
    /// Takes the token from `file`, or creates that file. Without a name, it creates a temporary one. It logs the name.
    /// If the file is unusable, the log says so and only a terminal gets the token, because a gateway must still start.
    AccessToken(std::string file, telemetry::Log& log);
    ~AccessToken();
    AccessToken(const AccessToken&) = delete;
    AccessToken& operator=(const AccessToken&) = delete;

    /// Adds the token to the page's address if stderr is a terminal.
    std::string link(const std::string& url) const;
    /// **Errors**: throws `Refusal`.
    void check(const Request& request) const;

private:
    /// Returns what is wrong with the file, or an empty text.
    std::string load_or_create();

    std::string text_, file_;
    bool owns_file_ = false;
};

}  // namespace nebis::dashboard
