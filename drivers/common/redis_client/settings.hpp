// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/redis_options.hpp"
#include "toolkit/settings_reader.hpp"

#include <vector>

/// The configuration keys that the Redis drivers share.
namespace nebis::redis {

/// Reads all options except those that apply only to the gate.
void read_servers(driver::SettingsReader& read, Options& into);

/// Describes the keys that `read_servers` reads, except `key-prefix`, which is described separately.
std::vector<DriverKey> server_keys();

}  // namespace nebis::redis
