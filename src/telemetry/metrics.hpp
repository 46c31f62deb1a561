// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "nebis/store.hpp"
#include "telemetry/duplicate_counter.hpp"
#include "telemetry/instruments.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace prometheus {
struct MetricFamily;
}

/// The metrics of Nebis. Their names, labels and help texts are in the table in metrics.cpp.
namespace nebis {
class Operation;
}

namespace nebis::telemetry {

/// Label `outcome`: those of `Outcome` in the same order, and `unprotected` for requests that ran without protection.
enum class RequestOutcome : std::uint8_t {
    fresh,
    replayed,
    in_progress,
    mismatch,
    outcome_unknown,
    duplicate,
    fenced_off,
    unavailable,
    refused,
    unprotected,
    count_,
};
/// Label `result` of handlers: how the attempt ended.
enum class HandlerResult : std::uint8_t { success, rejected, fail, unknown, count_ };
/// Label `state`: the status of the existing record that a begin found. In the order of RecordStatus.
enum class ConflictState : std::uint8_t { processing, success, fail, rejected, unknown, marked, expired, count_ };
/// Label `to`: what recovery did with a record whose lease had expired.
enum class RecoveredTo : std::uint8_t { unknown, retry, done, count_ };
/// Label `resolved`: how a write whose reply was lost turned out.
enum class Resolved : std::uint8_t { applied, not_applied, unresolved, count_ };
enum class Renewal : std::uint8_t { renewed, locked, lost, failed, count_ };
enum class CacheResult : std::uint8_t { hit, miss, other_request, unreadable, count_ };
/// Label `would` of observe mode: what enforcement would have done.
enum class Would : std::uint8_t {
    run,
    replay,
    refuse_in_progress,
    refuse_mismatch,
    refuse_unknown,
    refuse_duplicate,
    refuse_key,
    refuse_credential,
    refuse_caller,
    refuse_request,
    refuse_quota,
    refuse_unavailable,
    count_
};
std::string_view word_of(Would would) noexcept;
/// Label `decision` of the quota on new keys. `known` means that the key was not new, and so was not counted.
enum class QuotaDecision : std::uint8_t { counted, known, refused, count_ };
/// Label `decision` of the filter in front of the lock service.
enum class FilterDecision : std::uint8_t { skipped, asked, count_ };
enum class StoreOp : std::uint8_t { begin, finish, renew, find, recover, clean, enter, leave, other, count_ };
enum class StoreResult : std::uint8_t { ok, unavailable, maybe_applied, failed, count_ };
enum class BreakerState : std::uint8_t { closed, half_open, open };
enum class Part : std::uint8_t { request, response, count_ };

/// The metrics of one operation. A reference to them is valid as long as their `Metrics`.
struct OperationMetrics {
    By<RequestOutcome, WideCounter> requests;
    By<RequestOutcome, Histogram> request_duration;  ///< Excludes the handler and waiting for another attempt.
    By<HandlerResult, Histogram> handler_duration;
    WideCounter joined;  ///< Duplicates answered by this process without any I/O.
    Counter inserts;
    By<ConflictState> conflicts;
    By<RecoveredTo> recoveries;
    Counter takeovers;
    Counter resumes;
    Counter fenced_off;
    Counter finish_failures;
    Counter give_backs;
    Counter fail_open;
    Counter tombstones;
    Counter damaged;
    Counter keyless;  ///< Requests that ran without a key (`key-required: false`).
    By<Would> observed;
    By<QuotaDecision> quota;
    By<FilterDecision, WideCounter> filter;
    By<Part> stored_bytes;
    Gauge waiting;
    Gauge in_flight;
    Gauge lease_millis;  ///< The configured lease; 0 until the operation is registered.
    // These cover all instances, because they are read from the record table.
    Reading processing_records;
    Reading unknown_records;
    Reading abandoned_records;
    Reading unfinished_records;
    Reading standing_records;
    Reading released_records;
    Reading oldest_unfinished_millis;
    Reading oldest_processing_millis;
    Reading oldest_unknown_millis;
    // For summaries only.
    Counter fresh_unknown;       ///< `fresh` requests whose attempt ended without a known outcome.
    Counter observed_elsewhere;  ///< Those of `observed` that never reached the engine.
    DuplicateCounter duplicates;

    /// Counts one answered request. Omit the duration where reading the clock would cost more than the answer.
    void answered(const Answer& answer) noexcept { requests[outcome_of(answer)].add(); }
    void answered(const Answer& answer, Histogram::Nanoseconds duration) noexcept {
        const auto outcome = outcome_of(answer);
        requests[outcome].add();
        request_duration[outcome].observe(duration);
    }
    static RequestOutcome outcome_of(const Answer& answer) noexcept {
        return answer.unprotected ? RequestOutcome::unprotected : static_cast<RequestOutcome>(answer.outcome);
    }
};

/// Defined in runtime/engine/engine.cpp.
OperationMetrics& metrics_of(const Operation& operation) noexcept;

/// Everything counted for one store or lock service.
struct StoreMetrics {
    By<StoreOp, By<StoreResult, Histogram>> ops;
    By<StoreOp> batched;  ///< Requests sent. Divide by the count of `ops` to get the batch size.
    By<Resolved> ambiguous;
    Histogram pool_wait;
    Counter overloaded;  ///< Requests refused because too many were waiting.
    Counter cleaned;
    // Updated at each scrape.
    Gauge queue_depth;
    Gauge sessions_busy;
    Gauge sessions_idle;
    Gauge breaker;              ///< A BreakerState.
    Reading clock_skew_millis;  ///< This machine's clock minus the store's.
    Reading cleanup_lag_millis;
};

/// The metrics of the whole instance.
struct InstanceMetrics {
    By<Renewal> renewals;
    Histogram lease_margin;  ///< Time left on a lease when it was renewed.
    Histogram lock_wait;
    By<CacheResult> local_cache;
    By<CacheResult> gate_cache;
    Counter log_dropped;
    WideCounter search_skipped;
    Counter report_failures;
    Reading canary_success;
    Reading canary_time;  ///< The canary's last run, in milliseconds since the Unix epoch.
};

/// One row of the table of metrics.
struct MetricRow {
    std::string_view name;
    std::string_view type;    ///< counter, gauge, histogram
    std::string_view labels;  ///< "operation, outcome"
    std::string_view help;
};
std::span<const MetricRow> metric_table();

/// **Threads**: safe. **Lifetime**: returned references are valid as long as this object.
class Metrics {
public:
    explicit Metrics(std::string version = {}, std::string instance = {});
    ~Metrics();

    /// The metrics of an operation. The first call creates them, so that scrapes show counters from 0. This takes a
    /// mutex, so call it once and keep the reference.
    OperationMetrics& operation(std::string_view name);
    /// The counters of a store or lock service, by data source name ("primary", "lock").
    StoreMetrics& store(std::string_view name);
    InstanceMetrics& instance() noexcept;

    std::vector<prometheus::MetricFamily> families() const;
    /// Prometheus text format.
    std::string text() const;

    struct State;

private:
    std::unique_ptr<State> state_;
};

}  // namespace nebis::telemetry
