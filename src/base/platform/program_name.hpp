// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace nebis::platform {

/// The name of the running program, without its folder or ".exe".
std::string program_name();

}  // namespace nebis::platform
