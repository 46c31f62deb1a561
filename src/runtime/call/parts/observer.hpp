// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/request_machine.hpp"
#include "runtime/call/parts/answer_builder.hpp"
#include "runtime/call/parts/call_context.hpp"
#include "runtime/call/parts/correction.hpp"
#include "runtime/call/parts/quota_ticket.hpp"
#include "runtime/call/parts/request_hasher.hpp"

namespace nebis::runtime {

/// Finds out what enforcement would have done with an observed request. It asks this instance's observations, then the
/// store's record, and then the observations of other instances. None of its failures reaches the request.
class Observer {
public:
    Observer(const CallContext& context, const RequestHasher& hash, const Correction& correction, QuotaTicket& quota,
             const AnswerBuilder& answers) noexcept
        : ctx_(context), hash_(hash), correction_(correction), quota_(quota), answers_(answers) {}

    /// For a request that admission would have refused.
    void set_verdict(std::optional<telemetry::Would> would) noexcept { would_ = would; }
    bool has_verdict() const noexcept { return would_.has_value(); }

    /// Returns whether the record is needed.
    bool start() noexcept;
    void looked_up(const protocol::Event& event) noexcept;
    void handled(RecordStatus result) noexcept;
    /// Whether `share` must be called before the next action.
    bool must_share() const noexcept { return must_share_; }
    /// It blocks.
    void share(Deadline deadline) noexcept;
    /// Counts the verdict, and puts it into the answer.
    void report(Answer& answer) const noexcept;

private:
    struct Progress {
        Observation own;
        std::optional<SharedObservations::Ticket> ticket = {};
    };

    telemetry::Would judge(const Observation& earlier, const RequestHash& own_hash) const;
    telemetry::Would judge_finished(const Observation& earlier) const;
    /// Takes the verdict on a request that this instance had taken for new.
    void decide(telemetry::Would would);

    const CallContext& ctx_;
    const RequestHasher& hash_;
    const Correction& correction_;
    QuotaTicket& quota_;
    const AnswerBuilder& answers_;
    std::unique_ptr<Progress> progress_;  ///< null unless the request has an entry in this instance's table
    std::optional<telemetry::Would> would_;
    bool must_share_ = false;
};

}  // namespace nebis::runtime
