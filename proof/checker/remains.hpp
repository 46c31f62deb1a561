// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checker.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::proof {

/// What a run as a whole leaves behind, once everything is at rest:
///
///   I14 nothing secret in anything that the product printed
///   I15 gauges and counters say what was counted from outside
///   I16 threads, connections and locks have gone back to what they were
class Remains {
public:
    /// A log line, metrics, an error: whatever others may read.
    void printed(std::string_view text);
    /// One that somebody else has found, in words that don't hold it.
    void leaked(const std::string& what) { violations_.push_back({14, {}, "a secret came out: " + what}); }
    /// A figure that the product tells, and the same counted by somebody else.
    void figure(std::string_view name, std::int64_t told, std::int64_t counted);
    /// What should have been given back.
    void resource(std::string_view name, std::int64_t left, std::int64_t expected = 0);

    const std::vector<Violation>& violations() const noexcept { return violations_; }

private:
    std::vector<Violation> violations_;
};

/// The sum of all samples of that name in a Prometheus text.
std::int64_t sum_of(std::string_view metrics, std::string_view name);
/// The requests that clients have made. The operations of steps, whose names have a dot, are left out.
std::int64_t requests_of(std::string_view metrics);

}  // namespace nebis::proof
