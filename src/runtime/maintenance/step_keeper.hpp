// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/context/engine_context.hpp"
#include "runtime/context/operation_state.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace nebis::runtime {

/// Keeps the steps of open requests from expiring. A pass reads the journals of the open requests in all tables, and
/// gives a whole retention to each finished step that has less than half of one left. Clean-up runs only within a
/// quarter of a retention after a pass. **Threads**: one at a time.
class StepKeeper {
public:
    using Clock = std::chrono::steady_clock;

    explicit StepKeeper(EngineContext& engine) : engine_(engine) {}

    void set_operations(const std::vector<std::shared_ptr<OperationState>>& operations);

    /// When a pass should start or continue, even if no clean-up is due.
    Clock::time_point next() const;
    bool is_running() const noexcept { return !tables_.empty(); }
    /// True if the last pass has ended, and clean-up needs no other.
    bool is_recent() const;
    /// The outage in the last pass because of which this table must not be cleaned.
    std::optional<Error> obstacle(const StoreClient& store) const;

    void start(std::vector<Shard> tables);
    /// Continues the pass until it ends or the time is over.
    void run(Clock::time_point until);

private:
    std::chrono::milliseconds interval() const;
    void advance();
    Result<void> list_requests(const Shard& table);
    Result<void> find_steps(const Shard& table, const Record& listed);
    void read_steps();
    Result<void> extend(const Shard& table, const Record& step);
    Result<std::optional<Response>> copy_spill_file(Record& step);
    template <class Work>
    bool on_table(const Shard& table, const Work& work);

    EngineContext& engine_;
    std::map<std::string, std::chrono::milliseconds> retentions_;  ///< of this engine's operations with steps
    std::optional<Clock::time_point> ended_;
    std::map<const StoreClient*, Error> outages_;
    bool found_steps_ = false, warned_ = false;

    // What is left of the running pass, from the outermost loop to the innermost.
    std::vector<Shard> tables_;
    std::size_t table_ = 0;
    std::optional<RecordPosition> after_;
    bool listed_all_ = false;
    std::vector<Record> requests_;
    std::vector<std::string> step_ids_;  ///< of one request, which has `retention_`
    std::chrono::milliseconds retention_{0};
    std::vector<std::pair<const Shard*, Record>> expiring_;
};

}  // namespace nebis::runtime
