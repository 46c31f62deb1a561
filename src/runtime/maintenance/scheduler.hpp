// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/backlog.hpp"
#include "runtime/context/engine_context.hpp"
#include "runtime/context/operation_state.hpp"
#include "runtime/maintenance/cleanup_schedule.hpp"
#include "runtime/maintenance/eviction_retries.hpp"
#include "runtime/maintenance/recovery_schedule.hpp"

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace nebis::runtime {

/// Does the scheduled recovery and clean-up of every store that the engine uses. The machines of
/// src/runtime/maintenance say when; this one goes to the stores, on a thread of its own or when ticked. **Threads**:
/// safe.
class Scheduler {
public:
    using Clock = std::chrono::steady_clock;
    using FindOperation = std::function<std::shared_ptr<OperationState>(std::string_view name)>;
    using LongestLease = std::function<std::chrono::milliseconds(const StoreClient& store)>;

    /// `find` gives the operation of a recovered record, or null; `longest` the longest lease in use on a store.
    Scheduler(std::shared_ptr<EngineContext> services, FindOperation find, LongestLease longest);
    ~Scheduler() { stop(); }

    void add(std::shared_ptr<StoreClient> store);
    /// An operator's step that the lock service didn't do: repeated until it does. False: too many wait already.
    bool evict_later(std::shared_ptr<GateClient> gate, std::string trace_id);
    void run_in_background();
    void stop();

    /// What is due; returns when it wants to be called again.
    Clock::time_point tick();
    /// One whole pass, whatever the schedule. How many rows.
    Result<std::size_t> recover_now();
    Result<std::size_t> clean_now();

    /// What the last pass counted in that store; empty when it couldn't, or none has been.
    std::optional<Backlog> backlog(const StoreClient& store);

private:
    struct Care {
        std::shared_ptr<StoreClient> store;
        Recovery recovery;
        Cleanup cleanup;
        Clock::time_point counts_at;
        std::optional<Backlog> backlog = std::nullopt;  ///< under `mutex_`
    };

    bool in_grace(StoreClient& store);
    Result<std::size_t> recover(StoreClient& store);
    Result<std::size_t> recover(StoreClient& store, const RecoverRequest& request);
    struct Cleaned {
        std::size_t rows = 0;
        bool more = false;  ///< a whole batch went, or time ran out before
    };
    Result<Cleaned> clean(StoreClient& store);
    bool more_files() const;
    void decide(StoreClient& store, const Record& record);
    void count(Care& care);
    void loop();

    const std::shared_ptr<EngineContext> services_;
    const FindOperation find_;
    const LongestLease longest_;
    std::mutex working_;  ///< one pass at a time
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<std::shared_ptr<Care>> care_;
    EvictionRetries evictions_;
    bool stopping_ = false;
    std::thread thread_;
};

}  // namespace nebis::runtime
