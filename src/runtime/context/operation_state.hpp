// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "identify/expression/key_expression.hpp"
#include "identify/identify.hpp"
#include "identify/noise.hpp"
#include "nebis/policy.hpp"
#include "nebis/step.hpp"
#include "protocol/lease_schedule.hpp"
#include "protocol/request_machine.hpp"
#include "runtime/admission/dry_run_table.hpp"
#include "runtime/admission/shared_observations.hpp"
#include "runtime/backend/gate_client.hpp"
#include "runtime/context/abandoned_runner.hpp"
#include "runtime/context/arrival.hpp"
#include "runtime/context/declared_values.hpp"
#include "runtime/context/old_keys.hpp"
#include "runtime/context/shard_map.hpp"
#include "telemetry/log_limit.hpp"
#include "telemetry/metrics.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace nebis::runtime {

/// A registered operation with its resolved settings, extensions, store and gate. These are constant, except that
/// `shards` follows a split.
class OperationState {
public:
    OperationState(config::OperationSettings resolved, identify::Identifier key_identifier,
                   identify::NoiseFilter redaction, std::vector<Shard> tables, const std::vector<bool>& split,
                   std::shared_ptr<GateClient> gate_client, telemetry::OperationMetrics& counters);

    const config::OperationSettings settings;
    const std::shared_ptr<const std::string> name;
    const std::string stored_name;  ///< in the store: `name`, and the service if that has a name
    const identify::Identifier identifier;
    const identify::NoiseFilter redact;
    std::vector<std::pair<std::string, identify::KeyExpression>> business_fields;
    ShardMap shards;
    const std::shared_ptr<GateClient> gate;  ///< null without a lock service
    const protocol::Rules rules;
    const protocol::LeaseSchedule::Terms terms;
    const std::string key_header;
    std::vector<std::string> warnings;  ///< complete once the operation is registered
    telemetry::OperationMetrics& metrics;
    DryRunTable observed;                                   ///< the keys seen with `enforcement: observe`
    std::optional<SharedObservations> shared_observations;  ///< set at registration, if other instances can see notes
    Policy policy;                                          ///< as it was first registered
    /// Set at registration. It is part of every name in a shared lock service; empty without one.
    std::string table_id;
    /// Set at registration. They identify a request under the operation's earlier stored names.
    std::vector<identify::Identifier> previous_names;
    /// Set at registration, unless the scope is public: the stored names that have rows from an adopted table.
    std::vector<std::string> adopted_names;
    Arrival arrival;  ///< set at registration, with only those moves whose records are looked up
    OldKeys old_keys;

    /// False if no record can be under a key of an earlier release. The review knows only the operation's own name.
    bool uses_old_keys() const noexcept {
        return old_keys.may_have_records() || !previous_names.empty() || !adopted_names.empty();
    }

    /// Returns whether a test has asked for this fault of a step, and removes it.
    bool take_fault(fakes::StepFault fault) noexcept {
        return next_fault.load(std::memory_order_relaxed) == fault && next_fault.compare_exchange_strong(fault, {});
    }

    /// True if it has a resolver, or a callback for abandoned requests.
    bool answers_questions() const noexcept { return rules.resolver || abandoned.is_open(); }

    mutable AbandonedRunner abandoned;
    DeclaredValues values;
    mutable std::mutex route_warnings_mutex;
    std::vector<std::string> route_warnings;  ///< of a gateway; a reload replaces them
    std::atomic<bool> has_own_rows{false};    ///< see own_rows.hpp
    std::atomic<bool> has_window{false};      ///< declared by the program: after the retention, a key is a new request
    std::atomic<bool> note_is_outdated{false};        ///< something was added after the operation was announced
    std::atomic<bool> warned_of_failure_type{false};  ///< for a step
    std::atomic<fakes::StepFault> next_fault{};
    std::atomic<bool> has_partial_undo{false}, has_run_steps{false};  ///< for a request with steps
    std::atomic<bool> is_bound{false};  ///< it was registered with a handler that is bound to a database
    identify::NoiseWatch noise_watch;
    std::atomic<std::uint64_t> first_origin{0};        ///< see admin/consumers/origins.hpp
    std::vector<std::uint64_t> earlier_first_origins;  ///< for each of `previous_names`; set before `first_origin`
    std::mutex origins_mutex;                          ///< held to set those two
    std::atomic<bool> warned_of_ignored_cookies{false}, warned_of_handler{false}, warned_of_secret{false};
    /// One limit for each kind of log line, so that a flood of one kind does not hide the others.
    telemetry::LogLimit exception_lines, unknown_exception_lines, unknown_lines, store_lines, sender_lines;
};

}  // namespace nebis::runtime
