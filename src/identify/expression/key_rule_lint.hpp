// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/policy.hpp"

#include <string>
#include <string_view>
#include <vector>

/// What can be said about a key rule without seeing a request.
namespace nebis::identify {

/// True if the name of a field or header suggests a time or a random value.
bool looks_unstable(std::string_view name);

/// Warns about parts that change with each retry (time, chance, tracing), each warning one sentence. `members` are
/// the member names that a key expression walks through.
std::vector<std::string> lint_key_rule(const KeyRule& rule, const std::vector<std::string>& members);

/// What a request without a key is told.
std::string missing_key_text(const KeyRule& rule);

}  // namespace nebis::identify
