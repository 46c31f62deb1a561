// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/maintenance/scheduler.hpp"

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Reads, settles and purges records for an operator. Each change is logged with its reason.
namespace nebis::runtime {

/// One record, and what must be known about its operation to change it.
struct RecordTarget {
    static RecordTarget of(EngineContext& engine, const OperationState& operation, std::string trace_id);

    EngineContext& engine;
    std::shared_ptr<StoreClient> store;
    std::shared_ptr<GateClient> gate;  ///< null without a lock service
    std::string operation;
    std::string trace_id;
    std::chrono::milliseconds lease, retention;
    bool atomic = false;
    /// If set, a purge uses it for a record whose bodies cannot be opened.
    std::function<Result<std::optional<Record>>()> find_without_bodies = {};
    std::string table_id = {};  ///< see `OperationState::table_id`
};

/// Returns the result of a job, or the reason why it has none.
template <class Outcome>
Result<Outcome> run_job(StoreClient& store, const std::shared_ptr<StoreJob>& job) {
    if (auto lost = store.run(job)) return *std::move(lost);
    return std::move(std::get<Result<Outcome>>(job->out));
}

Result<std::optional<Record>> find_record(StoreClient& store, const std::string& trace_id,
                                          const StoreDeadline& deadline = admin_deadline());

/// A renewal or a duplicate may hold the row for a moment, or for as long as its slow commit takes. Only a write that
/// was certainly not applied is repeated.
Result<FinishOutcome> finish_patiently(StoreClient& store, const FinishRequest& request, const StoreDeadline& deadline,
                                       const std::shared_ptr<const void>& owner);

/// Reads a record, and ends it if it `is_unwritten` or `is_completed`. Returns the status that it wrote.
std::optional<RecordStatus> settle_by_mark(StoreClient& store, const std::string& trace_id,
                                           std::chrono::milliseconds retention);

/// Returns whether a finish with a `new_owner` was applied. `owner` keeps its data alive.
Result<bool> finish_as_operator(const RecordTarget& target, const FinishRequest& finish,
                                std::shared_ptr<const void> owner);

RecordStatus settled_status(Resolution::Kind kind) noexcept;

/// Why a request with steps cannot be settled as "did not happen".
Error steps_would_run_again();

/// Returns false if the record is no longer the UNKNOWN one that was `seen`.
Result<bool> settle_record(const RecordTarget& target, const Record& seen, const Resolution& resolution,
                           std::string_view reason, const char* evidence = "");

/// Runs `replace`, which changes a finished record, while the lock service neither has nor accepts its response.
/// **Errors**: "lock-left" if the record was changed, but its lock was not released.
Result<bool> replace_uncached(const RecordTarget& target, Scheduler& scheduler, const Record& after,
                              std::string_view reason, const std::function<Result<bool>()>& replace);

/// See `Engine::purge`. Returns false if there is no record, or it differs from what was seen.
Result<bool> purge_record(const RecordTarget& target, Scheduler& scheduler, std::string_view reason,
                          std::optional<std::uint64_t> seen_version, std::optional<RecordStatus> seen_status = {});

/// The threads that work on one batch of records. Their calls share the store's commits.
inline constexpr std::size_t batch_threads = 32;

struct SeenRecord {
    RecordTarget target;
    std::uint64_t version = 0;
    RecordStatus status = RecordStatus::processing;
};

/// Does `purge_record` for up to 100 records of one table, and deletes them with one commit.
std::vector<Result<bool>> purge_records(std::span<const SeenRecord> records, Scheduler& scheduler,
                                        std::string_view reason);

}  // namespace nebis::runtime
