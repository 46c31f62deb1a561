// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/diagnostics.hpp"
#include "config/settings.hpp"
#include "nebis/extend.hpp"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace nebis {
struct OpenOptions;
}

namespace nebis::config {

/// The inputs other than the file. Precedence: `sets` > `environment` > file > default.
struct LoadOptions {
    /// Names that begin with NEBIS__ are settings. A `${NAME}` is looked up here, then in the process's environment.
    std::map<std::string, std::string> environment = {};
    /// The arguments of `--set`, such as "lock-expire-millis=5000". The prefix "nebis.idempotent." is optional.
    std::vector<std::string> sets = {};
    /// Used to validate the drivers' keys. If this is null, or a driver declares no keys, any key is accepted.
    const Drivers* drivers = nullptr;
    /// The handlers are in another language, so the exception lists may hold names such as `java.io.IOException`.
    bool foreign_exceptions = false;
};

/// The environment variables of this process that begin with NEBIS__.
std::map<std::string, std::string> process_environment();

/// The options with which an engine or an admin command reads its configuration.
LoadOptions load_options(const OpenOptions& options, const Drivers* drivers);

/// Reads a configuration file. An empty file selects all defaults.
/// **Errors**: `misconfigured`, a line for each fault with file:line:column and a hint.
Result<Settings> load(const std::string& path, const LoadOptions& options = {});

/// Like `load`, but reads a text. Messages use `name` as the file name. Relative paths of secret files start at the
/// working directory.
Result<Settings> load_text(std::string_view text, const std::string& name, const LoadOptions& options = {});

}  // namespace nebis::config
