// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/lease_advice.hpp"
#include "telemetry/instruments.hpp"

#include <cstdint>
#include <map>
#include <span>

/// Computes `LeaseAdvice` from live histograms or from scraped ones.
namespace nebis::telemetry {

/// Maps an upper bound in seconds to the number of durations within it. The last bound is infinity.
using Cumulative = std::map<double, std::uint64_t>;

/// Merges several histograms.
Cumulative cumulative(std::span<const Histogram> histograms);

/// Fills in every field but `operation`. With fewer than 100 attempts the verdict is `too_few`.
LeaseAdvice advise_lease(const Cumulative& handlers, std::chrono::milliseconds lease);

}  // namespace nebis::telemetry
