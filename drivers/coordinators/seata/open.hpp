// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "settings/section.hpp"

namespace nebis::coordinators::seata {

/// Checks the settings of a coordinator with `driver: seata`. It connects on first use.
Result<std::shared_ptr<TransactionHooks>> open(const Section& section, const Drivers& drivers);

}  // namespace nebis::coordinators::seata
