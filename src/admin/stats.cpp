// SPDX-License-Identifier: Apache-2.0
// Adds up the summaries of all instances.
#include "admin/listing.hpp"
#include "runtime/reporting/record_notes.hpp"
#include "runtime/reporting/summary.hpp"

#include <algorithm>
#include <utility>

namespace nebis {
namespace admin {
namespace {

using runtime::Summary;
using runtime::SummaryPeriod;

constexpr std::size_t top_size = 20;
constexpr const SummaryPeriod &by_minute = runtime::summary_periods[0], &by_hour = runtime::summary_periods[1];

/// Says whether an operation counts.
using Selection = std::function<bool(const std::string& operation)>;

struct Totals {
    const SummaryPeriod* period = nullptr;
    StoreMillis from = 0;
    Summary operations;
    std::map<StoreMillis, RequestCounts> steps;
    bool truncated = false;
};

/// Starts with the period that contains `from`.
Result<Totals> add_up(const runtime::NoteStore& notes, const SummaryPeriod& period, StoreMillis from,
                      const Selection& counts) {
    constexpr std::size_t page_size = 200, max_pages = 25, top_in_memory = 2'000;
    Totals totals{&period, period.start(from), {}, {}, true};
    std::string first = runtime::summary_name(totals.from, {});
    for (std::size_t pages = 0; pages < max_pages && totals.truncated; ++pages) {
        const auto page = notes.get(period.topic, first, "~", page_size);
        if (!page) return page.error();
        for (const Note& note : *page) {
            for (const auto& [operation, summary] : runtime::read_summary(note)) {
                if (!counts(operation)) continue;
                totals.operations[operation].add(summary);
                totals.steps[runtime::summary_start(note)] += summary.counts;
            }
            first = note.name + "!";  // names have one length, so this sorts before the next one
        }
        for (auto& [operation, summary] : totals.operations) summary.trim(top_in_memory);
        totals.truncated = page->size() == page_size;
    }
    return totals;
}

/// Uses the shortest period that covers the range and has few enough summaries.
Result<Totals> add_up_range(const runtime::NoteStore& notes, std::chrono::milliseconds range, StoreMillis now,
                            const Selection& counts) {
    for (const SummaryPeriod& period : runtime::summary_periods) {
        const bool last = &period == &runtime::summary_periods.back();
        if (range > period.keep * 7 / 8 && !last) continue;
        auto totals = add_up(notes, period, now - range.count(), counts);
        if (!totals || !totals->truncated || last) return totals;
    }
    return Totals{};
}

std::optional<Anomaly::Kind> judge(const RequestCounts& recent, std::uint64_t usual_requests, double usual_rate) {
    if (recent.requests() < 50 || usual_requests < 200) return std::nullopt;
    const double rate = recent.duplicate_rate();
    if (recent.duplicates() >= 20 && rate >= 3 * usual_rate && rate >= usual_rate + 0.05) return Anomaly::Kind::jumped;
    if (usual_rate * static_cast<double>(recent.requests()) >= 10 && rate <= usual_rate / 10)
        return Anomaly::Kind::vanished;
    return std::nullopt;
}

Result<std::vector<Anomaly>> find_anomalies(const runtime::NoteStore& notes, StoreMillis now, const Selection& counts) {
    const auto recent = add_up(notes, by_minute, now - 15 * by_minute.length.count(), counts);
    if (!recent) return recent.error();
    auto day = add_up(notes, by_hour, now - 24 * by_hour.length.count(), counts);
    if (!day) return std::move(day).error();
    std::vector<Anomaly> anomalies;
    if (recent->truncated) return anomalies;
    for (const auto& [operation, summary] : recent->operations) {
        const RequestCounts &lately = summary.counts, &all = day->operations[operation].counts;
        if (all.requests() <= lately.requests()) continue;
        const std::uint64_t requests = all.requests() - lately.requests();
        const std::uint64_t duplicates = all.duplicates() - std::min(all.duplicates(), lately.duplicates());
        const double usual = static_cast<double>(duplicates) / static_cast<double>(requests);
        if (const auto kind = judge(lately, requests, usual))
            anomalies.push_back({*kind, operation, lately.duplicate_rate(), usual});
    }
    return anomalies;
}

template <class Item>
void keep_top(std::vector<Item>& items) {
    std::stable_sort(items.begin(), items.end(),
                     [](const Item& a, const Item& b) { return a.duplicates > b.duplicates; });
    items.resize(std::min(items.size(), top_size));
}

/// Summaries have no keys, so they come from the search index.
Result<void> add_keys(Admin::State& state, const Fleet& fleet, std::vector<Stats::Key>& keys) {
    for (Stats::Key& key : keys) {
        const std::int64_t tag = runtime::id_tag(key.record_id);
        const auto trace_ids = indexed(state, fleet, {&tag, 1}, 1);
        if (!trace_ids) return trace_ids.error();
        const auto trace_id = trace_ids->empty() ? state.recall(key.record_id) : trace_ids->front();
        if (!trace_id) continue;
        Record record;
        record.trace_id = *trace_id;
        key.key = runtime::view_of(std::move(record)).key;
        if (!key.key.empty()) continue;
        // The trace id is a digest, so only the record has the key.
        const auto found = state.locate(fleet, *trace_id);
        if (!found) break;  // the figures do not depend on the record tables
        if (*found) key.key = (*found)->view.key;
    }
    return {};
}

}  // namespace
}  // namespace admin

Result<Stats> Admin::stats(std::chrono::milliseconds range, std::string_view operation) const {
    if (range.count() <= 0 || range > std::chrono::days(90)) return admin::invalid("the range must be at most 90 days");
    const auto fleet = state_->survey();
    if (!fleet) return fleet.error();
    const runtime::NoteStore& notes = state_->notes();
    const std::string only = fleet->stored_name(operation, state_->core.context()->settings);
    // A step is no request of its own.
    const auto counts = [&](const std::string& name) {
        return only.empty() ? fleet->request_of(name).empty() : name == only;
    };
    Stats stats;
    stats.to = runtime::wall_clock();
    auto totals = admin::add_up_range(notes, range, stats.to, counts);
    if (!totals) return std::move(totals).error();
    stats.from = totals->from;
    stats.step = totals->period->length;
    stats.truncated = totals->truncated;
    for (StoreMillis time = stats.from; time <= stats.to; time += stats.step.count())
        stats.series.push_back({time, totals->steps[time]});
    std::map<std::string, Stats::Caller> callers;
    for (const auto& [name, summary] : totals->operations) {
        stats.totals += summary.counts;
        stats.operations.push_back({name, summary.counts});
        for (const auto& [caller, count] : summary.callers) {
            const auto [sum, is_first] = callers.try_emplace(caller, Stats::Caller{name, caller, 0});
            if (!is_first) sum->second.operation.clear();
            sum->second.duplicates += count;
        }
        for (const auto& [would, count] : summary.observed) stats.observed.push_back({name, would, count});
        for (const auto& [key, count] : summary.keys)
            if (key.size() >= 16) stats.keys.push_back({name, key.substr(16), key.substr(0, 16), {}, count});
    }
    std::stable_sort(stats.operations.begin(), stats.operations.end(),
                     [](const auto& a, const auto& b) { return a.counts.requests() > b.counts.requests(); });
    for (auto& [caller, sum] : callers) stats.callers.push_back(std::move(sum));
    admin::keep_top(stats.callers);
    admin::keep_top(stats.keys);
    if (auto added = admin::add_keys(*state_, *fleet, stats.keys); !added) return std::move(added).error();
    auto anomalies = admin::find_anomalies(notes, stats.to, counts);
    if (!anomalies) return std::move(anomalies).error();
    stats.anomalies = *std::move(anomalies);
    return stats;
}

Result<std::vector<OperationInfo>> Admin::operations() const {
    const auto fleet = state_->fleet();
    if (!fleet) return fleet.error();
    auto day = fleet->has_notes ? admin::add_up_range(state_->notes(), std::chrono::hours(24), runtime::wall_clock(),
                                                      [](const std::string&) { return true; })
                                : admin::Totals{};
    if (!day) return std::move(day).error();
    std::vector<OperationInfo> all;
    for (const auto& [name, note] : fleet->operations) {
        OperationInfo& info = all.emplace_back(note.info);
        const runtime::OperationSummary& summary = day->operations[name];
        info.counts = summary.counts;
        info.lease = telemetry::advise_lease(summary.handler_durations(), info.lease.lease);
        info.lease.operation = config::without_service(name);
    }
    return all;
}

}  // namespace nebis
