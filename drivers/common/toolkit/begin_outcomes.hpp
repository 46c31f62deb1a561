// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

/// The outcomes of a begin that can be built without reading a row.
namespace nebis::driver {

inline BeginOutcome acquired(std::uint64_t version, std::uint32_t attempts, const Owner& owner, StoreMillis now) {
    BeginOutcome out;
    out.kind = BeginOutcome::Kind::acquired;
    out.version = version;
    out.attempts = attempts;
    out.owner = owner;
    out.now = now;
    return out;
}

/// For a row that another session has locked or is inserting. Such a row counts as active.
inline BeginOutcome in_progress_at(StoreMillis now) {
    BeginOutcome out;
    out.kind = BeginOutcome::Kind::in_progress;
    out.now = now;
    return out;
}

inline BeginOutcome late_at(StoreMillis now) {
    BeginOutcome out;
    out.kind = BeginOutcome::Kind::late;
    out.now = now;
    return out;
}

}  // namespace nebis::driver
