// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace nebis::identify {

/// The operation's own part of a stored name, such as "pay" of "pay@shop".
inline std::string_view without_service(std::string_view stored) { return stored.substr(0, stored.find('@')); }

}  // namespace nebis::identify
