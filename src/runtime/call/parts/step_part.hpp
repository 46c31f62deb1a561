// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/attempt/step_run.hpp"
#include "runtime/call/admit.hpp"
#include "runtime/call/parts/answer_builder.hpp"

namespace nebis::runtime {

/// Admits the call of a step: checks it against its request, and derives its key and its record from that.
std::optional<Error> admit_step(const EngineContext& engine, OperationState& operation, const Request& request,
                                Admission& admission);

/// What a Call does because it is a step. For any other call, each function does nothing.
class StepPart {
public:
    StepPart(CallContext& context, const AnswerBuilder& answers) noexcept : ctx_(context), answers_(answers) {}
    ~StepPart() { end_offer(StepRun::OfferEnd::unanswered); }
    StepPart(const StepPart&) = delete;
    StepPart& operator=(const StepPart&) = delete;

    void adopt(StepRun::Id id);
    bool is_step() const noexcept { return parent_ != nullptr; }

    /// Returns true once if the journal says that the step has a result. A begin could replace its expired record.
    bool must_replay() noexcept { return std::exchange(must_replay_, false); }
    bool had_result() const noexcept { return must_replay_; }  ///< until `must_replay` is called
    /// Returns nothing if the step must run again. `claim` re-creates a record that is gone, and
    /// points into `call`. It blocks.
    std::optional<Answer> replay(const std::function<BeginRequest()>& claim, const std::shared_ptr<const void>& call);

    /// Lets the step's first claim carry its request's journal. The job then points into this object.
    void offer_journal(StoreJob& claim);
    /// Takes the reply to a claim, or the reason why there is none.
    void claim_answered(const Result<BeginOutcome>& outcome) noexcept;
    void claim_failed(const Error& error) noexcept;
    /// `took_over`: the earlier attempt of this record may have had no end.
    void claimed(bool took_over) noexcept;
    /// Enters the claimed step in its request's journal. The handler may run only if it succeeds. It blocks.
    Result<void> prepare();
    std::optional<Error> reason_not_to_start() const;
    void complete(FinishRequest& request) const noexcept;
    /// A second run has no record of its own, but that of the first protects it.
    void adjust(Answer& answer) const noexcept;
    /// Tells the request how the step has ended.
    void report(const AttemptResult& result, Answer& answer) noexcept;
    /// Lets the request end and free its memory while this call goes on.
    void release_request() noexcept {
        end_offer(StepRun::OfferEnd::unanswered);
        parent_ = nullptr;
    }

private:
    void begin_second_run() noexcept;
    Answer replay_failure(const StepRun::Entry& entry) const;
    Answer hold_lost_step(const BeginRequest& claim, const StoreDeadline& deadline,
                          const std::shared_ptr<const void>& call) const;
    StepRun::Ending ending_of(const AttemptResult& result, const Answer& answer) const;
    void end_offer(StepRun::OfferEnd end) noexcept;

    CallContext& ctx_;
    const AnswerBuilder& answers_;
    std::shared_ptr<ExecutionState> parent_;
    StepRun::Id id_ = 0;
    std::unique_ptr<const StepRun::Offer> offer_;
    bool is_offer_open_ = false;
    bool must_replay_ = false;
    bool is_second_run_ = false;  ///< see `StepRun::allow_second_run`
    /// An earlier try may have had the effect, so a failure of this one is no evidence that there is none.
    bool repeats_unknown_try_ = false;
};

}  // namespace nebis::runtime
