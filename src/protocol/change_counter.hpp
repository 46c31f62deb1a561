// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin_store.hpp"

namespace nebis::protocol {

/// A note whose text is `prefix`, a number, and a suffix that begins with a comma. The number counts the changes of the
/// suffix.
struct CountedNote {
    Note first;  ///< written if there is no such note
    std::string prefix, suffix;
};

/// For an admin session that can read and change such a note in one round trip.
class ChangeCounter {
public:
    virtual ~ChangeCounter() = default;
    virtual bool counts_changes() const noexcept = 0;
    /// Gives the note this suffix, and returns its text. A note that has the suffix is only read.
    virtual Result<std::string> count_change(const CountedNote& note, Deadline deadline) = 0;
};

}  // namespace nebis::protocol
