// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "evidence.hpp"
#include "knobs.hpp"

#include <cstddef>
#include <cstdint>

namespace nebis::sim {

/// How one run ended. A plain block of memory: it comes from another process.
struct Report {
    enum class End : std::uint8_t { none, acquitted, convicted };
    static constexpr std::size_t most_marks = 64;

    End end = End::none;
    int invariant = -1;  ///< the first one broken; 0 and -1: see `why`
    char why[1500] = {};
    std::uint64_t fingerprint = 0;
    Nanos simulated = 0;
    double seconds = 0;  ///< of processor time
    std::uint64_t switches = 0, keys = 0, calls = 0, effects = 0, commits = 0, counted = 0;
    std::uint64_t refusals = 0, most_sessions = 0, slowest_call = 0, lost_leases = 0;  ///< see `Evidence`
    std::uint64_t operations = 0;                                                      ///< that somebody asked for
    std::uint64_t programs = 0;  ///< generated ones that the oracle has checked
    bool two_releases = false;   ///< the table held two record formats and two hash schemes
    Troubles troubles{};
    bool marks[most_marks] = {};  ///< by place in all_marks()
};

/// The whole life of a fleet under that plan, judged. Runs on the calling thread, which must be the only one, and
/// leaves threads behind that never run again: for processes that end soon.
void run(const Plan& plan, bool traced, Report& report);

}  // namespace nebis::sim
