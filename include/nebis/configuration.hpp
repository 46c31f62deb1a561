// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace nebis {

namespace config {
struct Settings;
}

/// A configuration that has been read and checked. Loading it opens no store. Paths are dotted and start below
/// `nebis.idempotent`; they include the keys that adapters declare in `Drivers::adapter_keys`.
///
/// **Threads**: safe. It is a cheap handle to immutable data.
class Configuration {
public:
    /// Reads `file`, the environment and `options.sets`. An empty name means that there is no file.
    /// **Errors**: `misconfigured`, with the file, line and column of each invalid setting.
    static Result<Configuration> load(const std::string& file, const Drivers& drivers, const OpenOptions& options = {});
    /// Returns the JSON Schema of a configuration file for these drivers and adapters.
    static std::string schema(const Drivers& drivers);

    /// True if the setting was written in the file, the environment or `sets`.
    bool has(std::string_view path) const;
    /// True if any setting below this path was written.
    bool has_section(std::string_view path) const;
    /// Returns a setting or its default, with numbers in their base unit. Empty if it has neither.
    std::string text(std::string_view path) const;
    /// The same for a list of an adapter.
    std::vector<std::string> list(std::string_view path) const;
    /// Returns a setting that names a file. A relative path is looked for beside the configuration file and in the
    /// working directory. If it is in both, the former wins.
    std::string file(std::string_view path) const;
    /// Returns the files that the settings of adapters name.
    std::vector<std::string> adapter_files() const;
    /// Returns the names under a section of an adapter, such as "gateway.routes".
    std::vector<std::string> names(std::string_view section) const;
    /// Returns the value that `key` has for an operation, after the policy and the configuration are merged.
    /// **Errors**: `misconfigured` if they contradict each other.
    Result<std::string> operation_text(const Policy& policy, std::string_view key) const;
    /// Checks an operation that takes requests as `Engine::operation` does, except for what needs a store.
    Result<void> check(const Policy& policy, const Drivers& drivers) const;

    /// Returns a `misconfigured` error that names the place where `path`, or a key below it, was written.
    Error error_at(std::string_view path, std::string_view message, std::string hint = {}) const;
    const std::vector<std::string>& warnings() const noexcept;
    /// Returns the effective settings as YAML, with secrets masked.
    std::string yaml() const;
    /// Returns the settings that differ from `running` and that `Engine::reload` does not apply.
    std::vector<std::string> needs_restart(const Configuration& running) const;

    // Internal.
    explicit Configuration(std::shared_ptr<const config::Settings> settings) : settings_(std::move(settings)) {}
    const config::Settings& settings() const noexcept { return *settings_; }

private:
    std::shared_ptr<const config::Settings> settings_;
};

}  // namespace nebis
