// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/call/parts/flight_member.hpp"
#include "runtime/call/parts/resume_part.hpp"

namespace nebis::runtime {

/// What a Call does because its request has steps, and commits its result together with its rows. The steps and the
/// journal commit on the engine's own connections, so the transaction may lock the record only after `prepare`.
///
/// The request stays in `execute` mode, because `atomic` would free its key, or take it over, without the journal.
///
/// **Threads**: one at a time. Call all but `conclude` while the handler runs.
class CommitPart {
public:
    enum class Ending : std::uint8_t { committed, rolled_back, undecided };

    CommitPart(CallContext& context, AttemptResult& result, AnswerBuilder& answers, FlightMember& flight,
               ResumePart& resume) noexcept
        : ctx_(context), result_(result), answers_(answers), flight_(flight), resume_(resume) {}

    /// Asks the steps whether this value may end the request, and lists the effects that it leaves standing. Returns
    /// the response for the finish statement, or nothing if the transaction must be rolled back. It may block.
    std::optional<Response> prepare(Response value);
    /// The transaction is rolled back for a reason that is not the handler's.
    void fail(Error reason);
    /// The transaction was rolled back, and the handler runs again.
    Result<void> repeat();
    void set_ending(Ending ending) noexcept;

    /// True if `conclude` decides how the request ends.
    bool is_used() const noexcept { return stage_ != Stage::unused; }
    bool is_prepared() const noexcept { return stage_ == Stage::prepared; }
    bool has_committed() const noexcept { return stage_ == Stage::committed; }
    /// Takes the handler's exception, or else its value, and returns the status for the record.
    RecordStatus conclude(std::optional<Response> value, std::exception_ptr failure);

private:
    enum class Stage : std::uint8_t {
        unused,
        prepared,  ///< it may commit, or may have
        refused,   ///< it must not commit, and the result is concluded
        committed,
        rolled_back,
        commit_failed,
    };

    CallContext& ctx_;
    AttemptResult& result_;
    AnswerBuilder& answers_;
    FlightMember& flight_;
    ResumePart& resume_;
    Stage stage_ = Stage::unused;
    bool has_listed_ = false;
};

}  // namespace nebis::runtime
