// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <span>

/// What a store can still do while it accepts no writes.
namespace nebis::runtime {

/// True if the server refuses writes at once and still serves reads. That is no reason to stop calling it.
bool refuses_only_writes(const Error& error) noexcept;

/// A batch of begins is one transaction, so a new key that finds no room also fails the replays beside it. This reads
/// the records of such begins, and answers those that need no write. The others keep their errors.
void answer_by_reading(StoreSession& session, std::span<const BeginRequest> in, std::span<Result<BeginOutcome>> out,
                       Deadline deadline);

}  // namespace nebis::runtime
