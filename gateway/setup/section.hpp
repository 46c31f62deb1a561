// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/input/config_section.hpp"
#include "net/address.hpp"

#include <string>

namespace nebis::gateway {

using Section = base::ConfigSection;

/// Returns `secret`, or the content of `secret-file`. `user` says in an error what needs it.
std::string read_secret(const Section& section, const std::string& user);

}  // namespace nebis::gateway
