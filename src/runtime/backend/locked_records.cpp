// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/locked_records.hpp"

#include "payload/sealed_store.hpp"
#include "protocol/lock_holders.hpp"
#include "runtime/backend/store_client.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

const protocol::LockHolders* lock_holders_of(const StoreClient& store) {
    return dynamic_cast<const protocol::LockHolders*>(&payload::without_seals(*store.store()));
}

/// Returns true for one caller in each interval.
bool take_turn(std::atomic<Deadline>& next, std::chrono::seconds interval) {
    const Deadline now = std::chrono::steady_clock::now();
    Deadline due = next.load();
    return now >= due && next.compare_exchange_strong(due, now + interval);
}

}  // namespace

void LockedRecords::met(StoreClient& store, std::string_view trace_id, bool claims_inside) noexcept try {
    // A slow commit also keeps its rows locked.
    if (!lock_holders_of(store) || store.pace().is_slow() || !take_turn(next_read_, std::chrono::seconds(1))) return;
    // Capturing the references is safe: the job gets a session only from this client's `run_batch`.
    StoreJob::Other work = [this, &store, key = std::string(trace_id), claims_inside](StoreSession* session,
                                                                                      const Error*, Deadline deadline) {
        if (!session) return false;
        const FindRequest request{key};
        Result<FindOutcome> found = FindOutcome{};
        session->find({&request, 1}, {&found, 1}, deadline);
        if (!found) return !is_outage(found.error());
        const std::optional<Record>& record = found->record;
        const bool lease_is_over =
            record && record->status == RecordStatus::processing && record->lease_expire_time <= found->now;
        if (lease_is_over || claims_inside) report(store, key, lease_is_over, deadline);
        return true;
    };
    const Deadline deadline = std::chrono::steady_clock::now() + std::chrono::seconds(2);
    auto job = std::make_shared<StoreJob>(telemetry::StoreOp::other, std::move(work), deadline, nullptr);
    job->changes = false;
    job->sink = std::make_shared<IgnoreResult>();
    store.submit(job);
} catch (const std::exception&) {  // out of memory; the next retry tries again
}

void LockedRecords::report(StoreClient& store, const std::string& trace_id, bool lease_is_over, Deadline deadline) {
    if (!take_turn(next_report_, std::chrono::seconds(5))) return;
    const auto holder = lock_holders_of(store)->find_lock_holder(trace_id, deadline);
    const auto write = [&](const std::string& detail, const std::string& hint) {
        store.reporter().log().write(
            {.level = telemetry::Level::warn,
             .message = "a key stays in progress, because an open transaction locks its record",
             .key_hash = telemetry::key_hash(trace_id),
             .store = store.data_source(),
             .detail = detail,
             .hint = hint});
    };
    if (!holder && lease_is_over) write(holder.error().message(), holder.error().hint());
    if (holder && *holder) write((*holder)->description, (*holder)->remedy);
}

}  // namespace nebis::runtime
