// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "payload/record_details.hpp"
#include "payload/saved_request.hpp"
#include "payload/step_journal.hpp"
#include "payload/step_marks.hpp"
#include "protocol/step_rules.hpp"
#include "runtime/attempt/classify_exception.hpp"

#include <chrono>
#include <condition_variable>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace nebis::runtime {

struct ExecutionState;
class StoreClient;

/// What `Request::step` points to.
struct StepCall {
    std::shared_ptr<ExecutionState> parent;
    std::string item;
    std::optional<std::string> arguments = {};  ///< compared in place of the request's body
    bool partial_arguments = false;
    bool checks_value = false;  ///< the caller reports a missing value if it needs one
};

/// What `Request::saved` points to.
struct SavedCall {
    payload::SavedRequest saved;           ///< a client's request has only `arguments`
    std::optional<Record> abandoned = {};  ///< the record from which Nebis has made this request
    bool replaces_body = false;            ///< a binding may have left a secret argument out of `arguments`
};

/// Ends the attempt of an abandoned request whose callback has decided to wait. It is not logged.
struct CallbackWaits : OutcomeUnknown {
    CallbackWaits() : OutcomeUnknown("the callback waits") {}
};

/// Null for a client's request.
inline const Record* abandoned_record(const Request* request) noexcept {
    return request && request->saved && request->saved->abandoned ? &*request->saved->abandoned : nullptr;
}

/// The steps of one attempt of a request. It keeps their journal, and applies protocol/step_rules.hpp to them.
///
/// **Threads**: the set-up precedes the handler; the rest is safe.
class StepRun {
public:
    using Clock = std::chrono::steady_clock;
    using Entry = payload::JournalEntry;
    using State = Entry::State;
    using Seen = protocol::StepSeen;
    using Id = std::uint32_t;  ///< starts at 1

    /// What the records of the steps repeat, as parts of a line of details.
    struct Inherited {
        std::string fields, details;
    };

    /// How the call of a step ended.
    struct Ending {
        Seen seen = Seen::nothing;
        bool unrecorded = false;     ///< its value or refusal is not durable yet
        bool value_missing = false;  ///< the replayed value was not stored
        payload::StepMark unknown = {};
        std::exception_ptr thrown = {};
        FailureDescription failure = {};  ///< for a refusal or a failure
        protocol::Returned returned = protocol::Returned::success;
        bool by_operator = false;  ///< an operator has settled it as refused
    };

    /// What an attempt has found out about an entry before its handler.
    struct Found {
        bool removed = false;    ///< this code has no such step
        bool lost = false;       ///< it has finished, but its record does not say how
        Response response = {};  ///< read only for an abandoned request
        bool undone = false;     ///< set by `earlier_steps`
    };

    /// Only a request with a record has a journal and rules.
    struct Tracking {
        payload::StepJournal journal;
        std::vector<Found> found;  ///< one for each entry
        bool may_resume = true;    ///< false: it may only be undone
        bool abandoned = false;
        /// Returns the settings of a step; null if it is not registered.
        std::function<std::shared_ptr<const config::OperationSettings>(const std::string& name)> find_step;
        /// Writes the journal to the request's record. It blocks, and never throws.
        std::function<Result<void>(Response journal)> write;
        /// Returns that write, which points into `journal`, if a claim that goes to `store` can carry it.
        std::function<std::optional<FinishRequest>(const Response& journal, const StoreClient& store)> write_for;
    };

    /// A write of the journal for a step's claim to carry. `write` points into the other members.
    struct Offer {
        std::string trace_id;
        Response journal;
        FinishRequest write;
    };
    enum class Unusable : std::uint8_t { value, rows };
    enum class OfferEnd : std::uint8_t { written, ignored, unanswered };

    struct Conclusion {
        Classification result;
        std::optional<Error> obstacle = {};  ///< set if the handler's value or refusal may not end the request
        bool cancelled = false;              ///< the caller gets `result` in place of the handler's exception
        bool is_declined = false;            ///< see `payload::declined_header`; rows that commit are not considered
    };

    /// `settings` must outlive it.
    StepRun(const config::OperationSettings& settings, payload::StoredSteps stored, Inherited inherited)
        : settings_(settings),
          stored_(std::move(stored)),
          inherited_(std::move(inherited)),
          declared_(settings.steps.size()) {}

    const config::OperationSettings& settings() const noexcept { return settings_; }
    const payload::StoredSteps& stored() const noexcept { return stored_; }
    const Inherited& inherited() const noexcept { return inherited_; }

    // ---- set-up

    /// Continues an earlier attempt, whose finished steps are certainly kept until `kept_until`.
    void resume(payload::StoredSteps stored, Clock::time_point kept_until);
    void cancel_resume() noexcept { kept_until_.reset(); }
    bool resumed() const noexcept { return kept_until_.has_value(); }
    void track(Tracking tracking);

    // ---- the call of a step

    /// Notes the call, or says why it must not be made. `arguments` is their digest.
    Result<Id> enter(const config::OperationSettings& step, const std::string& item, std::string arguments);
    Entry entry(Id id) const;
    /// Returns the journal as `start` would write it, or null. No other write begins until `end_offer`.
    std::unique_ptr<const Offer> offer_journal(Id id, const StoreClient& store);
    void end_offer(Id id, OfferEnd end) noexcept;
    /// Call it after the step's claim. The step's handler may run only if it succeeds. It blocks.
    Result<void> start(Id id);
    void leave(Id id, Ending ending);

    /// These return false or nothing if there is no such step.
    bool set_wrote_nothing(Id id);
    bool set_needs_no_value(Id id);
    std::optional<Error> stop_at_unusable_result(Id id, Unusable why = Unusable::value);
    /// For a success that a replay cannot stand for. Returns true if the step may be repeated. Its next call then runs
    /// without a record, so the first success stays.
    bool allow_second_run(Id id);
    bool is_second_run(Id id) const;
    /// A step's result has not reached the handler.
    void interrupt();

