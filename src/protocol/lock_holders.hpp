// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace nebis::protocol {

/// What a server shows of the idle transaction that locks a record.
struct LockHolder {
    std::string description;  ///< names its server process and its client, or the candidates
    std::string remedy;       ///< has a statement that ends it only if it is known to hold that lock
};

/// A store in a database server implements this. **Threads**: safe.
class LockHolders {
public:
    /// Asks on a connection of its own. Returns nothing if no such transaction has been idle for some seconds.
    /// **Errors**: the hint says how an operator can look instead.
    virtual Result<std::optional<LockHolder>> find_lock_holder(std::string_view trace_id, Deadline deadline) const = 0;

protected:
    ~LockHolders() = default;
};

}  // namespace nebis::protocol
