// SPDX-License-Identifier: Apache-2.0
#include "at_rest.hpp"

#include "vitals.hpp"

#include <algorithm>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>

namespace nebis::torture {
namespace {

using namespace std::chrono_literals;

std::string metrics_of(const shop::Endpoint& instance) {
    const auto result = shop::call(instance, "GET", "/metrics", {}, {}, 10s);
    if (!result.reply || result.reply->status != 200)
        throw std::runtime_error("an instance at rest gives no metrics: " + result.why);
    return result.reply->body;
}

void look_at(int instance, HttpTarget& target, Evidence& evidence, proof::Remains& remains) {
    const HttpTarget::Asked asked = target.asked(instance);
    remains.resource("connections of clients who have gone", static_cast<std::int64_t>(connections_at(asked.at.port)));
    const std::string metrics = metrics_of(asked.admin);
    target.secrets().search("/metrics", metrics);
    for (const char* const name : {"nebis_waiting_duplicates", "nebis_attempts_in_flight", "nebis_queue_depth"})
        remains.figure(name, proof::sum_of(metrics, name), 0);
    remains.figure("nebis_processing_records", proof::sum_of(metrics, "nebis_processing_records"),
                   evidence.count(RecordStatus::processing));
    std::int64_t unknown = 0;  // each UNKNOWN row is in one of these gauges
    for (const char* const name :
         {"nebis_unknown_records", "nebis_unfinished_records", "nebis_standing_records", "nebis_released_records"})
        unknown += proof::sum_of(metrics, name);
    remains.figure("nebis_unknown_records", unknown, evidence.count(RecordStatus::unknown));
    // Whether it ever heard of a call that has no answer nobody knows.
    const std::int64_t told = proof::requests_of(metrics);
    remains.figure("nebis_requests_total", told, std::clamp(told, asked.answered, asked.sent));
}

}  // namespace

proof::Remains look_at_rest(HttpTarget& target, const Engines& engines, Evidence& evidence,
                            std::chrono::milliseconds patience) {
    for (const auto until = std::chrono::steady_clock::now() + patience;; std::this_thread::sleep_for(50ms)) {
        proof::Remains remains;
        for (const int instance : {0, 1}) look_at(instance, target, evidence, remains);
        remains.resource("keys of Redis that never end", engines.endless_locks());
        if (remains.violations().empty() || std::chrono::steady_clock::now() > until) return remains;
    }
}

}  // namespace nebis::torture
