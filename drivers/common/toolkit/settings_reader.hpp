// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::driver {

/// Reads the values of a data source into a driver's options. The first invalid value is kept as `fault`. A key that is
/// not set leaves its option unchanged.
class SettingsReader {
public:
    static constexpr std::int64_t longest_millis = 600'000;

    /// `word` is the error code, such as "postgres-setting". `section`, such as "lock.", prefixes the key in messages.
    SettingsReader(const DriverSettings& settings, const char* word, const char* section = "")
        : settings_(settings), word_(word), section_(section) {}

    void text(std::string_view key, std::string& into);
    void list(std::string_view key, std::vector<std::string>& into);  ///< separated by commas
    void flag(std::string_view key, bool& into);
    void number(std::string_view key, std::size_t& into, std::size_t least, std::size_t most);
    /// Accepts 1 to `most`.
    void millis(std::string_view key, std::chrono::milliseconds& into, std::int64_t most = longest_millis);
    void refuse(std::string_view key, std::string_view must);
    /// Reads `username`, `password` and `password-file`, each after `prefix`.
    void credentials(const std::string& prefix, auto& into) {
        text(prefix + "username", into.username);
        text(prefix + "password", into.password);
        text(prefix + "password-file", into.password_file);
        if constexpr (requires { into.current_login; })
            if (prefix.empty()) into.current_login = settings_.current_login;
        if (!into.password.empty() && !into.password_file.empty())
            refuse(prefix + "password-file", "omitted when `password` is set");
    }
    void tls(auto& into) {
        flag("tls", into.enabled);
        text("tls-ca-file", into.ca_file);
        text("tls-cert-file", into.cert_file);
        text("tls-key-file", into.key_file);
        if constexpr (requires { into.server_name; }) text("tls-server-name", into.server_name);
    }

    const std::optional<Error>& fault() const noexcept { return fault_; }

private:
    const std::string* value(std::string_view key) const;

    const DriverSettings& settings_;
    const char* word_;
    const char* section_;
    std::optional<Error> fault_;
};

/// Describes one setting of a driver. An integer accepts 1 to `longest_millis`; `driver_number` sets another range.
DriverKey driver_key(std::string name, DriverKey::Kind kind, std::string fallback, std::string about);
DriverKey driver_number(std::string name, std::string fallback, std::int64_t min, std::int64_t max, std::string about);

}  // namespace nebis::driver
