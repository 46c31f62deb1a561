// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "table.hpp"

#include <functional>

namespace nebis::mongodb {

/// What a step wants after it has seen its record and set its outcome.
struct Intent {
    std::optional<Record> write = {};
    StoreMillis not_after = 0;
    bool needs_latest = true;  ///< without a write: the outcome would be wrong if the snapshot missed a change
};

/// One request of a batch. Each call of either function replaces its result.
struct Step {
    std::string_view trace_id;
    std::function<Intent(std::optional<Record>, const Snapshot&)> decide;
    std::function<void(const Error&)> fail;
};

/// Reads all records, decides, and writes all changes by compare-and-set: two commands and one commit. Steps that lose
/// a race are repeated. Steps for the same record run in their order.
void run_batch(Connection& connection, std::span<const Step> steps, Deadline deadline);

}  // namespace nebis::mongodb
