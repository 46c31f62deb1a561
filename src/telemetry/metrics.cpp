// SPDX-License-Identifier: Apache-2.0
#include "telemetry/metrics.hpp"

#include "telemetry/consumer_metrics.hpp"
#include "telemetry/lease_rule.hpp"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <functional>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

namespace nebis::telemetry {

/// What `Metrics::operation` allocates.
struct OperationEntry : OperationMetrics {
    std::atomic<bool> consumes{false};
    ConsumerMetrics consumer;
};

struct Metrics::State {
    std::string version;
    std::string instance_name;
    InstanceMetrics instance;
    mutable std::mutex mutex;  // guards the maps, but not the metrics in them
    std::map<std::string, std::unique_ptr<OperationEntry>, std::less<>> operations;
    std::map<std::string, std::unique_ptr<StoreMetrics>, std::less<>> stores;
};

namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;
using State = Metrics::State;

template <class E>
using Words = std::array<std::string_view, static_cast<std::size_t>(E::count_)>;

constexpr Words<RequestOutcome> outcome_words{"fresh",     "replayed",   "in_progress", "mismatch", "outcome_unknown",
                                              "duplicate", "fenced_off", "unavailable", "refused",  "unprotected"};
constexpr Words<HandlerResult> handler_words{"success", "rejected", "fail", "unknown"};
constexpr Words<ConflictState> state_words{"processing", "success", "fail", "rejected", "unknown", "marked", "expired"};
constexpr Words<RecoveredTo> recovered_words{"unknown", "retry", "done"};
constexpr Words<Resolved> resolved_words{"applied", "not_applied", "unresolved"};
constexpr Words<Renewal> renewal_words{"renewed", "locked", "lost", "failed"};
constexpr Words<CacheResult> cache_words{"hit", "miss", "other_request", "unreadable"};
constexpr Words<Would> would_words{"run",
                                   "replay",
                                   "refuse_in_progress",
                                   "refuse_mismatch",
                                   "refuse_unknown",
                                   "refuse_duplicate",
                                   "refuse_key",
                                   "refuse_credential",
                                   "refuse_caller",
                                   "refuse_request",
                                   "refuse_quota",
                                   "refuse_unavailable"};
constexpr Words<QuotaDecision> quota_words{"counted", "known", "refused"};
constexpr Words<FilterDecision> filter_words{"skipped", "asked"};
constexpr Words<StoreOp> op_words{"begin", "finish", "renew", "find", "recover", "clean", "enter", "leave", "other"};
constexpr Words<StoreResult> result_words{"ok", "unavailable", "maybe_applied", "failed"};
constexpr Words<MessageAction> action_words{"acknowledged", "retried", "parked"};
constexpr Words<Part> part_words{"request", "response"};

static_assert(static_cast<int>(RequestOutcome::fresh) == static_cast<int>(Outcome::fresh) &&
              static_cast<int>(RequestOutcome::fenced_off) == static_cast<int>(Outcome::fenced_off) &&
              static_cast<int>(RequestOutcome::refused) == static_cast<int>(Outcome::refused));
static_assert(static_cast<int>(ConflictState::fail) == static_cast<int>(RecordStatus::fail) &&
              static_cast<int>(ConflictState::marked) == static_cast<int>(RecordStatus::marked));

// ---- samples

using LabelList = std::vector<ClientMetric::Label>;

LabelList with(LabelList labels, std::string name, std::string_view value) {
    labels.push_back({std::move(name), std::string(value)});
    return labels;
}

double seconds(std::int64_t nanoseconds) { return static_cast<double>(nanoseconds) / 1e9; }

void sample(MetricFamily& family, LabelList labels, double value) {
    auto& metric = family.metric.emplace_back();
    metric.label = std::move(labels);
    if (family.type == MetricType::Counter) {
        metric.counter.value = value;
    } else {
        metric.gauge.value = value;
    }
}
void sample(MetricFamily& family, LabelList labels, const Counter& counter) {
    sample(family, std::move(labels), static_cast<double>(counter.value()));
}
void sample(MetricFamily& family, LabelList labels, const WideCounter& counter) {
    sample(family, std::move(labels), static_cast<double>(counter.value()));
}
void sample(MetricFamily& family, LabelList labels, const Gauge& gauge) {
    sample(family, std::move(labels), static_cast<double>(gauge.value()));
}

void sample(MetricFamily& family, LabelList labels, const Reading& reading) {
    if (const auto value = reading.value()) sample(family, std::move(labels), static_cast<double>(*value));
}
void sample_millis(MetricFamily& family, LabelList labels, const Reading& reading) {
    if (const auto value = reading.value()) sample(family, std::move(labels), static_cast<double>(*value) / 1e3);
}

void sample(MetricFamily& family, LabelList labels, const Histogram& histogram) {
    auto& metric = family.metric.emplace_back();
    metric.label = std::move(labels);
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < Histogram::bounds.size(); ++i) {
        count += histogram.bucket(i);
        metric.histogram.bucket.push_back({count, seconds(Histogram::bounds[i])});
    }
    count += histogram.bucket(Histogram::bounds.size());
    metric.histogram.bucket.push_back({count, std::numeric_limits<double>::infinity()});
    // The count is the sum of the buckets just read, so that they agree even under load.
    metric.histogram.sample_count = count;
    metric.histogram.sample_sum = seconds(histogram.sum().count());
}

