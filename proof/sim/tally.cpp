// SPDX-License-Identifier: Apache-2.0
#include "tally.hpp"

#include "marks.hpp"
#include "world.hpp"

#include <iomanip>
#include <ostream>

namespace nebis::sim {
namespace {

void list(std::ostream& out, const Troubles& troubles) {
    const char* between = "";
    for (std::size_t i = 0; i < troubles.size(); ++i) {
        if (troubles[i] == 0) continue;
        out << between << to_string(static_cast<Trouble>(i)) << '=' << troubles[i];
        between = ",";
    }
}

}  // namespace

void Tally::add(const Plan& plan, const Report& report) {
    ++runs;
    keys += report.keys;
    calls += report.calls;
    effects += report.effects;
    commits += report.commits;
    programs += report.programs;
    counted += report.counted;
    side_by_side += report.operations > 1 ? 1 : 0;
    two_releases += report.two_releases ? 1 : 0;
    simulated += report.simulated;
    processor_seconds += report.seconds;
    for (std::size_t i = 0; i < troubles.size(); ++i) troubles[i] += report.troubles[i];
    for (std::size_t i = 0; i < Report::most_marks; ++i) marks[i] = marks[i] || report.marks[i];
    if (report.end == Report::End::convicted) convicted.push_back(plan);
}

void Tally::print_unreached(std::ostream& out) const {
    for (std::size_t i = 0; i < all_marks().size(); ++i)
        if (!marks[i] && !is_out_of_reach(all_marks()[i])) out << "never reached: " << all_marks()[i] << '\n';
    for (std::size_t i = 0; i < troubles.size(); ++i)
        if (troubles[i] == 0) out << "never happened: " << to_string(static_cast<Trouble>(i)) << '\n';
}

void Tally::print(std::ostream& out, double seconds) const {
    out << "sim: seeds=" << runs << " seconds=" << std::fixed << std::setprecision(0) << seconds
        << " seeds_a_minute_and_core=" << pace() << " simulated_hours=" << std::setprecision(1)
        << static_cast<double>(simulated) / 3600 / second << " keys=" << keys << " calls=" << calls
        << " effects=" << effects << " commits=" << commits << " counted=" << counted
        << " side_by_side=" << side_by_side << " two_releases=" << two_releases << " programs=" << programs
        << " faults=";
    list(out, troubles);
    out << " violations=" << convicted.size() << std::endl;
}

std::string workload_names(const Plan& plan) {
    std::string names;
    for (const Service& service : services_of(plan))
        names.append(names.empty() ? "" : "; ").append(service.workload->name);
    return names;
}

void print(std::ostream& out, const Report& report) {
    out << "simulated " << report.simulated / milli << " ms: keys=" << report.keys << " calls=" << report.calls
        << " effects=" << report.effects << " commits=" << report.commits << " refusals=" << report.refusals
        << " most_sessions=" << report.most_sessions << " slowest_call=" << report.slowest_call
        << " lost_leases=" << report.lost_leases << " switches=" << report.switches << " fingerprint=" << std::hex
        << report.fingerprint << std::dec << " faults=";
    list(out, report.troubles);
    out << '\n';
    if (report.end == Report::End::convicted) out << "convicted: I" << report.invariant << ' ' << report.why << '\n';
}

}  // namespace nebis::sim
