// SPDX-License-Identifier: Apache-2.0
#include "runtime/reporting/summarizer.hpp"

#include "base/digest.hpp"
#include "base/owner_id.hpp"
#include "telemetry/log.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

/// Returns how much a counter has grown beyond `seen`, and raises `seen` to it.
std::uint64_t growth(std::uint64_t& seen, std::uint64_t now) { return now > seen ? now - std::exchange(seen, now) : 0; }

OperationSummary counted_since(OperationSummary& seen, telemetry::OperationMetrics& metrics) {
    using Outcome = telemetry::RequestOutcome;
    const auto sum = [&](auto... outcomes) { return (metrics.requests[outcomes].value() + ...); };
    const std::uint64_t fresh_unknown = metrics.fresh_unknown.value();  // first, because it is counted last
    OperationSummary added;
    RequestCounts &counts = added.counts, &before = seen.counts;
    // An observed request counts as what it would have been. It is counted before it is among the unprotected ones.
    using telemetry::Would;
    const std::uint64_t others =
        sum(Outcome::unavailable, Outcome::refused, Outcome::unprotected) + metrics.observed_elsewhere.value();
    std::uint64_t moved = 0;
    const auto would = [&](auto... kinds) {
        const std::uint64_t count = (metrics.observed[kinds].value() + ...);
        moved += count;
        return count;
    };
    counts.fresh =
        growth(before.fresh, std::max(sum(Outcome::fresh), fresh_unknown) - fresh_unknown + would(Would::run));
    counts.replays = growth(before.replays,
                            sum(Outcome::replayed, Outcome::duplicate) + would(Would::replay, Would::refuse_duplicate));
    counts.in_progress = growth(before.in_progress, sum(Outcome::in_progress) + would(Would::refuse_in_progress));
    counts.mismatches =
        growth(before.mismatches, sum(Outcome::mismatch) + would(Would::refuse_mismatch, Would::refuse_credential));
    counts.unknown = growth(before.unknown, sum(Outcome::outcome_unknown, Outcome::fenced_off) + fresh_unknown +
                                                would(Would::refuse_unknown));
    counts.other = growth(before.other, std::max(others, moved) - moved);
    for (std::uint8_t i = 0; i < static_cast<std::uint8_t>(Would::count_); ++i) {
        const std::uint64_t total = metrics.observed[Would{i}].value();
        if (total == 0) continue;
        const std::string word(telemetry::word_of(Would{i}));
        if (const std::uint64_t more = growth(seen.observed[word], total)) added.observed[word] = more;
    }
    const std::span<const telemetry::Histogram> histograms = metrics.handler_duration;
    for (std::size_t i = 0; i < added.handler_buckets.size(); ++i) {
        std::uint64_t total = 0;
        for (const telemetry::Histogram& histogram : histograms) total += histogram.bucket(i);
        added.handler_buckets[i] = growth(seen.handler_buckets[i], total);
    }
    for (const auto& [trace_id, count] : metrics.duplicates.take()) {
        added.callers[count.caller] += count.duplicates;
        added.keys[telemetry::key_hash(trace_id) + count.caller] += count.duplicates;
    }
    return added;
}

}  // namespace

Summarizer::Summarizer() : writer_(base::to_hex(base::new_owner_id().bytes).substr(0, 16)) {}

void Summarizer::collect(const std::string& operation, telemetry::OperationMetrics& metrics, StoreMillis now) {
    constexpr std::size_t top_in_memory = 200, max_ended = 120;
    OperationSummary added = counted_since(seen_[operation], metrics);
    if (added.counts.requests() == 0 && added.keys.empty() && added.observed.empty() &&
        added.handler_buckets == OperationSummary().handler_buckets)
        return;
    added.trim(top_in_memory);
    for (std::size_t i = 0; i < current_.size(); ++i) {
        Current& current = current_[i];
        // A clock that steps back must not start an earlier period again: that would overwrite its note.
        if (const StoreMillis start = summary_periods[i].start(now); start > current.start) {
            if (ended_.size() == max_ended) ended_.erase(ended_.begin());
            if (current.changed)
                ended_.push_back(write_summary(summary_periods[i], current.start, writer_, current.summary));
            current = {start, {}, false};
        }
        OperationSummary& total = current.summary[operation];
        total.add(added);
        total.trim(top_in_memory);
        current.changed = true;
    }
}

std::vector<Note> Summarizer::unwritten() const {
    std::vector<Note> notes = ended_;
    for (std::size_t i = 0; i < current_.size(); ++i)
        if (current_[i].changed)
            notes.push_back(write_summary(summary_periods[i], current_[i].start, writer_, current_[i].summary));
    return notes;
}

void Summarizer::mark_written() {
    ended_.clear();
    for (Current& current : current_) current.changed = false;
}

}  // namespace nebis::runtime
