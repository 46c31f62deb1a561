// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "setup/route.hpp"

namespace nebis::gateway {

/// Reads `callers.<name>`.
std::shared_ptr<const Caller> read_caller(const Section& gateway, const std::string& name);
/// Sets the callers of a route without `webhook`. One that is named by its type is added to `parts`.
void choose_callers(const Section& gateway, const Section& section, Route& route, RouteParts& parts, bool implicit);
/// Sets what each caller binds. The route must have its key header.
void choose_bindings(const Section& gateway, Route& route);
/// For `Policy::caller_rule`.
std::string caller_rule_of(const Route& route);

}  // namespace nebis::gateway