    // ---- an effect of the handler itself, which a retry would repeat

    /// Call it before such an effect, which may follow only if it succeeds. It blocks.
    Result<void> mark_own_effect();
    /// The next write of the journal stores it.
    void set_own_effect(bool may_have_happened);
    /// The transaction that is about to commit the request's result has no other rows.
    void set_commits_no_rows();
    bool commits_no_rows() const;

    // ---- the callback for an abandoned request

    std::vector<std::pair<Entry, Found>> earlier_steps() const;
    bool may_resume() const;
    void begin_undo();
    /// False if the handler has neither called a step nor tried to end the request.
    bool has_acted() const;

    // ---- the end of the attempt

    /// Takes the handler's exception, or null if it returned. No step starts afterwards. It may be called again if the
    /// rows did not commit.
    Conclusion conclude(const std::exception_ptr& thrown, bool returned_failure, protocol::Rows rows,
                        const Request* request);
    /// The handler runs again after a rollback, and is judged like a retry.
    void forget_calls();
    /// The steps for which the concluded request must be listed.
    std::vector<Entry> standing_effects() const;
    /// Notes in the request's record that the attempt with this version lists them. It blocks.
    Result<void> note_listing(std::uint64_t version);
    /// For the caller of an attempt that leaves its request unfinished.
    Error unfinished_error() const;
    /// False if a failure would now free the key.
    bool may_have_effects() const;
    payload::StepMark mark() const;
    /// Nothing if the attempt has not got as far as `track`.
    std::optional<Response> journal_response() const;

private:
    struct Called {
        Found found = {};
        Ending ending = {};
        std::string arguments = {};
        State state_before = State::not_started;
        std::uint64_t changed_at = 0;  ///< the value of `events_` when it was last entered or left
        std::size_t position = 0;      ///< of its name among the request's steps; past their end if it is not listed
        bool was_added = false;
        bool is_second_run = false;
    };
    struct Declared {
        std::uint64_t undoes = 0;
        bool stays = false, is_local = false, is_part = false, is_repeatable = false;
    };

    // ---- journal_writes.cpp; these need `mutex_`
    Result<void> write_journal(std::unique_lock<std::mutex>& lock);
    Result<void> send_journal(std::unique_lock<std::mutex>& lock);

    /// Also reads the steps that this attempt has not called.
    void declare_all();

    // All of these need `mutex_`, and take an index of `called_` and of the journal's entries.
    Error misuse(const std::string& step, const char* what, const char* hint, const char* code) const;
    std::optional<Error> check_repeat(std::size_t index, const std::string& arguments) const;
    std::optional<Error> check_call(std::size_t index);
    std::optional<Error> check_attempt();
    void note_action();
    void fix_path_to(std::size_t index, const protocol::StepStart& start);
    void mark_started(Entry& entry, std::size_t index) const;
    /// Returns true if the journal must be written before the step runs.
    Result<bool> note_start(std::size_t index);

    // ---- step_obstacles.cpp
    void declare(const config::OperationSettings& step);
    Called new_call(const std::string& name, Found found) const;
    protocol::StepFacts facts_of(std::size_t index) const;
    std::vector<protocol::StepFacts> step_facts() const;
    protocol::RequestFacts request_facts() const;
    std::string name_of(std::size_t index) const;
    std::string missing_value_of(std::size_t index) const;
    static Error stopped_error(const std::string& why);
    /// Without `next`, the obstacle is in the way of the request's end.
    std::string describe(const protocol::StepObstacle& obstacle, std::optional<std::size_t> next) const;
    std::optional<Error> enforce(const protocol::StepVerdict& obstacle, std::optional<std::size_t> next = {});

    // ---- step_conclusion.cpp
    std::optional<std::size_t> source_of(const std::exception_ptr& thrown, const FailureDescription& failure) const;
    Classification classify_exit(const std::exception_ptr& thrown, protocol::Rows rows) const;
    Classification classify_without_record(const std::exception_ptr& thrown, protocol::Rows rows) const;
    Conclusion conclude_by_rules(const std::exception_ptr& thrown, bool returned_failure, protocol::Rows rows,
                                 const Request* request);
    bool has_lost_its_type(std::size_t index, const FailureDescription& thrown) const;
    bool has_record() const noexcept { return tracking_.write != nullptr; }
    payload::StepMark worst_mark() const;

    const config::OperationSettings& settings_;
    payload::StoredSteps stored_;
    const Inherited inherited_;
    std::optional<Clock::time_point> kept_until_;

    std::condition_variable write_ended_;
    mutable std::mutex mutex_;  ///< guards the members below
    Tracking tracking_;
    payload::StepJournal& journal_ = tracking_.journal;
    std::vector<Called> called_;
    std::vector<Declared> declared_;  ///< one for each of the request's steps
    std::uint64_t undone_names_ = 0;  ///< the bits of the steps that any undo step names
    std::vector<Entry> standing_;
    std::map<std::pair<std::string, std::string>, std::size_t> index_;  ///< by name and item
    std::uint64_t events_ = 0;
    /// After a failed write there is no further one, which the failed one might overwrite if it arrives late.
    std::optional<Error> write_error_;
    bool must_write_ = false;
    bool is_writing_ = false;  ///< there is one write of the journal at a time
    Id written_offer_ = 0;     ///< the last write was this step's offer
    Id unanswered_offer_ = 0;  ///< like `write_error_`, until this step has its claim
    bool acted_ = false, interrupted_ = false, callback_undoes_ = false, closed_ = false, commits_no_rows_ = false;
};

}  // namespace nebis::runtime
