// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "nebis/policy.hpp"
#include "nebis/store.hpp"

#include <array>
#include <cstdint>
#include <string_view>

/// One protected request as a state machine without I/O, threads, clocks or randomness.
///
/// The machine takes what happened (`Event`) and returns what to do next (`Action`). It never sees keys, hashes or
/// bodies; the code that drives it compares those. The runtime drives it with threads, the explorer with every possible
/// order of events, and tests with tables. It is small and trivially copyable, so the explorer saves a state by copying
/// it.
namespace nebis::protocol {

using Millis = std::int64_t;  ///< monotonic milliseconds of the process

/// The operation's settings that the machine uses. They do not change during its life.
struct Rules {
    Mode mode = Mode::execute;
    bool claim_inside = false;
    bool gate = true;                   ///< a gate is configured
    bool cache_only = false;            ///< the gate grants only the right to cache the result, and excludes nobody
    bool fail_open = true;              ///< a failing gate lets the request pass on to the store
    bool allow_unprotected = false;     ///< `on-store-failure: allow`
    bool wait_for_answer = false;       ///< `duplicate-handler: wait`
    bool refuse_finished = false;       ///< `on-finished: refuse`
    bool waits_for_slow_store = false;  ///< a claim that is confirmed after its lease is made again
    OnUnknown on_unknown = OnUnknown::hold;
    bool resolver = false;  ///< a resolver is configured
    Millis lease = 10'000;
    Millis margin = 500;  ///< the handler starts only while this much of the lease is left
    Millis wait = 0;
    Millis enter_budget = 250;
    Millis begin_budget = 2'000;
    Millis finish_budget = 5'000;   ///< how long the caller waits for the record of its finished handler
    Millis retention = 86'400'000;  ///< a record stays at least that long after the begin that made it
    Millis record_for = 600'000;    ///< how long the process keeps trying after that, or to give a claim back
    Millis retry_first = 20;        ///< back-off of repeated finishes
    Millis retry_max = 5'000;

    /// Whether a request may go to the store without a reply from the gate.
    bool gate_is_optional() const noexcept { return gate && fail_open && !claim_inside; }
};

/// A row, already compared with this request's owner and hash.
struct RowView {
    bool exists = false;
    RecordStatus status = RecordStatus::processing;
    std::uint64_t version = 0;
    bool ours = false;        ///< its owner is this attempt's
    bool lease_over = false;  ///< PROCESSING: by the store's clock
    bool expired = false;     ///< final and past expire_time
    bool fits = true;         ///< request hash equal under the row's scheme
    Millis remaining = 0;     ///< rest of the lease
    bool unwritten = false;   ///< UNKNOWN, its attempt marks its writes, and it has no mark
    bool completed = false;   ///< UNKNOWN, and the transaction that completes its request has marked it