template <class E, class Instrument>
void sample_by(MetricFamily& family, const LabelList& labels, const std::string& label, const Words<E>& words,
               const By<E, Instrument>& all) {
    for (std::size_t i = 0; i < words.size(); ++i)
        sample(family, with(labels, label, words[i]), all[static_cast<E>(i)]);
}

template <class Get>
auto per_operation(Get get) {
    return [get](const State& state, MetricFamily& family) {
        for (const auto& [name, metrics] : state.operations) get(family, LabelList{{"operation", name}}, *metrics);
    };
}

template <class Get>
auto per_store(Get get) {
    return [get](const State& state, MetricFamily& family) {
        for (const auto& [name, metrics] : state.stores) get(family, LabelList{{"store", name}}, *metrics);
    };
}

template <class Field>
auto operation_field(Field OperationMetrics::*field) {
    return per_operation([field](MetricFamily& family, LabelList labels, const OperationMetrics& m) {
        sample(family, std::move(labels), m.*field);
    });
}

template <class E, class Instrument>
auto operation_field(By<E, Instrument> OperationMetrics::*field, std::string label, const Words<E>& words) {
    return per_operation([field, label = std::move(label), &words](MetricFamily& family, const LabelList& labels,
                                                                   const OperationMetrics& m) {
        sample_by(family, labels, label, words, m.*field);
    });
}

template <class Field>
auto store_field(Field StoreMetrics::*field) {
    return per_store([field](MetricFamily& family, LabelList labels, const StoreMetrics& m) {
        sample(family, std::move(labels), m.*field);
    });
}

auto operation_millis(Reading OperationMetrics::*field) {
    return per_operation([field](MetricFamily& family, LabelList labels, const OperationMetrics& m) {
        sample_millis(family, std::move(labels), m.*field);
    });
}
auto store_millis(Reading StoreMetrics::*field) {
    return per_store([field](MetricFamily& family, LabelList labels, const StoreMetrics& m) {
        sample_millis(family, std::move(labels), m.*field);
    });
}

std::chrono::milliseconds lease_of(const OperationMetrics& m) {
    return std::chrono::milliseconds(m.lease_millis.value());
}
double seconds(std::chrono::milliseconds duration) { return static_cast<double>(duration.count()) / 1e3; }

// ---- the table

struct Row {
    MetricRow shown;
    MetricType type;
    std::function<void(const State&, MetricFamily&)> collect;
};

