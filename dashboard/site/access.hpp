// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dashboard/site/password_login.hpp"
#include "dashboard/site/settings.hpp"
#include "nebis/request.hpp"

#include <string>

/// Who may use the dashboard. **Errors**: the functions throw `Refusal`.
namespace nebis::dashboard {

struct Visitor {
    Login login = Login::none;
    std::string user;  ///< empty without a login
    bool may_act = false;
    bool may_read_bodies = false;

    std::string actor() const { return user.empty() ? "anonymous" : user; }
};

/// The client's IP address: the peer's, or behind trusted proxies the last other one in `X-Forwarded-For`.
std::string client_address(const Settings& settings, const Request& request);

/// Refuses a `Host` that is not allowed, which stops DNS rebinding, and what a browser sends for a page of another
/// origin. Following a link is allowed.
void check_origin(const Settings& settings, const Request& request);

/// Also throws `IdempotentException` if the password file has become unusable.
Visitor log_in(const Settings& settings, PasswordLogin& passwords, const Request& request);

}  // namespace nebis::dashboard
