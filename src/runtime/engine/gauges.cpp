// SPDX-License-Identifier: Apache-2.0
// The gauges that are computed for each scrape: queues, sessions, clock skew, and the backlog that maintenance last
// counted.
#include "nebis/prometheus.hpp"
#include "payload/standing_entry.hpp"
#include "runtime/engine/core.hpp"

#include <prometheus/collectable.h>
#include <prometheus/metric_family.h>

#include <algorithm>
#include <optional>
#include <set>

namespace nebis::runtime {
namespace {

using std::chrono::milliseconds;

/// The tables of one data source are reported as one store.
void add(telemetry::StoreMetrics& metrics, const ClientStats& stats) {
    metrics.queue_depth.add(static_cast<std::int64_t>(stats.waiting));
    metrics.sessions_busy.add(static_cast<std::int64_t>(stats.busy));
    metrics.sessions_idle.add(static_cast<std::int64_t>(stats.idle));
    metrics.breaker.set(std::max(metrics.breaker.value(), static_cast<std::int64_t>(stats.breaker)));
}

void reset_gauges(telemetry::StoreMetrics& metrics) {
    for (telemetry::Gauge* gauge :
         {&metrics.queue_depth, &metrics.sessions_busy, &metrics.sessions_idle, &metrics.breaker})
        gauge->set(0);
    metrics.cleanup_lag_millis.clear();
}

void keep_greatest(telemetry::Reading& reading, std::int64_t value) {
    reading.set(std::max(reading.value().value_or(value), value));
}

/// This machine's clock minus the store's; empty before the store's first reply.
std::optional<std::int64_t> skew_of(const StoreClock& clock) {
    if (!clock.known()) return std::nullopt;
    const auto here = std::chrono::duration_cast<milliseconds>(std::chrono::system_clock::now().time_since_epoch());
    return here.count() - clock.at(std::chrono::steady_clock::now());
}

/// Sums over all tables of the operation. The gauges are absent while any table has no count.
void set_backlog_gauges(const OperationState& operation, Scheduler& scheduler) {
    std::int64_t records[] = {0, 0}, oldest[] = {0, 0};  // PROCESSING, UNKNOWN
    std::int64_t standing = 0, released = 0;
    const std::string standing_name = payload::standing_entry_operation(operation.stored_name);
    bool complete = true;
    std::set<const StoreClient*> seen;
    for (const Shard& shard : operation.shards.all()) {
        if (!seen.insert(shard.store.get()).second) continue;
        const auto backlog = scheduler.backlog(*shard.store);
        complete = complete && backlog;
        if (!backlog) continue;
        for (const Backlog::Open& open : backlog->open) {
            if (open.operation == standing_name) standing += static_cast<std::int64_t>(open.records);
            if (open.operation != operation.stored_name) continue;
            const std::size_t status = open.status == RecordStatus::processing ? 0 : 1;
            const Backlog::Open held = status == 0 ? open : scheduler.held_keys(*shard.store, open);
            records[status] += static_cast<std::int64_t>(held.records);
            released += static_cast<std::int64_t>(open.records - std::min(open.records, held.records));
            oldest[status] = std::max(oldest[status], held.oldest_millis);
        }
    }
    auto& metrics = operation.metrics;
    const auto put = [complete](telemetry::Reading& reading, std::int64_t value) {
        complete ? reading.set(value) : reading.clear();
    };
    put(metrics.processing_records, records[0]);
    const bool has_steps = !operation.settings.steps.empty();
    put(metrics.unknown_records, has_steps ? 0 : records[1]);
    put(metrics.unfinished_records, has_steps ? records[1] : 0);
    put(metrics.standing_records, standing);
    put(metrics.released_records, released);
    put(metrics.oldest_processing_millis, oldest[0]);
    put(metrics.oldest_unknown_millis, has_steps ? 0 : oldest[1]);
    put(metrics.oldest_unfinished_millis, has_steps ? oldest[1] : 0);
}

void set_abandoned_gauge(const OperationState& operation, Scheduler& scheduler) {
    std::int64_t records = 0;
    std::set<const StoreClient*> seen;
    for (const Shard& shard : operation.shards.all()) {
        if (!seen.insert(shard.store.get()).second) continue;
        const auto ended = scheduler.ended_leases(*shard.store);
        if (!ended) return operation.metrics.abandoned_records.clear();
        for (const Backlog::Open& open : *ended)
            if (open.operation == operation.stored_name) records += static_cast<std::int64_t>(open.records);
    }
    const bool runs_again = operation.settings.mode == Mode::atomic || !operation.settings.steps.empty();
    operation.metrics.abandoned_records.set(runs_again ? 0 : records);
}

}  // namespace

void Core::update_gauges() const {
    const std::lock_guard lock(components_->mutex);
    for (const auto& [name, shard] : components_->backends.tables()) reset_gauges(shard.store->reporter().metrics());
    for (const auto& [name, shard] : components_->backends.tables()) {
        auto& metrics = shard.store->reporter().metrics();
        add(metrics, shard.store->state());
        if (const auto skew = skew_of(shard.store->clock())) metrics.clock_skew_millis.set(*skew);
        if (const auto backlog = components_->scheduler->backlog(*shard.store))
            keep_greatest(metrics.cleanup_lag_millis, backlog->cleanup_lag_millis);
    }
    for (const auto& [name, gate] : components_->backends.gates()) {
        if (!gate) continue;  // no lock service is configured
        reset_gauges(gate->reporter().metrics());
        add(gate->reporter().metrics(), gate->state());
    }
    for (const auto& [name, operation] : components_->operations.all()) {
        set_backlog_gauges(*operation, *components_->scheduler);
        set_abandoned_gauge(*operation, *components_->scheduler);
    }
}

std::string Core::metrics() const {
    const std::lock_guard one_at_a_time(scraping_);
    update_gauges();
    return context()->telemetry->metrics.text();
}

std::vector<prometheus::MetricFamily> Core::metric_families() const {
    if (inherited()) return {};
    const std::lock_guard one_at_a_time(scraping_);
    update_gauges();
    return context()->telemetry->metrics.families();
}

prometheus::Collectable& Core::collectable() {
    struct Families final : prometheus::Collectable {
        explicit Families(const Core& of) : core(of) {}
        std::vector<prometheus::MetricFamily> Collect() const override { return core.metric_families(); }
        const Core& core;
    };
    const std::lock_guard one_at_a_time(scraping_);
    if (!collectable_) collectable_ = std::make_shared<Families>(*this);
    return *collectable_;
}

}  // namespace nebis::runtime

std::shared_ptr<prometheus::Collectable> nebis::collectable(const Engine& engine) {
    return {engine.core(), &engine.core()->collectable()};
}
