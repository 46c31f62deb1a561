// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/context/engine_context.hpp"
#include "runtime/context/operation_state.hpp"
#include "runtime/context/previous_key.hpp"

#include <chrono>
#include <optional>
#include <vector>

namespace nebis::runtime {

struct Admission {
    std::optional<Answer> answer;  ///< set if the request was refused or found in the local cache
    identify::Identity identity;
    std::vector<PreviousKey> previous_keys;
    std::string fields;          ///< see `read_business_fields`
    std::size_t trace_hash = 0;  ///< for the hash tables of this process
    std::uint32_t step_id = 0;
    std::chrono::steady_clock::time_point at{};
    std::optional<telemetry::Would> would;  ///< in observe mode: the refusal that was not given
};

/// Does everything that needs no I/O and no Call: checks the request, derives its key and hash, reads the local cache.
Admission admit(EngineContext& engine, OperationState& operation, const Request& request, const Handler& handler);

}  // namespace nebis::runtime