Row counter(std::string_view name, std::string_view labels, std::string_view help,
            std::function<void(const State&, MetricFamily&)> collect) {
    return {{name, "counter", labels, help}, MetricType::Counter, std::move(collect)};
}
Row gauge(std::string_view name, std::string_view labels, std::string_view help,
          std::function<void(const State&, MetricFamily&)> collect) {
    return {{name, "gauge", labels, help}, MetricType::Gauge, std::move(collect)};
}
Row histogram(std::string_view name, std::string_view labels, std::string_view help,
              std::function<void(const State&, MetricFamily&)> collect) {
    return {{name, "histogram", labels, help}, MetricType::Histogram, std::move(collect)};
}

std::vector<Row> operation_rows() {
    using O = OperationMetrics;
    return {
        counter("nebis_requests_total", "operation, outcome", "Requests answered.",
                operation_field(&O::requests, "outcome", outcome_words)),
        histogram("nebis_request_duration_seconds", "operation, outcome",
                  "Time spent in Nebis, excluding the handler and waiting for another attempt. Responses from memory "
                  "are not timed.",
                  operation_field(&O::request_duration, "outcome", outcome_words)),
        histogram("nebis_handler_duration_seconds", "operation, result",
                  "Time spent in the handler. Three times the p99 is a good lease.",
                  operation_field(&O::handler_duration, "result", handler_words)),
        counter("nebis_joined_total", "operation",
                "Duplicates answered from an attempt in the same process, without any I/O.",
                operation_field(&O::joined)),
        counter("nebis_record_inserts_total", "operation", "Records inserted: keys seen for the first time.",
                operation_field(&O::inserts)),
        counter("nebis_record_conflicts_total", "operation, state",
                "Requests that found an existing record, by its state. An expired record is past its retention, so the "
                "key runs as new. A sudden rise or a drop to zero suggests a wrong key rule.",
                operation_field(&O::conflicts, "state", state_words)),
        counter("nebis_recoveries_total", "operation, to",
                "Records recovered after their lease expired. A rise means that the lease is too short or that "
                "instances are crashing.",
                operation_field(&O::recoveries, "to", recovered_words)),
        counter("nebis_takeovers_total", "operation", "Attempts that took over a record from an earlier attempt.",
                operation_field(&O::takeovers)),
        counter("nebis_resumes_total", "operation", "Attempts that continued an unfinished request with steps.",
                operation_field(&O::resumes)),
        counter("nebis_fenced_off_total", "operation",
                "Attempts whose result was not recorded because another attempt had taken over.",
                operation_field(&O::fenced_off)),
        counter("nebis_finish_failures_total", "operation",
                "Results that could not be recorded immediately. The caller still received the handler's response.",
                operation_field(&O::finish_failures)),
        counter("nebis_give_backs_total", "operation", "Claims released because the handler never started.",
                operation_field(&O::give_backs)),
        counter("nebis_fail_open_total", "operation", "Requests that continued without the lock service.",
                operation_field(&O::fail_open)),
        counter("nebis_tombstones_total", "operation", "Responses that were too large to store.",
                operation_field(&O::tombstones)),
        counter("nebis_damaged_records_total", "operation",
                "Requests rejected without execution because their record is damaged. An operator must repair or purge "
                "the record.",
                operation_field(&O::damaged)),
        counter("nebis_keyless_total", "operation",
                "Requests without a key that ran unprotected (key-required: false).", operation_field(&O::keyless)),
        counter("nebis_observed_total", "operation, would", "Observe mode: what enforcement would have done.",
                operation_field(&O::observed, "would", would_words)),
        counter("nebis_quota_total", "operation, decision",
                "Decisions of the quota on new keys: counted, allowed because the key was known, or rejected with 429.",
                operation_field(&O::quota, "decision", quota_words)),
        counter("nebis_flood_filter_total", "operation, decision",
                "Decisions of the key filter: new keys, which skipped the lock service, and possibly known keys, which "
                "used it.",
                operation_field(&O::filter, "decision", filter_words)),
        counter("nebis_stored_bytes_total", "operation, part",
                "Bytes of bodies written to records, before they are sealed.",
                operation_field(&O::stored_bytes, "part", part_words)),
        gauge("nebis_processing_records", "operation",
              "PROCESSING records of all instances, counted periodically, up to 10000 per table. Every instance "
              "reports the same number, so aggregate with max.",
              operation_field(&O::processing_records)),
        gauge("nebis_unknown_records", "operation",
              "UNKNOWN records that hold their keys until they are settled, counted like nebis_processing_records.",
              operation_field(&O::unknown_records)),
        gauge("nebis_abandoned_records", "operation",
              "Those of nebis_processing_records whose lease has ended, as after a crash. They can be settled before "
              "recovery makes them UNKNOWN.",
              operation_field(&O::abandoned_records)),
        gauge("nebis_unfinished_records", "operation",
              "Requests with steps that wait for a retry, counted like nebis_processing_records. They are not among "
              "nebis_unknown_records.",
              operation_field(&O::unfinished_records)),
        gauge("nebis_standing_records", "operation",
              "Requests that have failed while an effect of their steps stands, and that no operator has acknowledged. "
              "They are counted like nebis_processing_records.",
              operation_field(&O::standing_records)),
        gauge(
            "nebis_released_records", "operation",
            "UNKNOWN records whose retry runs, because of on-unknown: retry, a window or unknown-retention-hours. They "
            "are counted like nebis_processing_records, and are not among nebis_unknown_records.",
            operation_field(&O::released_records)),
        gauge("nebis_oldest_unfinished_age_seconds", "operation",
              "Time since the last attempt of the oldest unfinished request when the records were last counted.",
              operation_millis(&O::oldest_unfinished_millis)),
        gauge("nebis_oldest_processing_age_seconds", "operation",
              "Age of the oldest attempt that was in progress when the records were last counted.",
              operation_millis(&O::oldest_processing_millis)),
        gauge("nebis_oldest_unknown_age_seconds", "operation",
              "Age of the oldest attempt with an unknown outcome when the records were last counted.",
              operation_millis(&O::oldest_unknown_millis)),
        gauge("nebis_waiting_duplicates", "operation", "Duplicates waiting in this process for another attempt.",
              operation_field(&O::waiting)),
        gauge("nebis_attempts_in_flight", "operation", "Handlers running in this process.",
              operation_field(&O::in_flight)),
        gauge("nebis_lease_seconds", "operation", "The lease as configured (lock-expire-millis).",
              per_operation([](MetricFamily& family, LabelList labels, const O& m) {
                  sample(family, std::move(labels), seconds(lease_of(m)));
              })),
        gauge("nebis_lease_advised_seconds", "operation",
              "Three times the p99 of the handler duration since start-up, at least 5; 0 until 100 handlers have run. "
              "A lease below this value is too short.",
              per_operation([](MetricFamily& family, LabelList labels, const O& m) {
                  const auto advice = advise_lease(cumulative(m.handler_duration), lease_of(m));
                  sample(family, std::move(labels), seconds(advice.advised));
              })),
    };
}

