// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/attempt/step_run.hpp"
#include "runtime/context/engine_context.hpp"
#include "runtime/context/operation_state.hpp"

/// Writes the entries of payload/standing_entry.hpp. An attempt first notes its version in the journal, then adds its
/// entry, and then ends its request. So no request ends without its entry, and the successor of an attempt that got
/// only part of the way knows which entry to withdraw. The functions block, and can be repeated.
namespace nebis::runtime {

/// What an entry says about its request, and who writes it.
struct FailedRequest {
    std::string trace_id, operation, run;
    bool keys_from_run = false;
    std::string details;   ///< a line without its end
    std::string ended_by;  ///< tells the entries of one request apart
    Owner owner;
    std::chrono::milliseconds lease{}, retention{};
    std::vector<payload::JournalEntry> effects = {};
};

/// Creates the entry if it is missing, and gives it the status unless it is closed. SUCCESS withdraws it.
Result<void> write_standing_entry(const EngineContext& engine, StoreClient& store, const FailedRequest& request,
                                  RecordStatus status, const StoreDeadline& deadline);

Result<void> add_standing_entry(const EngineContext& engine, OperationState& operation, const ExecutionState& request,
                                const StoreDeadline& deadline);

/// Closes the entry of the earlier attempt with this version, also if that attempt has not written it yet.
Result<void> withdraw_standing_entry(const EngineContext& engine, OperationState& operation,
                                     const ExecutionState& request, std::uint64_t version,
                                     const StoreDeadline& deadline);

}  // namespace nebis::runtime
