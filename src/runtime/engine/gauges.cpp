// SPDX-License-Identifier: Apache-2.0
// What a scrape sees that nobody counts meanwhile: how queues, connections and clocks stand at this moment, and what
// upkeep counted last.
#include "runtime/engine/core.hpp"

#include <algorithm>
#include <optional>
#include <set>

namespace nebis::runtime {
namespace {

using std::chrono::milliseconds;

/// Several record tables of one data source are one store to an operator.
void add(telemetry::StoreMetrics& metrics, const ClientStats& line) {
    metrics.queue_depth.add(static_cast<std::int64_t>(line.waiting));
    metrics.sessions_busy.add(static_cast<std::int64_t>(line.busy));
    metrics.sessions_idle.add(static_cast<std::int64_t>(line.idle));
    metrics.breaker.set(std::max(metrics.breaker.value(), static_cast<std::int64_t>(line.breaker)));
}

void begin_anew(telemetry::StoreMetrics& metrics) {
    for (telemetry::Gauge* gauge :
         {&metrics.queue_depth, &metrics.sessions_busy, &metrics.sessions_idle, &metrics.breaker})
        gauge->set(0);
    metrics.cleanup_lag_millis.clear();
}

void keep_greatest(telemetry::Reading& reading, std::int64_t value) {
    reading.set(std::max(reading.value().value_or(value), value));
}

/// This machine's clock minus the store's; empty until the store was heard.
std::optional<std::int64_t> skew_of(const StoreClock& clock) {
    if (!clock.known()) return std::nullopt;
    const auto here = std::chrono::duration_cast<milliseconds>(std::chrono::system_clock::now().time_since_epoch());
    return here.count() - clock.at(std::chrono::steady_clock::now());
}

/// Over all tables of the operation; nothing while one of them couldn't be counted.
void tell(const OperationState& operation, Scheduler& caretaker) {
    std::int64_t records[] = {0, 0}, oldest[] = {0, 0};  // PROCESSING, UNKNOWN
    bool whole = true;
    std::set<const StoreClient*> seen;
    for (const Shard& place : operation.shards.all()) {
        if (!seen.insert(place.store.get()).second) continue;
        const auto backlog = caretaker.backlog(*place.store);
        whole = whole && backlog;
        if (!backlog) continue;
        for (const Backlog::Open& open : backlog->open) {
            if (open.operation != *operation.name) continue;
            const std::size_t status = open.status == RecordStatus::processing ? 0 : 1;
            records[status] += static_cast<std::int64_t>(open.records);
            oldest[status] = std::max(oldest[status], open.oldest_millis);
        }
    }
    auto& metrics = operation.metrics;
    const auto put = [whole](telemetry::Reading& reading, std::int64_t value) {
        whole ? reading.set(value) : reading.clear();
    };
    put(metrics.processing_records, records[0]);
    put(metrics.unknown_records, records[1]);
    put(metrics.oldest_processing_millis, oldest[0]);
    put(metrics.oldest_unknown_millis, oldest[1]);
}

}  // namespace

std::string Core::metrics() const {
    const std::lock_guard one_at_a_time(scraping_);
    {
        const std::lock_guard lock(works_->mutex);
        for (const auto& [name, place] : works_->places) begin_anew(place.store->reporter().metrics());
        for (const auto& [name, place] : works_->places) {
            auto& metrics = place.store->reporter().metrics();
            add(metrics, place.store->state());
            if (const auto skew = skew_of(place.store->clock())) metrics.clock_skew_millis.set(*skew);
            if (const auto backlog = works_->caretaker->backlog(*place.store))
                keep_greatest(metrics.cleanup_lag_millis, backlog->cleanup_lag_millis);
        }
        for (const auto& [name, gate] : works_->gates) {
            if (!gate) continue;  // no lock service was asked for
            begin_anew(gate->reporter().metrics());
            add(gate->reporter().metrics(), gate->state());
        }
        for (const auto& [name, operation] : works_->operations) tell(*operation, *works_->caretaker);
    }
    return services()->telemetry->metrics.text();
}

}  // namespace nebis::runtime
