// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "identify/identify.hpp"
#include "identify/noise.hpp"
#include "nebis/policy.hpp"
#include "protocol/lease_schedule.hpp"
#include "protocol/request_machine.hpp"
#include "runtime/admission/dry_run_table.hpp"
#include "runtime/backend/gate_client.hpp"
#include "runtime/context/shard_map.hpp"
#include "telemetry/log_limit.hpp"
#include "telemetry/metrics.hpp"

#include <atomic>
#include <memory>
#include <string>
#include <vector>

namespace nebis::runtime {

/// A registered operation: its settings resolved, its extension points found, its store and gate chosen. Nothing of it
/// changes but what is learnt about a split.
class OperationState {
public:
    OperationState(config::OperationSettings with, identify::Identifier who, identify::NoiseFilter hides,
                   std::vector<Shard> places, const std::vector<bool>& split, std::shared_ptr<GateClient> through,
                   telemetry::OperationMetrics& counted);

    const config::OperationSettings settings;
    const std::shared_ptr<const std::string> name;
    const identify::Identifier identifier;
    const identify::NoiseFilter redact;
    ShardMap shards;
    const std::shared_ptr<GateClient> gate;  ///< null: none
    const protocol::Rules rules;
    const protocol::LeaseSchedule::Terms terms;
    const std::string key_header;
    std::vector<std::string> warnings;  ///< complete once the operation is registered
    telemetry::OperationMetrics& metrics;
    DryRunTable observed;  ///< S50
    Policy policy;         ///< as it was first registered

    identify::NoiseWatch noise_watch;
    std::atomic<bool> watches_credentials;  ///< until the warning about credentials without a principal is written
    /// One limit for each kind of log line, so that a flood of one kind does not hide the others.
    telemetry::LogLimit exception_lines, unknown_exception_lines, unknown_lines, store_lines;
};

}  // namespace nebis::runtime
