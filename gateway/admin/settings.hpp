// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/configuration.hpp"
#include "net/address.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace nebis::gateway::admin {

enum class Login : std::uint8_t { none, password, header };

/// The keys under `dashboard`.
struct Settings {
    bool enabled = true;
    std::string base_path;  ///< empty, or such as "/nebis"
    std::vector<std::string> hosts;
    bool show_bodies = false;
    bool analysis = true;        ///< `analysis.enabled`, with which the page explains missing figures
    bool shares_process = true;  ///< with a gateway's requests; false in `nebis dashboard`

    Login login = Login::none;
    std::string password_file, user_header, groups_header;
    std::vector<Network> trusted_proxies;
    std::vector<std::string> viewers, operators, body_readers;
};

std::vector<DriverKey> dashboard_keys();

/// Also checks the password file. **Errors**: `misconfigured`.
Result<Settings> read_settings(const Configuration& configuration);

}  // namespace nebis::gateway::admin
