// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "settings/section.hpp"

#include <memory>

namespace nebis::coordinators::dtm {

/// Checks the settings, and does not connect.
Result<std::shared_ptr<TransactionHooks>> open(const Section& section);

}  // namespace nebis::coordinators::dtm
