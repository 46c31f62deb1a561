// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/call/parts/answer_builder.hpp"
#include "runtime/duplicates/single_flight.hpp"

#include <atomic>
#include <memory>
#include <optional>
#include <utility>

namespace nebis::runtime {

/// A call's place in the SingleFlight. If the call leads, this tracks its attempt and notifies the joiners.
class FlightMember final : public FlightLeader {
public:
    using Clock = CallContext::Clock;

    FlightMember(const CallContext& context, const AttemptResult& result, const AnswerBuilder& answers) noexcept
        : ctx_(context), result_(result), answers_(answers) {}

    /// Leads the flight of the call's key, or adds `joiner` to it.
    SingleFlight::Entry enter(FlightJoiner& joiner, const RequestHash& hash, bool patient);

    bool surely_runs() const noexcept override;

    /// The attempt starts. Notifies the joiners that do not wait for its end.
    void mark_running();
    /// The write that ends the attempt is about to be sent.
    void mark_ending() noexcept { ending_.store(true, std::memory_order_release); }
    /// That write has certainly not been applied.
    void cancel_ending();

    /// Track when the last query that the store or the gate replied to was sent; see FlightResult::as_of.
    void query_sent(Clock::time_point now) noexcept { sent_ = now; }
    void query_answered() noexcept { as_of_ = sent_; }

    void set_answered(RecordStatus status) noexcept { answered_as_ = status; }
    void set_recorded(RecordStatus status) noexcept { recorded_as_ = status; }

    /// Ends the flight and gives the joiners their result. These three do nothing unless the call leads.
    void complete(const Answer& answer, protocol::Verdict verdict);
    /// For a caller that was answered before its record was written. If it never was, the joiners begin again.
    void complete_after_answer(std::uint64_t version);
    /// The joiners begin again.
    void abandon();

private:
    FlightResult::Kind kind_of(const Answer& answer, protocol::Verdict verdict) const;
    std::shared_ptr<const FlightResult> result_for_joiners(const Answer& answer, protocol::Verdict verdict) const;

    const CallContext& ctx_;
    const AttemptResult& result_;
    const AnswerBuilder& answers_;
    Clock::time_point sent_{};
    Clock::time_point as_of_{};
    RecordStatus answered_as_ = RecordStatus::processing;
    std::optional<RecordStatus> recorded_as_;
    bool leads_ = false;
    std::atomic<bool> ending_{false};
};

}  // namespace nebis::runtime
