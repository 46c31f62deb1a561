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
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace nebis::runtime {

class StepKeeper;

/// Runs recovery and clean-up on every record table of the engine, on its own thread or through `tick`. `Recovery` and
/// `Cleanup` decide when each is due. **Threads**: safe.
class Scheduler {
public:
    using Clock = std::chrono::steady_clock;
    using FindOperation = std::function<std::shared_ptr<OperationState>(std::string_view name)>;
    using LongestLease = std::function<std::chrono::milliseconds(const StoreClient& store)>;
    using ListOperations = std::function<std::vector<std::shared_ptr<OperationState>>()>;

    /// `find` gives the operation of a recovered record, or null; `longest` the longest lease in use on a store.
    Scheduler(std::shared_ptr<EngineContext> context, FindOperation find, LongestLease longest, ListOperations list);
    ~Scheduler();

    void add(const Shard& shard, const std::string& table_name);
    /// Retries a failed eviction until it succeeds. Returns false if too many are pending.
    bool evict_later(std::shared_ptr<GateClient> gate, std::string trace_id, std::string lock_name);
    void run_in_background();
    void stop();

    /// Runs what is due. Returns when it should be called next.
    Clock::time_point tick();
    /// Runs a complete pass regardless of the schedule. Returns the number of rows.
    Result<std::size_t> recover_now();
    Result<std::size_t> clean_now();

    /// The last backlog count of that store; empty if it failed or none was made yet.
    std::optional<Backlog> backlog(const StoreClient& store);
    /// The same for `count_ended_leases`.
    std::optional<std::vector<Backlog::Open>> ended_leases(const StoreClient& store);
    /// Narrows an entry of that backlog to the records that hold their keys.
    Backlog::Open held_keys(const StoreClient& store, const Backlog::Open& unknown);

private:
    struct Table {
        std::string name;
        std::shared_ptr<StoreClient> store;
        std::shared_ptr<AdminClient> admin;
        Recovery recovery;
        Cleanup cleanup;
        Clock::time_point next_count;
        std::optional<Backlog> backlog = std::nullopt;                          ///< under `mutex_`
        std::optional<std::vector<Backlog::Open>> ended_leases = std::nullopt;  ///< likewise
        std::vector<Backlog::Open> held_keys = {};                              ///< likewise
        std::vector<std::string> cautions = store->store()->cautions();         ///< those that are logged
    };

    std::vector<std::shared_ptr<Table>> copy_tables();
    bool in_grace(StoreClient& store);
    std::vector<Backlog::Open> count_held(Table& table, const Backlog& backlog);
    Result<std::size_t> recover(StoreClient& store);
    Result<std::size_t> recover(StoreClient& store, const RecoverRequest& request);
    struct Cleaned {
        std::size_t rows = 0;
        bool more = false;  ///< the batch was full or ran out of time
    };
    Result<Cleaned> clean(StoreClient& store);
    void start_keeper();
    bool run_keeper(bool before_cleanup);
    void clean_on_schedule(Table& table);
    static void catch_up_with_cleanup(Table& table);
    bool clean_spill_files() const;
    void resolve_hooked(StoreClient& store, const Record& record);
    void count(Table& table);
    static void log_new_cautions(Table& table);
    void loop();

    const std::shared_ptr<EngineContext> context_;
    const FindOperation find_;
    const LongestLease longest_;
    const ListOperations list_;
    const std::unique_ptr<StepKeeper> keeper_;  ///< under `working_`
    std::mutex working_;                        ///< one pass at a time
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<std::shared_ptr<Table>> tables_;
    EvictionRetries evictions_;
    bool stopping_ = false;
    std::thread thread_;
};

}  // namespace nebis::runtime
