// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "names.hpp"
#include "round_trip.hpp"
#include "script_replies.hpp"

#include <atomic>
#include <functional>
#include <string>
#include <string_view>

namespace nebis::redis::records {

/// A maintenance task. `index` names the index that lists a bucket's due rows, `step` builds the call for one member,
/// and `take` receives its reply.
struct Chore {
    std::function<std::string(std::size_t bucket)> index;
    std::function<Call(const std::string& member)> step;
    std::function<void(const Answer&, std::string_view member)> take;
};

/// Visits the buckets once, starting at `next`, until `limit` rows are changed or the deadline passes. Returns the
/// number of changed rows. Advances `next` for the following call, so that a busy bucket does not starve the others.
Result<std::size_t> go_round(Asking& asking, const Names& names, const Chore& chore, std::atomic<std::size_t>& next,
                             std::size_t limit, Deadline deadline);

}  // namespace nebis::redis::records
