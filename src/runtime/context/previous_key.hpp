// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/context/operation_state.hpp"

#include <optional>
#include <vector>

namespace nebis::runtime {

/// Another key under which a request may already have a record.
struct PreviousKey {
    identify::Identity identity;
    /// Identifies requests under the name of the operation that this key has. Null for a key of release 0.1.0.
    const identify::Identifier* name = nullptr;
    bool without_origin =
        false;                ///< the key of a message before origins were told apart; the first origin still has it
    bool is_retired = false;  ///< no request has this key any longer, so its record is never another caller's

    /// If `record`, which was found under this key, answers the request: the hash that the request uses with it.
    std::optional<RequestHash> hash_for(const OperationState& operation, const Request& request,
                                        const Record& record) const;
};

/// The keys in the order in which they are tried. Empty for most requests. **Lifetime**: that of `operation`.
std::vector<PreviousKey> previous_keys_of(const OperationState& operation, const Request& request,
                                          const identify::Identification& identification,
                                          const identify::Identity& current);

}  // namespace nebis::runtime
