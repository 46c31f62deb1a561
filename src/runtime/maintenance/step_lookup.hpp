// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "payload/record_details.hpp"
#include "payload/step_journal.hpp"
#include "runtime/context/engine_context.hpp"
#include "runtime/context/operation_state.hpp"

#include <optional>
#include <string>

/// Reads the records of a request's steps. All functions block.
namespace nebis::runtime {

/// Also finds a record that has expired, or that a split has moved.
Result<std::optional<Record>> find_step_record(const OperationState& step, const std::string& trace_id,
                                               const StoreDeadline& deadline);

/// Adds entries for the steps that an incomplete journal lacks, and marks it as complete unless some may be missing.
/// `record` is the request's record as its last attempt left it.
Result<void> complete_journal(const EngineContext& engine, const OperationState& request, const Record& record,
                              payload::StepJournal& journal);

/// Reserves the UNKNOWN record of a request. A take-over compares no version, so whoever replaces or changes the
/// journal must hold this reservation. The next write to the record ends it. Returns its end by the store's clock;
/// nothing if the record has changed or is reserved.
Result<std::optional<StoreMillis>> reserve_request(StoreClient& store, const Record& seen,
                                                   std::chrono::milliseconds time, const StoreDeadline& deadline);

}  // namespace nebis::runtime
