// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <cstdint>
#include <optional>

/// The rules of store.hpp as pure functions, for a store that reads a record, decides, and writes it back under a lock
/// or by compare-and-set. `current` is the record as it was read, or nothing. `now` is the store's clock.
namespace nebis::record_rules {

/// If `write` is set, `outcome` is valid only after that record has durably replaced the one that was read. If the
/// stored record has changed meanwhile, read it and decide again.
template <class Outcome>
struct Decision {
    Outcome outcome;
    std::optional<Record> write = {};
};

/// `version_floor` is at least the version of every deleted record.
Decision<BeginOutcome> begin(std::optional<Record> current, const BeginRequest& request, std::uint64_t version_floor,
                             StoreMillis now);
Decision<FinishOutcome> finish(std::optional<Record> current, const FinishRequest& request, StoreMillis now);
Decision<RenewOutcome> renew(std::optional<Record> current, const RenewRequest& request, StoreMillis now);

/// Returns the UNKNOWN record that recovery writes, or nothing if recovery leaves `current` alone.
std::optional<Record> recover(Record current, const RecoverRequest& request, StoreMillis now);

/// True if clean-up may delete the record.
bool may_clean(const Record& current, StoreMillis now) noexcept;

}  // namespace nebis::record_rules
