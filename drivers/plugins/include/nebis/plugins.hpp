// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"

namespace nebis::plugins {

/// Declares the keys under `plugins`, and adds the loader that registers each plug-in's extensions under its name.
/// `standard_drivers()` calls it. To write a plug-in, see nebis/plugin.h.
void add_to(Drivers& drivers);

}  // namespace nebis::plugins
