// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/context/operation_state.hpp"

#include <optional>
#include <vector>

namespace nebis::runtime {

/// Another key under which a request may already have a record.
struct PreviousKey {
    identify::Identity identity;
    /// Identifies requests under the name of the operation that this key has. Null for an earlier release's key.
    const identify::Identifier* name = nullptr;
    bool without_origin =
        false;                  ///< the key of a message before origins were told apart; the first origin still has it
    bool is_retired = false;    ///< no request has this key any longer, so its record is never another caller's
    bool is_adopted = false;    ///< the public key, which rows from an adopted table have; see `is_blocked_by`
    bool is_inherited = false;  ///< see `identify::Sender::inherited_headers`
    bool is_only_read = false;  ///< it is never reserved, although it has no `name`
    bool is_of_previous_received = false;  ///< its record has the hash of `RequestForms::previous_received`

    /// True if `record` is an adopted row that may have had the request's effect. Nothing says whose it is.
    bool is_blocked_by(const Record& record) const noexcept;
    /// If `record`, which was found under this key, answers the request: the hash that the request uses with it.
    std::optional<RequestHash> hash_for(const OperationState& operation, const Request& request,
                                        const Record& record) const;
};

/// True for a row that `migrate up` has adopted, and that no attempt has taken over since.
bool is_adopted_row(const Record& record) noexcept;

/// The keys in the order in which they are tried. Empty for most requests. **Lifetime**: that of `operation`.
std::vector<PreviousKey> previous_keys_of(const OperationState& operation, const Request& request,
                                          const identify::Identification& identification,
                                          const identify::Identity& current);

}  // namespace nebis::runtime
