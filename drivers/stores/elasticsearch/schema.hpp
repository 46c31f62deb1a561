// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "index.hpp"

/// The definitions of the indices, and the checks of an existing one.
namespace nebis::elasticsearch {

/// The body of the request that creates the index and its alias.
std::string definition(const Index& index);

/// Returns the aliases, mappings and settings of the indices behind the alias, by name; null if there is none.
Result<Json> describe(const Index& index, Deadline deadline);
/// Returns 0 for an index that Nebis did not define.
int schema_version(const Index& index, const Json& description);

/// Refuses a record index that can lose or hide an acknowledged record. **Errors**: `misconfigured`, with the remedy.
Result<void> check_description(const Index& index, const Json& description);
/// Also asks for a state management policy, and whether all nodes have the same index.
Result<void> check_index(const Index& index, Deadline deadline);

}  // namespace nebis::elasticsearch