    /// Any begin can claim the key.
    bool is_free() const noexcept { return !exists || expired || status == RecordStatus::fail; }
    bool is_decided_by_mark() const noexcept { return unwritten || completed; }
};

struct Event {
    enum class Kind : std::uint8_t {
        start,
        proceed,       ///< an action that isn't waited for (answer, leave) was carried out
        entered,       ///< the gate answered: `enter`, `remaining`
        enter_failed,  ///< no answer in time, or an error
        begun,         ///< the store answered a begin: `begin`, `version`, `ours`, `remaining`
        begin_failed,  ///< `ambiguous` if it may have been applied
        found,         ///< the store answered a find: `row`
        find_failed,
        handled,        ///< the handler ended: `result`
        atomic_ended,   ///< the transaction runner ended: `report`; for `found` also `begin`, `ours`, `remaining`
        hooked,         ///< a hook ended: `ok`; otherwise `ambiguous` if its outcome is unknown
        finished,       ///< the store answered a finish: `applied`, else `row`
        finish_failed,  ///< `ambiguous`
        reserved,       ///< the store answered a reserve: `ok`
        resolved,       ///< the resolver answered: `resolution`
        timer,          ///< a wait ended, by time or because something may have changed
        abandon,        ///< the caller has left; sent only while waiting or before the handler runs
    };
    Kind kind = Kind::start;
    Millis now = 0;
    EnterOutcome::Kind enter{};
    BeginOutcome::Kind begin{};
    AtomicReport::Kind report{};
    Resolution::Kind resolution{};
    RecordStatus result =
        RecordStatus::success;  ///< handled: what the handler's end means. atomic committed: what was recorded
    bool ours = false;          ///< begun as in_progress, finished or unknown: the row's owner is this attempt's
    bool fits = true;           ///< reserved for drivers; the store compared already
    bool applied = false;
    bool ambiguous = false;
    bool ok = false;
    bool answered = false;     ///< begin_failed: the store is available but refused, e.g. a damaged record
    bool not_started = false;  ///< handled: the handler was never started (executor refused, drained)
    bool unseen = false;       ///< start: the key filter has not seen this key, so the gate is skipped
    bool over_quota = false;   ///< start: the caller may create no new key; known keys are answered
    bool may_wait = false;     ///< finished, finish_failed: the caller still has time for a slow store
    /// found, find_failed, finish_failed: the store has not answered an earlier write yet, and may still commit it
    bool write_pending = false;
    std::uint64_t version = 0;
    Millis remaining = 0;
    Millis sent = 0;  ///< begun as acquired: the begin left its queue no earlier than this
    /// begun as in_progress: the lease has expired, and this new process may recover the record from this time on
    Millis recoverable_at = 0;
    Millis waited = 0;  ///< start: the part of `wait` already spent on a leader in this process
    Millis spent = 0;   ///< handled, atomic_ended, hooked: the part of `finish_budget` already used
    RowView row{};
};

/// The kind of answer that a caller gets.
enum class Verdict : std::uint8_t {
    none,
    fresh,     ///< the handler's own result; `recorded` if it is durable
    row,       ///< the row's status and response: a replay, or what was settled meanwhile
    cached,    ///< the gate's cached result
    resolved,  ///< what the resolver said and was just recorded
    in_progress,
    mismatch,
    unknown,
    duplicate,
    fenced_off,
    unavailable,  ///< without effect; with `maybe`, unknown after an ambiguous commit
    abandoned,    ///< the caller has left
    over_quota,   ///< the key is new, and its caller is over its quota
};

struct Action {
    enum class Kind : std::uint8_t {
        none,  ///< nothing to do now; wait for the outstanding event
        enter,
        begin,  ///< with the take-over flags, except during the store's recovery grace
        find,
        run,         ///< the handler (`unprotected`: without a record)
        run_atomic,  ///< the handler through its transaction runner; claim before or inside by the rules
        hook_before,
        hook_commit,
        hook_rollback,
        note,     ///< hooked: keep outcome_ref (and the response) in the PROCESSING row: a finish to PROCESSING
        finish,   ///< to `status`, by `what`
        reserve,  ///< a renew with `ask` on the row last seen
        ask,      ///< the resolver
        wait,     ///< until `until` or a change
        answer,   ///< give the caller `verdict`; then feed `proceed`
        leave,    ///< the gate, with the result if `keep`; not waited for; then feed `proceed`
        done,
    };
    enum class Finish : std::uint8_t {
        own,        ///< this attempt's result, from PROCESSING or UNKNOWN
        give_back,  ///< to FAIL: the handler never ran (from MARKED too)
        settle,     ///< what the resolver said, from UNKNOWN, in the name of the row's owner and version
        release,    ///< the same, to FAIL, for an `unwritten` row
        complete,   ///< the same, to SUCCESS without a response, for a `completed` row
    };
    Kind kind = Kind::none;
    Verdict verdict = Verdict::none;
    Finish what = Finish::own;
    RecordStatus status = RecordStatus::success;
    bool recorded = true;
    bool maybe = false;
    bool unprotected = false;
    bool keep = false;             ///< leave: keep the result that was answered
    bool take_over_lease = false;  ///< begin
    bool take_over_unknown = false;
    bool lapse = false;
    bool background = false;    ///< wait: the remaining steps are a precaution, and must not delay a shutdown
    std::uint64_t version = 0;  ///< finish, answer
    Millis until = 0;           ///< deadline of the action, or the end of the wait
    Millis retry_after = 0;
};

class RequestMachine {
public:
    explicit RequestMachine(const Rules* rules) noexcept : rules_(rules) {}

    /// Feed one event, get the next action. **Errors**: none; an event that can't come in this state is a bug and
    /// aborts the process.
    Action on(const Event& event);

    std::uint64_t version() const noexcept { return version_; }
    bool holds_record() const noexcept { return acquired_; }
    bool answered() const noexcept { return answered_; }
    /// True if the current action is `answer`, and the next one is a `leave` that keeps no result.
    bool leaves_next_without_result() const noexcept;
    bool ended() const noexcept { return state_ == State::done; }
    /// Monotonic moment after which the handler must not start, and `check()` fails unless renewed.
    Millis lease_end() const noexcept { return first_sent_ + rules_->lease - rules_->margin; }
    /// For the explorer: a value that is equal for two machines exactly when they will behave the same. Times are
    /// relative to `now`.
    std::array<std::uint64_t, 3> digest(Millis now) const noexcept;
    std::string_view state_name() const noexcept;

private:
    enum class State : std::uint8_t {
        idle,
        quota_finding,
        entering,
        held_finding,
        beginning,
        reading_back,
        orphan_waiting,
        orphan_finding,
        running,
        atomic_running,
        hook_before,
        noting_ref,
        noting_response,
        hook_commit,
        hook_rollback,
        finishing,
        finish_waiting,
        giving_back,
        give_back_waiting,
        disproving,
        disprove_waiting,
        inside_disproving,
        reserving,
        asking,
        settling,
        mark_finding,
        releasing,
        waiting,
        wait_finding,
        answering,
        leaving,
        done,
    };

