// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/attempt/step_run.hpp"
#include "runtime/call/admit.hpp"
#include "runtime/call/parts/call_context.hpp"

namespace nebis::runtime {

/// What a Call does because its request has steps: it takes an unfinished record over, and keeps its journal. For any
/// other call, each function does nothing.
class ResumePart {
public:
    explicit ResumePart(CallContext& context) noexcept : ctx_(context) {}

    /// `fields` is the line with the request's business fields, or empty.
    void adopt(std::string_view fields);

    /// True if this call could resume the request of this record.
    bool is_unfinished(const Record& record, StoreMillis now) const;
    /// Returns true if the next begin takes the unfinished record over, and false if another attempt comes first. It
    /// blocks.
    Result<bool> reserve(const Record& record, StoreMillis now, const StoreDeadline& deadline);
    /// The latest time at which the next begin may use that reservation; 0 if there is none.
    StoreMillis reserved_until() const noexcept;
    /// Lets one begin use the reservation.
    void complete(BeginRequest& request) noexcept;
    /// The journal that the claim must carry; empty for a first attempt.
    std::string_view carried_journal() const noexcept { return state_ ? state_->carried : std::string_view(); }
    /// Takes the count of attempts in the record that this call has claimed.
    void claimed(std::uint64_t attempts) noexcept;
    bool resumed() const noexcept { return state_ && ctx_.execution.steps->resumed(); }

    /// Reads how the started steps have ended. The handler may run only if it succeeds. It blocks if `resumed`.
    Result<void> prepare();
    /// True if the request may not end with this status before `list_standing_effects` has succeeded.
    bool must_list(RecordStatus status) const;
    /// Returns false if the attempt has lost its record. It blocks.
    Result<bool> list_standing_effects(const StoreDeadline& deadline);
    /// Makes the finish keep the journal of an unfinished request. It then points into this object.
    void complete(FinishRequest& request, bool handler_ran);

private:
    /// Allocated only for a request with steps.
    struct State {
        Record record;  ///< as the last attempt left it
        payload::StepJournal journal;
        std::string carried;
        StoreMillis reserved_until = 0;
        bool claimed_another_record = false;
        bool noted_listing = false, listed = false;
        std::string final_mark;
        std::optional<Response> final_journal;
    };

    std::chrono::milliseconds time_kept(const Record& record, const payload::StoredSteps& stored,
                                        StoreMillis now) const;
    Result<StepRun::Found> read_step(payload::JournalEntry& entry) const;
    bool fits_record(const Response& journal) const noexcept;
    FinishRequest journal_write(const Response& journal) const noexcept;
    Result<void> write_journal(Response journal) const noexcept;

    CallContext& ctx_;
    std::unique_ptr<State> state_;
};

}  // namespace nebis::runtime
