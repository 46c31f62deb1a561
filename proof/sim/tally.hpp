// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run.hpp"

#include <iosfwd>
#include <string>
#include <vector>

namespace nebis::sim {

/// What many runs came to.
struct Tally {
    std::uint64_t runs = 0, keys = 0, calls = 0, effects = 0, commits = 0, counted = 0, side_by_side = 0;
    Nanos simulated = 0;
    double processor_seconds = 0;
    std::uint64_t two_releases = 0;  ///< runs, as Report says
    std::uint64_t programs = 0;
    Troubles troubles{};
    std::vector<Plan> convicted;
    bool marks[Report::most_marks] = {};

    void add(const Plan& plan, const Report& report);
    /// Seeds a minute of one core. Of processor time: what else the machine does makes nothing slower.
    double pace() const { return processor_seconds > 0 ? 60 * static_cast<double>(runs) / processor_seconds : 0; }
    /// Marks in the engine's code, and troubles that befell nobody.
    void print_unreached(std::ostream& out) const;
    /// One line of figures.
    void print(std::ostream& out, double seconds) const;
};

std::string workload_names(const Plan& plan);
void print(std::ostream& out, const Report& report);

}  // namespace nebis::sim
