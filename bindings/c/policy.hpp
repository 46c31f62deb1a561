// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/diagnostics.hpp"
#include "nebis/extend.hpp"
#include "nebis/policy.hpp"

#include <span>

namespace nebis::c {

/// Makes the policy that the settings of `nebis_register` describe. `drivers` has the named extensions, and
/// `own_coordinator` serves "own-transaction". **Errors**: `misconfigured`, with a line for each invalid setting.
Result<Policy> policy_from(const std::string& operation, std::span<const std::string> settings, const Drivers& drivers,
                           const std::shared_ptr<TransactionHooks>& own_coordinator,
                           std::vector<config::Diagnostic>& warnings);

}  // namespace nebis::c
