// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"

#include <map>
#include <memory>
#include <mutex>

namespace nebis::c {

/// The logins that the program has set with `nebis_set_login`, by section. **Threads**: safe.
class Logins : public std::enable_shared_from_this<Logins> {
public:
    /// Makes the drivers that support it ask this object.
    void supply(Drivers& drivers);
    void set(const std::string& section, Login login);

private:
    LoginSource source_for(std::string section);

    std::mutex mutex_;
    std::map<std::string, Login> by_section_;
};

}  // namespace nebis::c
