// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <cstddef>

/// Checks that a table's unique index still finds every record. A request whose record is missing from the index would
/// run again. A Store can optionally implement KeyCheck if its index can be damaged.
namespace nebis {

struct KeyReport {
    std::size_t records = 0;
    std::size_t astray = 0;  ///< records for which a lookup by key finds nothing, or another record
};

/// Threads and errors are those of the Store that implements it.
class KeyCheck {
public:
    virtual ~KeyCheck() = default;
    /// Looks up every record by its key, in batches. It changes nothing and is safe while instances run.
    /// **Time**: reads the whole table.
    /// **Errors**: `unavailable` at the deadline; `corrupt` if the index cannot be read.
    virtual Result<KeyReport> check_key(Deadline deadline) = 0;
};

}  // namespace nebis
