// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/input/sources.hpp"

#include <map>
#include <string>
#include <vector>

namespace nebis::config {

/// Translates `url`, `host`, `port`, `user` and aliases of driver names into the keys of the built-in drivers, in every
/// data source and lock service. The source with the higher precedence wins; two different values from one source are
/// an error. Names and keys that a program's own driver uses are not changed. `drivers` may be null.
void translate_connections(std::map<std::string, Written>& all, const Drivers* drivers, std::vector<Diagnostic>& faults,
                           std::vector<Diagnostic>& warnings);

}  // namespace nebis::config
