// SPDX-License-Identifier: Apache-2.0
#include "telemetry/lease_rule.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

namespace nebis::telemetry {
namespace {

using std::chrono::milliseconds;

constexpr double times_p99 = 3;
/// The smallest sample in which one attempt is slower than the p99.
constexpr std::uint64_t enough_attempts = 100;
/// A healthy process can pause for several seconds.
constexpr auto shortest_advised = milliseconds(5'000);
constexpr double infinity = std::numeric_limits<double>::infinity();

double p99_of(const Cumulative& handlers, std::uint64_t attempts) {
    const double rank = std::ceil(0.99 * static_cast<double>(attempts));
    double lower = 0;
    std::uint64_t below = 0;
    for (const auto& [bound, count] : handlers) {
        if (static_cast<double>(count) >= rank) {
            if (std::isinf(bound)) break;
            const double share = (rank - static_cast<double>(below)) / static_cast<double>(count - below);
            return lower + (bound - lower) * share;
        }
        lower = bound;
        below = count;
    }
    return infinity;
}

double highest_bound(const Cumulative& handlers) {
    double highest = 0;
    for (const auto& [bound, count] : handlers)
        if (!std::isinf(bound)) highest = bound;
    return highest;
}

milliseconds millis(double seconds) { return milliseconds(std::llround(seconds * 1e3)); }

}  // namespace

Cumulative cumulative(std::span<const Histogram> histograms) {
    Cumulative sum;
    std::uint64_t count = 0;
    for (std::size_t i = 0; i <= Histogram::bounds.size(); ++i) {
        for (const Histogram& one : histograms) count += one.bucket(i);
        sum[i < Histogram::bounds.size() ? static_cast<double>(Histogram::bounds[i]) / 1e9 : infinity] = count;
    }
    return sum;
}

LeaseAdvice advise_lease(const Cumulative& handlers, milliseconds lease) {
    LeaseAdvice advice;
    advice.lease = lease;
    for (const auto& [bound, count] : handlers) advice.attempts = std::max(advice.attempts, count);
    if (advice.attempts < enough_attempts) return advice;
    const double p99 = p99_of(handlers, advice.attempts);
    advice.p99 = std::isinf(p99) ? LeaseAdvice::above_all : millis(p99);
    const double at_least = std::isinf(p99) ? highest_bound(handlers) : p99;
    advice.advised = std::max(shortest_advised, millis(std::ceil(times_p99 * at_least)));
    advice.verdict = lease < advice.advised ? LeaseAdvice::Verdict::too_short : LeaseAdvice::Verdict::fits;
    return advice;
}

}  // namespace nebis::telemetry