template <class Get>
auto per_consumer(Get get) {
    return per_operation([get](MetricFamily& family, const LabelList& labels, const OperationEntry& entry) {
        if (entry.consumes) get(family, labels, entry.consumer);
    });
}

std::vector<Row> consumer_rows() {
    using C = ConsumerMetrics;
    const auto field = [](auto member) {
        return per_consumer(
            [member](MetricFamily& family, const LabelList& labels, const C& m) { sample(family, labels, m.*member); });
    };
    return {
        counter("nebis_messages_total", "operation, action",
                "Messages that a consumer acknowledged, delayed for a retry, or parked as dead letters.",
                per_consumer([](MetricFamily& family, const LabelList& labels, const C& m) {
                    sample_by(family, labels, "action", action_words, m.messages);
                })),
        gauge("nebis_messages_held", "operation", "Messages that consumers have received and not yet finished.",
              field(&C::held)),
        gauge("nebis_consumers_connected", "operation", "Consumers that are connected to their broker.",
              field(&C::connected)),
        gauge("nebis_consumers_paused", "operation",
              "Consumers that try only single messages, because their handler keeps failing.", field(&C::paused)),
        counter("nebis_broker_errors_total", "operation", "Lost connections and failed calls to a broker.",
                field(&C::broker_errors)),
    };
}

