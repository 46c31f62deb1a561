// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <chrono>
#include <map>
#include <mutex>
#include <string>

namespace nebis::dashboard {

/// Name and password hash of each user.
using Users = std::map<std::string, std::string, std::less<>>;

/// Reads a file of `htpasswd`. **Errors**: `misconfigured`, with the line.
Result<Users> read_password_file(const std::string& file);

/// Checks passwords, and limits failed attempts. It outlives reloads. **Threads**: safe.
class PasswordLogin {
public:
    struct Attempt {
        std::string user, password;
        std::string client;  ///< an IP address
    };
    struct Verdict {
        bool accepted = false;
        std::chrono::seconds retry_after{0};  ///< above 0: the password was not checked
    };

    PasswordLogin();
    Verdict check(const Users& users, const Attempt& attempt);

private:
    using Clock = std::chrono::steady_clock;
    struct Failures {
        Clock::time_point until;  ///< the end of the minute in which they are counted
        unsigned count = 0;
    };

    std::chrono::seconds wait_for(const std::string& key, unsigned most) const;
    void count_failure(const std::string& key);

    std::string secret_;  ///< the key of the digests in `checked_`
    std::mutex hashing_;  ///< one hash at a time, so that logins cannot take more than one core
    std::mutex mutex_;    ///< guards the maps; taken after `hashing_`
    /// Browsers send the password with every request, and a hash is slow on purpose.
    std::map<std::string, bool> checked_;
    std::map<std::string, Failures> failures_;
};

}  // namespace nebis::dashboard
