// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "nebis/configuration.hpp"
#include "nebis/extend.hpp"

#include <memory>

namespace nebis::runtime {

/// Returns `drivers` with the extensions that their loaders add for this configuration.
Result<Drivers> load_extensions(const Configuration& configuration, const Drivers& drivers);

/// Resolves the extension names in an operation's settings among the objects that the program registered. An object
/// given in code is kept. **Errors**: `misconfigured`, with one line and source location for each unknown name.
Result<void> find_extensions(const config::Settings& all, config::OperationSettings& settings, const Drivers& drivers);

/// The same for the key generator; null when the key rule is of another kind.
Result<std::shared_ptr<const KeyGenerator>> find_generator(const config::Settings& all,
                                                           const config::OperationSettings& settings,
                                                           const Drivers& drivers);

}  // namespace nebis::runtime
