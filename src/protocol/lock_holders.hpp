// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <string>
#include <vector>

namespace nebis::protocol {

/// A transaction that has written or locked records, and whose client has sent nothing for some seconds.
struct IdleTransaction {
    std::string description;  ///< names the server process and its client
    std::string remedy;       ///< the statement that ends it
};

/// A store in a database server implements this. **Threads**: safe.
class LockHolders {
public:
    /// Asks on a connection of its own. **Errors**: the hint says how an operator can look instead.
    virtual Result<std::vector<IdleTransaction>> idle_transactions(Deadline deadline) const = 0;

protected:
    ~LockHolders() = default;
};

}  // namespace nebis::protocol
