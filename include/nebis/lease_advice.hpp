// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace nebis {

/// The recommended lease for an operation: three times the 99th percentile of its handler's duration.
struct LeaseAdvice {
    enum class Verdict : std::uint8_t {
        too_few,    ///< fewer than 100 attempts were measured
        too_short,  ///< slow attempts depend on renewals, so a paused one is taken for dead
        fits,
    };
    /// The value of `p99` if it is above the highest histogram bucket. `advised` is then a lower bound.
    static constexpr std::chrono::milliseconds above_all = std::chrono::milliseconds::max();

    std::string operation;
    Verdict verdict = Verdict::too_few;
    std::uint64_t attempts = 0;
    std::chrono::milliseconds lease{};    ///< as configured; the shortest if instances differ
    std::chrono::milliseconds p99{};      ///< interpolated within its bucket, as in Prometheus
    std::chrono::milliseconds advised{};  ///< whole seconds, at least 5; 0 if there are too few attempts
};

/// Returns the advice for each operation in a metrics text such as `Engine::metrics()`, sorted by name. The texts of
/// several instances may be concatenated. Other metrics are ignored.
/// **Errors**: `misconfigured`, with the number of a line that is not in Prometheus text format.
/// **Threads**: safe.
Result<std::vector<LeaseAdvice>> lease_advice(std::string_view scrape);

}  // namespace nebis
