// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/attempt/step_run.hpp"
#include "runtime/call/admit.hpp"
#include "runtime/call/parts/attempt_result.hpp"

namespace nebis::runtime {

/// Admits the call of a step: checks it against its request, and derives its key and its record from that.
std::optional<Error> admit_step(OperationState& operation, const Request& request, Admission& admission);

/// What a Call does because it has steps, or is one. For any other call, each function does nothing.
class StepPart {
public:
    explicit StepPart(CallContext& context) noexcept : ctx_(context) {}

    /// `fields` is the line with the request's business fields, or empty.
    void adopt(std::string_view fields);

    // ---- a request with steps

    /// Returns true if the begin has found an unfinished request. The next begin then takes it over.
    bool resumes(const BeginOutcome& outcome);
    /// Takes the count of attempts in the record that this call has claimed.
    void claimed(std::uint64_t attempts) noexcept;
    bool take_over() noexcept { return std::exchange(take_over_, false); }
    bool resumed() const noexcept { return ctx_.execution.steps && ctx_.execution.steps->resumed(); }
    /// True if a retry would resume the request of this UNKNOWN record.
    bool is_unfinished(const Record& record, StoreMillis now) const;
    /// Makes the finish leave a request with effects unfinished, and not free. It then points into this object.
    void complete(FinishRequest& request);

    // ---- a step

    /// Set if the request's attempt may have been replaced. Ask after the step's claim, so that a successor sees it.
    std::optional<Error> reason_not_to_start() const;
    /// Tells the request how the step has ended.
    void report(const AttemptResult& result, Answer& answer) noexcept;

private:
    std::optional<payload::StoredSteps> resumable_steps(const Record& record, StoreMillis now) const;
    StepRun::Ending ending_of(const AttemptResult& result, const Answer& answer) const;

    CallContext& ctx_;
    std::shared_ptr<ExecutionState> parent_;
    std::string mark_;
    std::uint8_t take_overs_ = 0;
    bool take_over_ = false;
    bool purged_ = false;
};

}  // namespace nebis::runtime
