// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/backlog.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace nebis::driver {

/// Converts one group of a table's count of open rows. `oldest` is the group's lowest version, which is the store's
/// clock in microseconds when that attempt began.
inline Backlog::Open open_rows(std::string_view operation, std::int64_t status, std::int64_t records,
                               std::int64_t oldest, StoreMillis now) {
    Backlog::Open open;
    open.operation = operation;
    open.status = static_cast<RecordStatus>(status);
    open.records = static_cast<std::size_t>(std::max<std::int64_t>(0, records));
    open.oldest_millis = std::max<std::int64_t>(0, now - oldest / 1000);
    return open;
}

}  // namespace nebis::driver
