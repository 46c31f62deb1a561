// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/diagnostics.hpp"
#include "config/key_table.hpp"

#include <functional>
#include <string_view>
#include <vector>

/// Finds values that are valid on their own but contradict each other.
namespace nebis::config {

/// The layer that set a value, from the least to the most specific. A more specific layer takes precedence.
enum class Layer : std::uint8_t { built_in, general, policy, operation };

struct Contradiction {
    std::vector<std::string_view> keys;  ///< the keys involved; the error is reported at the first
    Complaint complaint;
};

/// The input of the checks.
struct Checked {
    const Settings& settings;
    const OperationSettings& operation;
    std::function<Layer(std::string_view key)> layer;
    bool whole = true;  ///< false while loading, when the objects and modes that policies set are not known yet
};

std::vector<Contradiction> contradictions(const Checked& checked);

/// The contradictions that can be found while loading, before any policy from code is known.
std::vector<Diagnostic> contradictions_written(const Settings& settings);

}  // namespace nebis::config