    /// An unused claim is given back for `record_for`, and with at least this many tries however slow the replies are.
    /// Otherwise it would become UNKNOWN although nothing happened.
    static constexpr std::uint8_t least_tries = 6;
    /// The minimum polling interval of a waiting duplicate. A change notification may end the wait sooner.
    static constexpr Millis shortest_wait = 20;
    /// The pause before a record is tried again while a slow commit holds it.
    static constexpr Millis slow_commit_pause = 200;

    // One step each; the event's handling by state is in `on`.
    Action started(const Event& event);
    Action quota_found(const Event& event);
    Action enter(Millis now);
    Action entered(const Event& event);
    Action begin(Millis now);
    Action send_begin(Millis now);
    Action begun(const Event& event);
    Action begin_failed(const Event& event);
    Action read_back(const Event& event);
    Action acquired(Millis now, std::uint64_t version);
    Action handled(const Event& event);
    Action hook_ended(const Event& event);
    Action noted(const Event& event);
    Action atomic_ended(const Event& event);
    Action disprove(Millis now);
    Action disproved(const Event& event);
    Action inside_disproved(const Event& event);
    Action disprove_again(Millis now);
    bool record_may_be_gone(Millis now) const noexcept;
    Action finish(const Event& event, RecordStatus status, Verdict then);
    Action send_finish(Millis now);
    Action finish_ended(const Event& event);
    Action give_back(Millis now);
    Action send_give_back(Millis now);
    Action gave_back(const Event& event);
    bool worth_another_try(Millis now) const noexcept;
    Action orphan(const Event& event);
    Action unknown_row(Millis now, std::uint64_t version);
    Action seek_mark(Millis now);
    Action mark_found(const Event& event);
    Action reserved(const Event& event);
    Action resolved(const Event& event);
    Action settled(const Event& event);
    Action held(const Event& event);
    Action in_progress(Millis now, Millis remaining);
    Action await_recovery(const Event& event);
    Action look_again(const Event& event);
    Action finished_row(RecordStatus status);
    Action answer(Verdict verdict);
    Action after_answer(Millis now);
    bool must_release_lock() const noexcept;
    Action leave(Millis now);
    Action after_leave(Millis now);
    Action find(State next, Millis now);
    Action wait(State next, Millis until);
    Action back_off(State next, Millis now);
    static std::uint32_t expected(State state) noexcept;
    [[noreturn]] void unexpected(const Event& event) const noexcept;

    const Rules* rules_;
    State state_ = State::idle;
    Verdict then_ = Verdict::fresh;  ///< what to answer when the finish under way is recorded
    RecordStatus finish_status_ = RecordStatus::success;
    bool lock_ = false;       ///< the gate's lock is, or may be, ours
    bool lock_sure_ = false;  ///< the gate confirmed it, so we held it before all later steps
    bool acquired_ = false;
    bool answered_ = false;
    bool abandoned_ = false;
    bool ran_ = false;  ///< the handler was started
    bool unprotected_ = false;
    bool begin_resent_ = false;  ///< an ambiguous begin was repeated with the same owner
    bool stray_ = false;         ///< a begin whose reply was lost may still be applied
    bool asked_ = false;         ///< the resolver is asked at most once for a request
    bool sought_mark_ = false;   ///< a request settles at most one row by its mark
    bool keep_ = false;          ///< leave keeps the answered result
    bool recording_ = false;     ///< the caller has its answer; the record is still being written
    bool giving_back_ = false;   ///< answered already; the claim is still to be given back
    bool late_claim_ = false;    ///< the claim that is being given back was confirmed after its lease
    bool wait_after_leave_ = false;
    bool maybe_ = false;
    std::uint8_t tries_ = 0;
    std::uint64_t version_ = 0;
    std::uint64_t row_version_ = 0;  ///< of an UNKNOWN row being asked about
    Millis first_sent_ = 0;          ///< when the first begin of this round was sent: the lease counts from then
    Millis phase_started_ = 0;
    Millis back_off_ = 0;
    Millis wait_end_ = 0;
    Millis recoverable_at_ = 0;  ///< see `Event::recoverable_at`
    Millis remaining_ = 0;
};

}  // namespace nebis::protocol
