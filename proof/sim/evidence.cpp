// SPDX-License-Identifier: Apache-2.0
#include "evidence.hpp"

#include <algorithm>
#include <limits>

namespace nebis::sim {

std::string_view to_string(Trouble trouble) noexcept {
    constexpr std::array<std::string_view, static_cast<std::size_t>(Trouble::count_)> words = {
        "killed",          "halted",      "cut-off",     "store-down", "store-slow",   "commits-slow",
        "commits-stalled", "gate-down",   "gate-forgot", "wall-jump",  "store-jump",   "store-forgot",
        "request-lost",    "reply-lost",  "sent-twice",  "reset",      "late",         "delayed",
        "row-locked",      "bank-failed", "purged",      "settled",    "reconfigured", "unprotected"};
    return words[static_cast<std::size_t>(trouble)];
}

namespace {

proof::Micros micros(Nanos moment) {
    return moment == never ? std::numeric_limits<proof::Micros>::max() : Evidence::wall_micros(moment);
}

}  // namespace

void Evidence::died(Node node) {
    for (Work& work : works)
        if (work.node == node) work.until = std::min(work.until, Schedule::the().now());
}

void Evidence::leases_ran_out() {
    for (const Work& work : works)
        for (const std::string& key : work.keys) {
            proof::KeyHistory& history = of(key);
            for (const proof::RowChange& change : history.rows) {
                const proof::Micros end = change.lease_until();
                const proof::Micros lease = end - change.moment();
                // What is left to do then takes a few trips; and the owner counts from when it asked, which was up to
                // half a budget before.
                const proof::Micros told = std::max(micros(work.deadline), end - lease / 2);
                const proof::Micros too_late = std::min(end - lease / 4, told);
                if (end != 0 && micros(work.from) <= end && micros(work.until) >= too_late)
                    history.faults.push_back({too_late, end});
            }
        }
}

AtWork::AtWork(Evidence& evidence, const std::string& trace_id, Nanos deadline) : work_(evidence.works.emplace_back()) {
    Schedule& schedule = Schedule::the();
    const auto batch = evidence.batches.find(schedule.self());
    work_.keys = batch == evidence.batches.end() ? std::vector{trace_id} : batch->second;
    if (batch != evidence.batches.end() && evidence.steps.contains(trace_id)) work_.keys.push_back(trace_id);
    work_.node = schedule.node();
    work_.from = schedule.now();
    work_.deadline = deadline;
}

}  // namespace nebis::sim