std::vector<Row> store_rows() {
    using S = StoreMetrics;
    return {
        histogram("nebis_store_op_duration_seconds", "store, op, result",
                  "Duration of round trips to a store or lock service. Each round trip carries one batch.",
                  per_store([](MetricFamily& family, const LabelList& labels, const StoreMetrics& m) {
                      for (std::size_t i = 0; i < op_words.size(); ++i) {
                          sample_by(family, with(labels, "op", op_words[i]), "result", result_words,
                                    m.ops[static_cast<StoreOp>(i)]);
                      }
                  })),
        counter("nebis_store_batched_requests_total", "store, op",
                "Requests sent in batches to a store or lock service.",
                per_store([](MetricFamily& family, const LabelList& labels, const StoreMetrics& m) {
                    sample_by(family, labels, "op", op_words, m.batched);
                })),
        counter("nebis_ambiguous_writes_total", "store, resolved",
                "Writes whose reply was lost, by the result of reading the record back.",
                per_store([](MetricFamily& family, const LabelList& labels, const StoreMetrics& m) {
                    sample_by(family, labels, "resolved", resolved_words, m.ambiguous);
                })),
        counter("nebis_overloaded_total", "store",
                "Requests rejected because the queue was full or no connection for an atomic handler became available.",
                store_field(&S::overloaded)),
        gauge("nebis_queue_depth", "store", "Requests waiting for a batch.", store_field(&S::queue_depth)),
        histogram("nebis_pool_wait_seconds", "store", "Time that requests waited for a connection.",
                  store_field(&S::pool_wait)),
        gauge("nebis_pool_connections", "store, state",
              "Connections used for batches, by state. Connections of atomic handlers are not included.",
              per_store([](MetricFamily& family, const LabelList& labels, const StoreMetrics& m) {
                  sample(family, with(labels, "state", "busy"), m.sessions_busy);
                  sample(family, with(labels, "state", "idle"), m.sessions_idle);
              })),
        gauge("nebis_breaker_state", "store",
              "Circuit breaker state: 0 closed, 1 half open (one trial request), 2 open.", store_field(&S::breaker)),
        counter("nebis_cleanup_deleted_total", "store", "Expired records deleted.", store_field(&S::cleaned)),
        gauge("nebis_cleanup_lag_seconds", "store",
              "How long the oldest remaining record had been due for clean-up when the records were last counted.",
              store_millis(&S::cleanup_lag_millis)),
        gauge("nebis_clock_skew_seconds", "store",
              "This machine's clock minus the store's clock, measured at the last reply.",
              store_millis(&S::clock_skew_millis)),
    };
}

