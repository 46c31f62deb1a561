// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/plugin.h"

#include <string>

namespace nebis::plugins {

/// Loads a shared library and returns its checked table of functions. A relative path starts at the working directory.
/// The library is never unloaded, because it may have started threads.
Result<nebis_plugin> load_library(const std::string& path);

}  // namespace nebis::plugins
