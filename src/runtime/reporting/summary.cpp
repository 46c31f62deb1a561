// SPDX-License-Identifier: Apache-2.0
#include "runtime/reporting/summary.hpp"

#include "base/json_writer.hpp"
#include "base/number.hpp"
#include "runtime/reporting/json_fields.hpp"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

namespace nebis {
namespace {

constexpr std::pair<std::string_view, std::uint64_t RequestCounts::*> count_fields[] = {
    {"fresh", &RequestCounts::fresh},
    {"replays", &RequestCounts::replays},
    {"in_progress", &RequestCounts::in_progress},
    {"mismatches", &RequestCounts::mismatches},
    {"unknown", &RequestCounts::unknown},
    {"other", &RequestCounts::other}};

}  // namespace

RequestCounts& RequestCounts::operator+=(const RequestCounts& more) noexcept {
    for (const auto& [name, field] : count_fields) this->*field += more.*field;
    return *this;
}

namespace runtime {
namespace {

using Tally = std::map<std::string, std::uint64_t>;
constexpr std::size_t time_digits = 14;

void keep_largest(Tally& tally, std::size_t top) {
    if (tally.size() <= top) return;
    std::vector<std::pair<std::string, std::uint64_t>> all(tally.begin(), tally.end());
    const auto end = all.begin() + static_cast<std::ptrdiff_t>(top);
    std::nth_element(all.begin(), end, all.end(), [](const auto& a, const auto& b) { return a.second > b.second; });
    tally = Tally(all.begin(), end);
}

std::string tally_json(const Tally& tally) {
    base::JsonObject json;
    for (const auto& [name, count] : tally) json.number(name, count);
    return json.str();
}

Tally read_tally(const boost::json::value& json) {
    Tally tally;
    if (json.is_object())
        for (const auto& entry : json.get_object()) tally[std::string(entry.key())] = note_json::count(entry.value());
    return tally;
}

std::string summary_json(Summary summary, std::size_t top) {
    base::JsonObject all;
    for (auto& [operation, one] : summary) {
        one.trim(top);
        base::JsonObject json;
        for (const auto& [name, field] : count_fields) json.number(name, one.counts.*field);
        json.array("handler", one.handler_buckets, [](std::uint64_t count) { return std::to_string(count); });
        if (!one.observed.empty()) json.raw("observed", tally_json(one.observed));
        all.raw(operation, json.raw("callers", tally_json(one.callers)).raw("keys", tally_json(one.keys)).str());
    }
    return all.str();
}

}  // namespace

void OperationSummary::add(const OperationSummary& more) {
    counts += more.counts;
    for (std::size_t i = 0; i < handler_buckets.size(); ++i) handler_buckets[i] += more.handler_buckets[i];
    for (const auto& [name, count] : more.callers) callers[name] += count;
    for (const auto& [name, count] : more.keys) keys[name] += count;
    for (const auto& [name, count] : more.observed) observed[name] += count;
}

void OperationSummary::trim(std::size_t top) {
    keep_largest(callers, top);
    keep_largest(keys, top);
}

telemetry::Cumulative OperationSummary::handler_durations() const {
    const auto& bounds = telemetry::Histogram::bounds;
    telemetry::Cumulative durations;
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < bounds.size(); ++i)
        durations[static_cast<double>(bounds[i]) / 1e9] = sum += handler_buckets[i];
    durations[std::numeric_limits<double>::infinity()] = sum + handler_buckets.back();
    return durations;
}

std::string summary_name(StoreMillis start, std::string_view writer) {
    const std::string digits = std::to_string(std::max<StoreMillis>(start, 0));
    return std::string(time_digits - std::min(time_digits, digits.size()), '0')
        .append(digits)
        .append("/")
        .append(writer);
}

StoreMillis summary_start(const Note& note) {
    return base::parse_number<StoreMillis>(std::string_view(note.name).substr(0, time_digits)).value_or(0);
}

Note write_summary(const SummaryPeriod& period, StoreMillis start, std::string_view writer, const Summary& summary) {
    constexpr std::size_t max_bytes = 512 * 1024;
    std::string json = summary_json(summary, period.top);
    for (std::size_t top = period.top; json.size() > max_bytes && top > 0;) json = summary_json(summary, top /= 4);
    return {std::string(period.topic), summary_name(start, writer), std::move(json), period.keep.count()};
}

Summary read_summary(const Note& note) {
    Summary summary;
    const auto all = note_json::parse(note.text);
    if (!all.is_object()) return summary;
    for (const auto& entry : all.get_object()) {
        const auto& json = entry.value();
        OperationSummary& one = summary[std::string(entry.key())];
        for (const auto& [name, field] : count_fields) one.counts.*field = note_json::count(json, name);
        const auto& buckets = note_json::items(json, "handler");
        for (std::size_t i = 0; i < std::min(buckets.size(), one.handler_buckets.size()); ++i)
            one.handler_buckets[i] = note_json::count(buckets[i]);
        one.callers = read_tally(note_json::member(json, "callers"));
        one.keys = read_tally(note_json::member(json, "keys"));
        one.observed = read_tally(note_json::member(json, "observed"));
    }
    return summary;
}

}  // namespace runtime
}  // namespace nebis
