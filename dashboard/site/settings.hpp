// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/input/ip_address.hpp"
#include "nebis/configuration.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::dashboard {

enum class Login : std::uint8_t { none, password, header };

/// The keys under `dashboard`.
struct Settings {
    bool enabled = true;
    std::string base_path;  ///< empty, or such as "/nebis"
    std::vector<std::string> hosts;
    bool show_bodies = false;
    bool analysis = true;        ///< `analysis.enabled`, with which the page explains missing figures
    bool shares_process = true;  ///< with requests; false in `nebis dashboard`

    Login login = Login::none;
    std::string token_file, password_file, user_header, groups_header;
    std::vector<base::Network> trusted_proxies;
    std::vector<std::string> viewers, operators, body_readers;
};

/// Declares the keys under `dashboard`.
void add_to(Drivers& drivers);

/// Also checks the password file. **Errors**: `misconfigured`.
Result<Settings> read_settings(const Configuration& configuration);
/// Refuses a listener of its own that others could reach without a login. **Errors**: `misconfigured`.
Result<void> check_listener(const Configuration& configuration, const Settings& settings, bool on_loopback);

/// Returns the host of "host", "host:port" or "[v6]:port", and nothing for any other text.
std::optional<std::string_view> host_name_of(std::string_view authority);

}  // namespace nebis::dashboard
