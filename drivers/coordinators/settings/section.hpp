// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace nebis {
class Configuration;
}

namespace nebis::coordinators {

/// The settings under `coordinators.<name>`. It refers to the configuration, so a driver copies what it keeps.
class Section {
public:
    Section(const Configuration& configuration, std::string name)
        : configuration_(configuration), name_(std::move(name)) {}

    const Configuration& configuration() const noexcept { return configuration_; }
    const std::string& name() const noexcept { return name_; }

    bool has(std::string_view key) const;
    /// Returns a setting or its default.
    std::string text(std::string_view key) const;
    std::vector<std::string> list(std::string_view key) const;
    std::chrono::milliseconds millis(std::string_view key) const;
    /// Returns a `misconfigured` error that names the place where `key` was written.
    Error error_at(std::string_view key, std::string_view message, std::string hint = {}) const;

private:
    std::string path(std::string_view key) const;

    const Configuration& configuration_;
    std::string name_;
};

}  // namespace nebis::coordinators
