// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"

#include <string>
#include <string_view>

namespace nebis::app {

/// Such as "2026-01-31 09:30:00 UTC (2026-01-31 17:30:00 +0800 local time)".
std::string in_utc_and_local_time(StoreMillis time);

/// `parse_time` for the value of a flag. If the value has no time zone, a note says how it was read.
Result<StoreMillis> read_time_flag(std::string_view flag, const std::string& text);

}  // namespace nebis::app
