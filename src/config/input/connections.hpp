// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/input/sources.hpp"

#include <map>
#include <string>
#include <vector>

namespace nebis::config {

/// Rewrites `url`, `host`, `port`, `user` and other names of drivers into the keys that the built-in drivers take, in
/// every data source and lock service. A value from a higher source wins; two different values from one source are a
/// fault. Names and keys that a program's own driver uses are left alone. `drivers` may be null.
void translate_connections(std::map<std::string, Written>& all, const Drivers* drivers, std::vector<Diagnostic>& faults,
                           std::vector<Diagnostic>& warnings);

}  // namespace nebis::config