std::vector<Row> instance_rows() {
    return {
        counter("nebis_lease_renewals_total", "result",
                "Lease renewals, by result. The result locked means that the owner's transaction holds the row.",
                [](const State& state, MetricFamily& family) {
                    sample_by(family, {}, "result", renewal_words, state.instance.renewals);
                }),
        histogram("nebis_lease_margin_seconds", "", "Time left on a lease when it was renewed.",
                  [](const State& state, MetricFamily& family) { sample(family, {}, state.instance.lease_margin); }),
        histogram("nebis_lock_wait_seconds", "",
                  "Time that requests waited for the lock service, including queueing and the round trip.",
                  [](const State& state, MetricFamily& family) { sample(family, {}, state.instance.lock_wait); }),
        counter("nebis_result_cache_total", "cache, result",
                "Look-ups of finished results, in this process and in the lock service.",
                [](const State& state, MetricFamily& family) {
                    sample_by(family, {{"cache", "local"}}, "result", cache_words, state.instance.local_cache);
                    sample_by(family, {{"cache", "gate"}}, "result", cache_words, state.instance.gate_cache);
                }),
        counter("nebis_log_dropped_total", "", "Log lines dropped because the log could not keep up.",
                [](const State& state, MetricFamily& family) { sample(family, {}, state.instance.log_dropped); }),
        counter("nebis_search_skipped_total", "",
                "New records left out of the search index because it could not keep up. A search finds them by reading "
                "the table.",
                [](const State& state, MetricFamily& family) { sample(family, {}, state.instance.search_skipped); }),
        counter("nebis_report_failures_total", "", "Failures to store summaries, search entries and notes.",
                [](const State& state, MetricFamily& family) { sample(family, {}, state.instance.report_failures); }),
        gauge("nebis_canary_replay_success", "",
              "1 if the canary's last duplicate got the first response, else 0. Absent while the canary is off.",
              [](const State& state, MetricFamily& family) { sample(family, {}, state.instance.canary_success); }),
        gauge("nebis_canary_age_seconds", "", "Time since the canary last ran. Absent while the canary is off.",
              [](const State& state, MetricFamily& family) {
                  const auto now = std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now());
                  if (const auto time = state.instance.canary_time.value())
                      sample(family, {}, seconds(now.time_since_epoch() - std::chrono::milliseconds(*time)));
              }),
        gauge("nebis_build_info", "version, instance", "Always 1.",
              [](const State& state, MetricFamily& family) {
                  sample(family, {{"version", state.version}, {"instance", state.instance_name}}, 1.0);
              }),
    };
}

const std::vector<Row>& all_rows() {
    static const std::vector<Row> all = [] {
        std::vector<Row> joined;
        for (auto part : {operation_rows(), consumer_rows(), store_rows(), instance_rows()})
            joined.insert(joined.end(), part.begin(), part.end());
        return joined;
    }();
    return all;
}

template <class Map>
auto& find_or_make(std::mutex& mutex, Map& map, std::string_view name) {
    const std::lock_guard lock(mutex);
    const auto found = map.find(name);
    if (found != map.end()) return *found->second;
    return *map.emplace(std::string(name), std::make_unique<typename Map::mapped_type::element_type>()).first->second;
}

}  // namespace

std::span<const MetricRow> metric_table() {
    static const std::vector<MetricRow> shown = [] {
        std::vector<MetricRow> out;
        for (const auto& row : all_rows()) out.push_back(row.shown);
        return out;
    }();
    return shown;
}

Metrics::Metrics(std::string version, std::string instance) : state_(std::make_unique<State>()) {
    state_->version = std::move(version);
    state_->instance_name = std::move(instance);
}
Metrics::~Metrics() = default;

OperationMetrics& Metrics::operation(std::string_view name) {
    return find_or_make(state_->mutex, state_->operations, name);
}
ConsumerMetrics& consumer_metrics(Metrics& metrics, std::string_view operation) {
    auto& entry = static_cast<OperationEntry&>(metrics.operation(operation));
    entry.consumes = true;
    return entry.consumer;
}
StoreMetrics& Metrics::store(std::string_view name) { return find_or_make(state_->mutex, state_->stores, name); }
InstanceMetrics& Metrics::instance() noexcept { return state_->instance; }

std::vector<MetricFamily> Metrics::families() const {
    std::vector<MetricFamily> all;
    const std::lock_guard lock(state_->mutex);
    for (const auto& row : all_rows()) {
        MetricFamily family{std::string(row.shown.name), std::string(row.shown.help), row.type, {}};
        row.collect(*state_, family);
        all.push_back(std::move(family));
    }
    return all;
}

std::string Metrics::text() const { return prometheus::TextSerializer().Serialize(families()); }

std::string_view word_of(Would would) noexcept { return would_words[static_cast<std::size_t>(would)]; }

}  // namespace nebis::telemetry
