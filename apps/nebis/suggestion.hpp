// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>

#include <optional>
#include <string>

namespace nebis::app {

/// After a failed parse: the error message if an unknown subcommand was the cause. It suggests the closest name.
std::optional<std::string> unknown_subcommand(const CLI::App& root);

}  // namespace nebis::app
