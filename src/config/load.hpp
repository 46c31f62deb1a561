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

/// What is read beside the file. Precedence: `sets` > `environment` > file > default.
struct LoadOptions {
    /// Names that begin with NEBIS__ are settings. A `${NAME}` is looked up here, then in the process's environment.
    std::map<std::string, std::string> environment = {};
    /// "lock-expire-millis=5000", as `--set` gives them; "nebis.idempotent." may stand before.
    std::vector<std::string> sets = {};
    /// Their keys are checked; null, or a driver without declared keys: any key is taken.
    const Drivers* drivers = nullptr;
    /// The handlers are in another language, so the exception lists may hold names such as `java.io.IOException`.
    bool foreign_exceptions = false;
};

/// The variables of this process that concern Nebis.
std::map<std::string, std::string> process_environment();

/// The options with which an engine or an admin command reads its configuration.
LoadOptions load_options(const OpenOptions& options, const Drivers* drivers);

/// Read a configuration file. An empty one means all defaults.
/// **Errors**: `misconfigured`, a line for each fault with file:line:column and a hint.
Result<Settings> load(const std::string& path, const LoadOptions& options = {});

/// The same from a text; `name` stands for the file in messages, and relative secret files are looked for in the
/// working directory.
Result<Settings> load_text(std::string_view text, const std::string& name, const LoadOptions& options = {});

}  // namespace nebis::config
