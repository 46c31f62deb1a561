// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <chrono>
#include <cstdint>
#include <string_view>

/// Turns the response of a running attempt into what its record holds, which is never a credential. `state` may be
/// null.
namespace nebis::runtime {

struct ExecutionState;

bool is_sealed(const ExecutionState* state) noexcept;

/// The response that a transaction runner writes: sealed if keys are configured, and otherwise without its secrets. It
/// is a tombstone if the operation keeps no responses or the store cannot hold this one. Fails as `Sealer::seal` does.
Result<Response> sealed_for(const ExecutionState* state, Response response, std::string_view trace_id,
                            std::uint64_t version);

/// Replaces a response that is too large for its record with a reference to a new spill file, or with a tombstone.
/// Notes the reference in `ExecutionState::spilled`.
Response in_place_of(ExecutionState* state, const Response& answer, std::chrono::milliseconds retention);

/// Fails if a crash test interrupts the handler at its call of `finish_in`.
Result<void> reach_own_commit(const ExecutionState* state);

}  // namespace nebis::runtime
