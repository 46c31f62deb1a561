// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/input/ip_address.hpp"
#include "base/number.hpp"
#include "nebis/configuration.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::base {

/// The keys below one path of the configuration. The loader has checked their types and ranges.
/// **Errors**: the functions throw `IdempotentException`.
class ConfigSection {
public:
    ConfigSection(const Configuration& configuration, std::string path)
        : configuration_(configuration), path_(std::move(path)) {}

    const Configuration& configuration() const noexcept { return configuration_; }
    ConfigSection below(std::string_view key) const { return {configuration_, path(key)}; }
    std::vector<std::string> names() const { return configuration_.names(path_); }

    bool has(std::string_view key) const { return configuration_.has(path(key)); }
    bool has_section(std::string_view key) const { return configuration_.has_section(path(key)); }
    std::string text(std::string_view key) const { return configuration_.text(path(key)); }
    std::vector<std::string> list(std::string_view key) const { return configuration_.list(path(key)); }
    std::string file(std::string_view key) const { return configuration_.file(path(key)); }
    bool flag(std::string_view key) const { return text(key) == "true"; }
    std::size_t number(std::string_view key) const { return parse_number<std::size_t>(text(key)).value_or(0); }
    std::chrono::milliseconds millis(std::string_view key) const { return std::chrono::milliseconds(number(key)); }
    std::vector<Network> networks(std::string_view key) const {
        std::vector<Network> networks;
        for (const std::string& text : list(key)) {
            const auto network = Network::parse(text);
            if (!network)
                refuse(key, "'" + text + "' is not an address or a network", "write 127.0.0.1, ::1 or 10.0.0.0/8");
            networks.push_back(*network);
        }
        return networks;
    }

    [[noreturn]] void refuse(std::string_view key, std::string_view message, std::string hint = {}) const {
        throw IdempotentException(configuration_.error_at(
            has(key) ? path(key) : path_,
            has(key) || key.empty() ? std::string(message) : std::string(key) + ": " + std::string(message),
            std::move(hint)));
    }
    /// Returns the value, or refuses `key`. Without `key`, the error's code names it.
    template <class T>
    T checked(Result<T> result, std::string_view key = {}) const {
        if (!result) refuse(key.empty() ? result.error().code() : key, result.error().message(), result.error().hint());
        return *std::move(result);
    }

private:
    std::string path(std::string_view key) const { return path_ + "." + std::string(key); }

    const Configuration& configuration_;
    std::string path_;
};

}  // namespace nebis::base
