// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/policy.hpp"

#include <string>
#include <string_view>
#include <vector>

/// Checks and messages for a key rule that do not need a request.
namespace nebis::identify {

/// True if the name of a field or header suggests a time or a random value.
bool looks_unstable(std::string_view name);

/// Warns about parts of the key that probably change with each retry (times, random values, trace ids), in one sentence
/// each. `members` are the member names that a key expression uses.
std::vector<std::string> lint_key_rule(const KeyRule& rule, const std::vector<std::string>& members);

/// The error message for a request without a key.
std::string missing_key_text(const KeyRule& rule);

}  // namespace nebis::identify
