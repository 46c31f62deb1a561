// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <cstddef>
#include <span>
#include <utility>
#include <vector>

/// A batch waits for no lock, so it skips the finishes whose rows are locked, and those that do not match their rows.
namespace nebis::driver {

/// A batch gives such a finish the outcome `FinishOutcome{}`.
inline bool is_skipped(const Result<FinishOutcome>& outcome) noexcept {
    return outcome && !outcome->applied && outcome->now == 0;
}

/// Passes the skipped finishes to `write_batch(in, out)`, if there are several.
void write_skipped_together(std::span<const FinishRequest> in, std::span<Result<FinishOutcome>> out,
                            const auto& write_batch) {
    std::vector<FinishRequest> skipped;
    for (std::size_t i = 0; i < in.size(); ++i)
        if (is_skipped(out[i])) skipped.push_back(in[i]);
    if (skipped.size() < 2) return;
    std::vector<Result<FinishOutcome>> outcomes(skipped.size(), FinishOutcome{});
    write_batch(std::span<const FinishRequest>(skipped), std::span(outcomes));
    auto next = outcomes.begin();
    for (Result<FinishOutcome>& one : out)
        if (is_skipped(one)) one = std::move(*next++);
}

/// Gives each skipped finish its outcome. `finish_alone(request)` waits for the row's lock, and has a commit of its
/// own. One batch of renewals usually holds all those locks, so the rest share a commit as soon as they may be free.
void settle_skipped(std::span<const FinishRequest> in, std::span<Result<FinishOutcome>> out, const auto& write_batch,
                    const auto& finish_alone) {
    bool may_be_free = true;
    for (std::size_t i = 0; i < in.size(); ++i) {
        if (!is_skipped(out[i])) continue;
        if (std::exchange(may_be_free, false)) write_skipped_together(in.subspan(i), out.subspan(i), write_batch);
        if (!is_skipped(out[i])) continue;
        out[i] = finish_alone(in[i]);
        may_be_free = out[i] && out[i]->applied;
    }
}

}  // namespace nebis::driver
