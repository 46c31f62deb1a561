// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <string>
#include <vector>

namespace nebis::zookeeper {

/// Returns the addresses in the C client's format: separated by commas, and IPv6 without brackets. **Errors**:
/// `misconfigured` for anything but host:port. The client would read a trailing path as a chroot, and port 010 as 8.
Result<std::string> connect_string(const std::vector<std::string>& addresses);

}  // namespace nebis::zookeeper
