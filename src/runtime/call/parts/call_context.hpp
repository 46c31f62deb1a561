// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/defaults.hpp"
#include "runtime/attempt/execution_state.hpp"
#include "runtime/context/engine_context.hpp"
#include "runtime/context/operation_state.hpp"

#include <chrono>
#include <memory>
#include <utility>

namespace nebis::runtime {

/// What a Call shares with its parts: which request this is, where its record is stored, and the time.
struct CallContext {
    using Clock = std::chrono::steady_clock;

    CallContext(std::shared_ptr<EngineContext> of_engine, std::shared_ptr<OperationState> of_operation)
        : engine(std::move(of_engine)), operation(std::move(of_operation)), shard(&operation->shards.first()) {}

    const config::OperationSettings& settings() const noexcept { return operation->settings; }
    const protocol::Rules& rules() const noexcept { return operation->rules; }
    telemetry::OperationMetrics& metrics() const noexcept { return operation->metrics; }
    StoreClient& store() const noexcept { return *shard->store; }
    base::HashedKey key() const noexcept { return {execution.trace_id, trace_hash}; }
    bool enforced() const noexcept { return keyed && settings().enforcement == Enforcement::enforce; }
    bool has_died() const { return execution.watch && execution.watch->has_died(); }
    /// Lets `deadline` move while the store is alive, if the operation waits for a slow store. The wait began at
    /// `since`.
    StoreDeadline while_alive(Deadline deadline, Deadline since) const noexcept {
        if (!settings().waits_for_slow_store) return deadline;
        return {deadline, since, since + nebis::detail::max_wait_for_slow_store, settings().budget / 2};
    }
    /// The deadline of a mark, or of other work on the store that has a time budget of its own.
    StoreDeadline own_budget() const noexcept {
        const Deadline since = Clock::now();
        return while_alive(since + settings().budget, since);
    }

    const std::shared_ptr<EngineContext> engine;
    const std::shared_ptr<OperationState> operation;
    const Shard* shard;
    const Request* request = nullptr;  ///< null once a blocking caller has its answer
    ExecutionState execution;          ///< handed out through pointers that share ownership of the Call
    std::size_t trace_hash = 0;
    bool keyed = true;
    Clock::time_point started{};
    Clock::time_point now{};     ///< read again after each step that may take time
    Clock::duration excluded{};  ///< spent in the handler or waiting for another attempt; not counted as overhead
};

}  // namespace nebis::runtime
