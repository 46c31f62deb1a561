// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/commit_part.hpp"

#include <utility>

namespace nebis::runtime {

std::optional<Response> CommitPart::prepare(Response value) {
    result_.set_response(std::move(value));
    if (result_.conclude_steps(nullptr) != RecordStatus::success) {
        stage_ = Stage::refused;
        return std::nullopt;
    }
    if (resume_.must_list(RecordStatus::success)) {
        has_listed_ = true;
        auto listed = resume_.list_standing_effects(ctx_.own_budget());
        if (!listed || !*listed) {
            fail(listed ? Error(ErrorKind::unavailable, "the request's attempt was replaced") : listed.error());
            return std::nullopt;
        }
    }
    if (!ctx_.execution.steps->commits_no_rows()) result_.keep_key();
    std::optional<Response> response = result_.response();
    flight_.mark_ending();
    stage_ = Stage::prepared;
    return response;
}

void CommitPart::fail(Error reason) {
    result_.conclude_steps(nullptr, protocol::Rows::commit_failed);
    result_.set_reason_to_withhold(reason);
    answers_.set_error(std::move(reason));
    stage_ = Stage::refused;
}

/// An attempt has one entry for its standing effects, which only its successor can withdraw.
Result<void> CommitPart::repeat() {
    if (has_listed_)
        return Error(ErrorKind::unavailable, "the transaction cannot be repeated, because its failure is listed", {},
                     "retry the request with the same key");
    ctx_.execution.steps->forget_calls();
    result_.forget_conclusion();
    stage_ = Stage::unused;
    return {};
}

void CommitPart::set_ending(Ending ending) noexcept {
    if (stage_ == Stage::unused) stage_ = Stage::rolled_back;
    if (stage_ == Stage::prepared && ending != Ending::undecided)
        stage_ = ending == Ending::committed ? Stage::committed : Stage::commit_failed;
}

RecordStatus CommitPart::conclude(std::optional<Response> value, std::exception_ptr failure) {
    using protocol::Rows;
    RecordStatus status = RecordStatus::success;
    if (stage_ == Stage::refused) {
        status = result_.thrown_as();  // a step that was in the way may have ended since
    } else if (stage_ == Stage::rolled_back) {
        if (value) result_.set_response(*std::move(value));
        status = result_.conclude_steps(std::move(failure), Rows::rolled_back);
    } else if (stage_ != Stage::committed) {
        status = result_.conclude_steps(std::move(failure), is_prepared() ? Rows::in_doubt : Rows::commit_failed);
    }
    using Overflow = AttemptResult::Overflow;
    const bool may_spill = ctx_.execution.version.load(std::memory_order_relaxed) != 0;
    result_.check_size(has_committed() ? Overflow::written_by_runner
                       : may_spill     ? Overflow::spill_file
                                       : Overflow::tombstone);
    return status;
}

}  // namespace nebis::runtime
