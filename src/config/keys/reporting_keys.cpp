// SPDX-License-Identifier: Apache-2.0
#include "config/key_table.hpp"

/// The rows of `analysis`, `search` and `canary`.
namespace nebis::config {

std::vector<Row> reporting_rows() {
    using T = Target;
    return {
        {.path = "analysis.enabled",
         .field = [](T& t) -> Field { return &t.settings.reporting.analysis; },
         .kind = Kind::flag,
         .about = "Count requests and duplicates by operation, caller and key, and write summaries to the default data "
                  "source, for `nebis stats` and the dashboard."},
        {.path = "analysis.interval-millis",
         .field = [](T& t) -> Field { return &t.settings.reporting.interval; },
         .kind = Kind::millis,
         .min = 100,
         .max = 60'000,
         .about = "How often an instance that has served requests writes its summary.",
         .too_low = "more writes to the store",
         .too_high = "the figures lag, and a crash loses more of them"},
        {.path = "search.enabled",
         .field = [](T& t) -> Field { return &t.settings.reporting.search; },
         .kind = Kind::flag,
         .about = "Keep an index that finds a record by its key, request id or record id. It is written in the "
                  "background. Without it, a search reads the record table and does not know the request ids that "
                  "clients sent."},
        {.path = "canary.enabled",
         .field = [](T& t) -> Field { return &t.settings.reporting.canary; },
         .kind = Kind::flag,
         .about = "Run the reserved operation `nebis.canary` twice with one key, and report in "
                  "`nebis_canary_replay_success` whether the second call got the first one's response. It uses the "
                  "store and the lock service, but none of your routes or key rules."},
        {.path = "canary.interval-millis",
         .field = [](T& t) -> Field { return &t.settings.reporting.canary_interval; },
         .kind = Kind::millis,
         .min = 100,
         .max = 3'600'000,
         .about = "How often the canary runs.",
         .too_low = "more writes to the store",
         .too_high = "a broken replay is noticed late"},
    };
}

}  // namespace nebis::config
