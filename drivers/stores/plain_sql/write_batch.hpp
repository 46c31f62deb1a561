// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "transaction.hpp"

namespace nebis::plain_sql {

/// The arguments of `StoreSession::write`.
struct Batch {
    std::span<const FinishRequest> finishes = {};
    std::span<Result<FinishOutcome>> finished = {};
    std::span<const BeginRequest> begins = {};
    std::span<Result<BeginOutcome>> begun = {};
};

/// Applies the record rules to the batch and commits. The outcomes are valid only if it does not throw. A finish whose
/// row is locked, missing or different is reported as not applied, without the current record.
void write_batch(Transaction& transaction, const Batch& batch);

}  // namespace nebis::plain_sql
