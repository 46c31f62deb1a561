// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/lease_advice.hpp"
#include "telemetry/instruments.hpp"

#include <cstdint>
#include <map>
#include <span>

/// The rule behind `LeaseAdvice`, on counts as they are kept and as they are scraped.
namespace nebis::telemetry {

/// How many took no longer than so many seconds. The last bound is infinity.
using Cumulative = std::map<double, std::uint64_t>;

/// Several histograms as one.
Cumulative cumulative(std::span<const Histogram> histograms);

/// All of an advice but its operation. Never fails: nothing measured is `too_few`.
LeaseAdvice advise_lease(const Cumulative& handlers, std::chrono::milliseconds lease);

}  // namespace nebis::telemetry
