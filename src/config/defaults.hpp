// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/policy.hpp"
#include "telemetry/messages.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

/// The sections of the configuration. Each member's initializer is its built-in default. The files `*_keys.cpp` give
/// each member its key, range and description. The profiles in resolve.cpp replace a few defaults.
namespace nebis::config {

/// What a method of the Spring starter changes. Only the starter acts on it.
enum class Effects : std::uint8_t { undeclared, database, external };

/// An extension point: a name to look up in `Drivers` or, if the name is empty, an object given in code. If both are
/// empty, the built-in behaviour applies.
template <class T>
struct Extension {
    std::string name;
    std::shared_ptr<T> object;
    bool given() const noexcept { return !name.empty() || object != nullptr; }
};

enum class StoreDetails : std::uint8_t { automatic, always, never };

inline constexpr std::chrono::milliseconds default_budget{3'000};

/// The resolved settings of one operation.
struct OperationSettings {
    std::string operation;
    Profile profile = Profile::strict;
    bool enabled = true;
    Enforcement enforcement = Enforcement::enforce;  ///< also `off` if `enabled` is false

    // identify
    KeyRule key;
    std::shared_ptr<const KeyGenerator> key_generator;  ///< given in code; if set, `key` is ignored
    std::string accept_key_rule;                        ///< digest prefix of a key rule that may replace the stored one
    bool key_required = true;
    bool strict_key_header = false;
    std::vector<std::string> noise;  ///< in addition to the built-in noise fields
    bool default_noise = true;
    bool default_noise_chosen = false;  ///< the configuration or the policy sets `default-noise`
    bool check_previous_keys = true;
    Compare compare = Compare::request;
    std::vector<std::string> hash_headers;
    std::string scope_header;  ///< identifies the caller of a request without a principal; empty: none
    std::string caller_rule;   ///< see `Policy::caller_rule`
    CorrectedRequests corrected_requests = CorrectedRequests::automatic;
    bool raw_bodies = false;  ///< bodies are hashed byte for byte
    Scope scope = Scope::caller;
    bool caller_required = false;

    // effect
    Mode mode = Mode::execute;
    Claim claim = Claim::before;
    std::vector<std::string> steps;  ///< see `Policy::steps`
    std::string parent, step;        ///< for a step: the two parts of `operation`
    StepKind step_kind = StepKind::ordered;
    std::vector<std::string> undoes;  ///< see `Policy::undoes`, and the members after it
    bool stays = false, is_local = false, can_be_refused = false;
    bool marks_writes = false;
    UndoExtent undo_extent = UndoExtent::unstated;

    // lease
    std::chrono::milliseconds lease{10'000};
    bool renew = true;
    std::chrono::milliseconds renew_interval{3'000};  ///< resolved: never more than a third of the lease
    std::chrono::milliseconds lease_max{60'000};

    // retention
    std::chrono::milliseconds retention{std::chrono::hours{24}};
    std::optional<std::chrono::milliseconds> longest_retry;      ///< empty: not known
    std::optional<std::chrono::milliseconds> unknown_retention;  ///< empty: until settled

    // what duplicates get
    OnDuplicate on_duplicate = OnDuplicate::refuse;
    std::chrono::milliseconds wait{5'000};
    OnFinished on_finished = OnFinished::replay;
    OnUnknown on_unknown = OnUnknown::hold;
    std::chrono::milliseconds local_cache{5'000};  ///< 0: no cache in the process

    // failures
    Effects effects = Effects::undeclared;
    std::string failure_expression;  ///< only the Spring starter acts on it
    Unlisted unlisted = Unlisted::unknown;
    std::vector<std::string> retryable_exceptions;
    std::vector<std::string> final_exceptions;
    std::vector<std::string> unknown_exceptions;
    OnStoreFailure on_store_failure = OnStoreFailure::deny;
    bool fail_open = true;
    std::chrono::milliseconds budget = default_budget;  ///< resolved: shorter than the lease
    bool waits_for_slow_store = false;  ///< resolved: claims and marks wait beyond `budget` for a store that is alive

    // limits and snapshots
    std::size_t quota_new_keys = 0;  ///< per caller and `quota_window`; 0: no quota
    std::chrono::milliseconds quota_window{60'000};
    std::size_t max_request_bytes = 1024 * 1024;
    std::size_t max_response_bytes = 256 * 1024;
    std::size_t spilled_max = 0;  ///< the largest body that is stored in a file; 0: no files
    bool store_request = false;
    StoreDetails store_details = StoreDetails::automatic;
    std::map<std::string, std::string> business_fields;  ///< key expressions by name
    std::vector<std::string> redact;                     ///< paths in the request body that are masked in its snapshot

    // where records are stored
    std::string service;           ///< empty: unnamed
    std::string previous_service;  ///< empty: none; see `unnamed_service`
    std::vector<std::string> previous_names;
    std::string data_source = "primary";
    std::string table = "idempotent_record";
    std::vector<std::string> shards;  ///< "table" or "datasource/table"; empty: `table` alone
    std::string lock_name;            ///< a name in `Settings::locks`; empty: `Settings::lock`

    // extension points
    Extension<const ResponseProducer> response_producer;
    Extension<const ExceptionClassifier> exception_classifier;
    Extension<OutcomeResolver> outcome_resolver;
    Extension<TransactionHooks> transaction_hooks;
    Extension<const Redactor> redactor;
};

/// A store's database (`datasources.<name>`) or a lock service (`lock`, `locks.<name>`).
struct DataSource {
    std::string driver = {};
    std::map<std::string, std::string> values =
        {};                      ///< the driver's own keys ("path", "url", …); "create-schema" too when it is true
    bool create_schema = false;  ///< stores only: create the table if it is missing
    std::optional<std::size_t> max_sessions = {};  ///< empty: the driver's default
    std::chrono::milliseconds session_wait{800};   ///< timeout for opening a session
};

struct SchedulerSettings {
    bool enabled = true;
    std::chrono::milliseconds interval{60'000};
    std::string cron = "0 0 2 * * ?";
    std::string time_zone = "local";                        ///< of `cron`
    std::chrono::milliseconds processing_timeout{300'000};  ///< recovery skips younger records
    bool own_rows_only = false;
    std::chrono::milliseconds own_rows_for{1'800'000};  ///< after this, any instance recovers them
    std::size_t recovery_batch = 100;
    std::size_t cleanup_batch = 500;
    std::size_t cleanup_percent = 10;  ///< maximum share of the time spent on clean-up
};

struct LimitSettings {
    std::size_t batch_max = 64;
    std::size_t queue_max = 10'000;      ///< requests queued for one store or lock
    std::size_t waiters_max = 100'000;   ///< duplicates waiting in this process
    std::size_t attempts_max = 100'000;  ///< handlers in flight in this process
    std::size_t local_cache_bytes = 64 * 1024 * 1024;
    std::size_t flood_filter_keys = 0;  ///< 0: no filter
    std::size_t quota_callers = 10'000;
    std::chrono::milliseconds start_timeout{10'000};
    std::chrono::milliseconds drain_timeout{10'000};
};

struct BreakerSettings {
    std::size_t failures = 5;
    std::chrono::milliseconds open{1'000};
};

/// A secret that has an id.
struct KeySecret {
    std::string secret;
    std::string file;  ///< the file that `secret` was read from; empty: it is written in the configuration
};
struct TokenSettings {
    std::map<std::string, KeySecret> keys;  ///< by key id
    std::string current;                    ///< id of the key that signs; the only key when empty
    std::chrono::milliseconds lifetime{1'800'000};
};

/// Sealing of stored snapshots; off without keys.
struct SealSettings {
    std::map<std::string, KeySecret> keys;  ///< by key id
    std::string current;                    ///< id of the key that seals; the only key when empty
    bool required = false;                  ///< reject snapshots that are not sealed
};

/// Where responses that are too large for their record are stored.
struct SpillSettings {
    std::string folder;  ///< empty: they are not stored
    std::size_t files_max = 100'000;
};

enum class InProgressStatus : std::uint8_t { conflict, too_early, accepted };       ///< 409, 425, 202
enum class MismatchStatus : std::uint8_t { unprocessable, conflict, bad_request };  ///< 422, 409, 400

/// Cross-origin requests from browsers; off while `allowed_origins` is empty.
struct CorsSettings {
    std::vector<std::string> allowed_origins;
    std::vector<std::string> allowed_headers;
    std::vector<std::string> exposed_headers;
    bool allow_credentials = false;
    std::chrono::milliseconds max_age{600'000};
};

struct HttpSettings {
    std::string listen = "127.0.0.1:8080";
    std::string documentation_url;
    std::string replayed_header = "Idempotency-Replayed";
    std::vector<std::string> replay_headers;  ///< in addition to those that are always stored
    std::vector<std::string> unbound_names;   ///< headers and cookies that do not tell senders apart
    InProgressStatus in_progress_status = InProgressStatus::conflict;
    MismatchStatus mismatch_status = MismatchStatus::unprocessable;
    std::size_t threads = 2;
    std::size_t max_connections = 1'024;
    std::size_t max_header_bytes = 16 * 1024;
    std::chrono::milliseconds read_timeout{30'000};
    std::chrono::milliseconds idle_timeout{60'000};
    CorsSettings cors;
};

struct LogSettings {
    bool exception_text = false;  ///< log what() of a handler's exception beside its type
};

struct ReportingSettings {
    bool analysis = true;
    std::chrono::milliseconds interval{5'000};
    bool search = true;
    bool canary = false;
    std::chrono::milliseconds canary_interval{60'000};
    bool admin_tables = true;  ///< not a setting; false for a trial engine, which writes only records
};

struct MessageSettings {
    telemetry::Language language = telemetry::Language::en;
    std::map<std::string, std::string> overrides;  ///< by message id, see telemetry/messages.hpp
};

}  // namespace nebis::config
