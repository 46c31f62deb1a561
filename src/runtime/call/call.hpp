// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "protocol/request_machine.hpp"
#include "runtime/attempt/classify_exception.hpp"
#include "runtime/attempt/execution_state.hpp"
#include "runtime/attempt/lease_renewer.hpp"
#include "runtime/backend/job.hpp"
#include "runtime/call/time_budget.hpp"
#include "runtime/context/engine_context.hpp"
#include "runtime/context/operation_state.hpp"
#include "runtime/duplicates/remote_waiters.hpp"
#include "runtime/duplicates/single_flight.hpp"

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <vector>

namespace nebis::runtime {

/// How a call is made.
struct CallOptions {
    Executor* executor = nullptr;  ///< null: the blocking shape, everything on the caller's thread
    Executor* answers = nullptr;   ///< where `done` runs; null: as `executor`
    std::function<void(Answer)> done;
    std::stop_token caller_gone;
    bool patient = false;  ///< joins a running attempt whatever the policy says (batches)
    /// Batches: called when the handler starts or the call waits for another attempt; perhaps more than once.
    std::function<void()> end_turn;
};

/// One protected request: feeds its RequestMachine with what happens and does what it says. The blocking, callback and
/// coroutine shapes are this one loop; they differ in where an action's result comes from: at once, or later through
/// `job_done`, a timer, an executor.
///
/// Exactly one thread drives a call at a time: the caller's own in the blocking shape, in the others whoever brings the
/// awaited event. A blocking call whose record couldn't be written yet goes on without its caller.
class Call final : public JobSink, public std::enable_shared_from_this<Call> {
public:
    Call(std::shared_ptr<EngineContext> services, std::shared_ptr<OperationState> operation);
    ~Call();

    /// The blocking shape.
    static Answer run(const std::shared_ptr<EngineContext>& services, const std::shared_ptr<OperationState>& operation,
                      const Request& request, const Handler& handler);
    /// The callback shape.
    static void start(const std::shared_ptr<EngineContext>& services, const std::shared_ptr<OperationState>& operation,
                      Request request, Handler handler, CallOptions options);

    void job_done(const std::shared_ptr<Job>& job, std::optional<Error> lost) noexcept override;

    /// For duplicates of the same process, on any thread, while this call leads: nobody has taken its attempt over, nor
    /// does the store hold its end, which others would know and tell before we hear of it.
    bool surely_runs() const noexcept {
        return !ending_.load(std::memory_order_acquire) && !execution_.lost() &&
               execution_.lease_left(Clock::now()).count() > 0;
    }

    /// A handler that answers later has ended.
    void completed(std::optional<Response> response, std::exception_ptr failure);

private:
    using Clock = std::chrono::steady_clock;
    using Event = protocol::Event;
    using Action = protocol::Action;
    using Next = std::optional<Event>;  ///< the result of an action if it is there already; else it comes by itself

    // ---- call.cpp: in, the loop, out
    struct Admission {
        std::optional<Answer> answer;
        identify::Identity identity;
        std::vector<identify::Identity> previous_keys;
        std::size_t hash = 0;  ///< of the trace id, for this process's tables
        Clock::time_point at{};
    };
    static Admission admit(EngineContext& services, OperationState& operation, const Request& request,
                           const Handler& handler);
    static LocalCache::Found look_near(EngineContext& services, const OperationState& operation,
                                       const base::HashedKey& key, Clock::time_point now);
    static Result<RequestHash> hash_of(EngineContext& services, identify::Identification& who,
                                       const LocalCache::Found& near, const base::HashedKey& key);
    static std::optional<Answer> from_cache(EngineContext& services, OperationState& operation, const Request& request,
                                            const identify::Identity& identity, const CachedResult& hit);
    void identified(Admission admission);
    void count_call();
    void begin_work();
    Next first_step();
    void drive(Event first);
    Next step(Event& event);
    Action next_action(const Event& event);
    static void make_whole(const EngineContext& services, Answer& answer);
    static void hand_over(const std::shared_ptr<EngineContext>& services, CallOptions& options, Answer answer);
    void end_with(Answer answer);
    void deliver(Answer answer);
    void finish_call();
    Answer take_answer();
    void caller_left();
    static Answer forked_answer();
    Next leave_to_parent();
    void end_turn() const {
        if (options_.end_turn) options_.end_turn();
    }
    base::HashedKey key() const noexcept { return {execution_.trace_id, trace_hash_}; }
    /// For the thread that drives: it changes when a blocking caller leaves.
    bool blocking() const noexcept { return !options_.executor && !left_; }

    // ---- previous_keys.cpp: records of the previous release
    class KeyReservation;
    void reserve_previous_keys();
    bool try_other_noise(const BeginOutcome& outcome);

    // ---- broken_off.cpp: when memory or threads run out
    Next broken_off(const std::exception& fault);
    Event work_broke_off(const std::exception& fault);
    Next wait_broke_off();
    static Answer plain_answer(const EngineContext& services, const std::exception& fault, bool handler_ran);
    /// What `make` makes, or a plain answer when there is no memory for a better one.
    template <class Make>
    Answer made(const Make& make) const {
        try {
            return make();
        } catch (const std::exception& fault) {
            return plain_answer(*services_, fault, handler_ran_);
        }
    }
    /// Goes on with what `work` says.
    template <class Work>
    void go_on(const Work& work) {
        Next next;
        try {
            next = work();
        } catch (const std::exception& fault) {
            next = broken_off(fault);
        }
        if (next) drive(*next);
    }

    // ---- unprotected.cpp: observe mode, switched off, no key
    Action unprotected(const Event& event);
    telemetry::Would would_be(const protocol::RowView& row) const;

    // ---- flood.cpp: a filter and a quota in front
    Event first_event();
    bool take_new_key();
    void key_is(bool made);
    void count_over_quota(protocol::Verdict verdict);

    // ---- joining.cpp: duplicates of the same process
    enum class SharedKind : std::uint8_t {
        answer,       ///< for good, the same for all
        answer_then,  ///< what held when the leader asked: whoever came later asks again
        busy_then,    ///< so too: somebody else's attempt ran
        running,      ///< an attempt runs, and you don't wait for it
        again,        ///< nothing came of it: begin yourself
    };
    struct Shared {
        SharedKind kind = SharedKind::again;
        Answer answer;
        Clock::time_point asked{};
    };
    static std::shared_ptr<const Shared> plain(SharedKind kind) noexcept;
    std::shared_ptr<const Shared> share(const Answer& answer, protocol::Verdict verdict) const;
    bool join_or_lead();
    bool wait_for_leader(std::uint32_t ticket);
    void watch_leader(std::uint32_t ticket);
    void leader_is_late(std::uint32_t ticket, bool caller_gone);
    void told(std::shared_ptr<const Shared> shared);
    bool heard();
    void mark_running();
    void land(const Answer& answer, protocol::Verdict verdict);
    void land_late();
    Clock::time_point waits_until() const;
    Clock::time_point asks_until() const;
    Answer joiner_late() const;
    Answer joiner_out_of_time(SingleFlight::Left left) const;
    Answer joiner_knows_nothing() const;
    SharedKind shared_kind(const Answer& answer, protocol::Verdict verdict) const;

    // ---- actions.cpp: what the machine asks for
    Next perform(Action action);
    void take_up(Action& action);
    void note_time(Event& event);
    void bound(Action& action);
    struct Posted;
    Next elsewhere(Event::Kind ended, std::function<Next()> work);
    Event never_run(Event::Kind ended);
    Next enter(const Action& action);
    Next leave(const Action& action);
    Next begin(const Action& action);
    Next find(const Action& action);
    Next finish(const Action& action);
    Next reserve(const Action& action);
    Next wait(const Action& action);
    Next to_store(const std::shared_ptr<StoreJob>& job);
    Next from_store(StoreJob& job);
    BeginRequest begin_request(const Action& action);

    /// `passed`: time may have passed since the clock was last read.
    Event event(Event::Kind kind, bool passed = true);
    Event waited();
    Event failed(Event::Kind kind, Error error);
    Event lost_job(Error error);
    Event not_begun(Error error, bool store_is_away);
    Event entered(Result<EnterOutcome> outcome);
    Next begun(Result<BeginOutcome> outcome);
    std::optional<Error> hash_as(const BeginOutcome& outcome);
    bool in_time_after_all(const BeginOutcome& outcome);
    void learn(Event& event, BeginOutcome& outcome);
    Event found(Result<FindOutcome> outcome);
    Event finished(Result<FinishOutcome> outcome);
    Event reserved(Result<RenewOutcome> outcome);
    bool same_scheme(const RequestHash& stored);
    protocol::RowView view(const std::optional<Record>& record, StoreMillis now) const;
    bool keeps_answer(const Action& action) const;
    void resolved(telemetry::Resolved how);

    std::uint32_t open_wait();
    bool close_wait(std::uint32_t ticket);
    void drop_timer();
    void woken(std::uint32_t ticket);

    // ---- correction.cpp: a different request takes over a FAIL record
    bool allows_correction() const;
    bool may_correct(const BeginOutcome& outcome) const;
    Next correct();
    Next corrected();
    Event correction_failed(Error error);

    // ---- reporting.cpp: log lines
    static void warn_of_noise(EngineContext& services, const OperationState& operation, const std::string& pointer);
    static void warn_of_credentials(EngineContext& services, OperationState& operation, const Request& request);
    void report(Answer& answer) const noexcept;
    void log_exception(const std::exception_ptr& failure, std::string_view request_id) const;
    void log_error(telemetry::LogLimit& limit, telemetry::Event event, const Error* error,
                   std::string_view request_id) const;
    void log_request(telemetry::Event event, std::string_view request_id) const;

    // ---- relay.cpp: a blocking caller's way from enter to begin
    class ToBegin;
    Next enter_blocking(const std::shared_ptr<GateJob>& job);

    // ---- handling.cpp: handlers and other extension points
    void start_attempt(const Action& action);
    void end_attempt();
    Next run_handler(const Action& action);
    Next run_later();
    Next run_atomic(const Action& action);
    Next hook(const Action& action);
    Next ask(const Action& action);
    Event call_handler();
    void thread_ends();
    Event not_started(Event::Kind ended, const char* why);
    Event handler_ended(std::optional<Response> response, std::exception_ptr failure);
    std::optional<Error> seal_request(BeginRequest& begin, std::string& body) const;
    AtomicReport transact(const Action& action);
    Event atomic_ended(AtomicReport report);
    Event atomic_unprotected();
    void ending(std::exception_ptr failure, Event& event);
    void committed(AtomicReport& report);
    Response run_body(void* transaction, Execution& execution);
    void count_handler(RecordStatus result);
    /// What is kept of the answer, by what its record may hold in place of one too large.
    enum class InPlace : std::uint8_t { nothing, a_file, what_the_runner_wrote };
    void note_size(InPlace in_place);
    Response spilled();
    Execution execution();
    const Response* kept_response() const;
    std::string redacted(const Request& request) const;

    // ---- answering.cpp
    Next answer(const Action& action);
    Answer make_answer(const Action& action);
    Answer bare(Outcome outcome) const;
    std::string words(Outcome outcome) const;
    Response missing_response() const;
    std::chrono::milliseconds retry_after(std::int64_t millis = 0) const;
    void met_forgotten(const BeginOutcome& taken);
    Answer refused(Error error, Outcome outcome = Outcome::refused) const;
    void refused_duplicate(Answer& answer) const;
    void replay(Answer& answer, RecordStatus status, Response response, std::uint64_t version,
                std::uint32_t attempts) const;
    void keep(const Action& action);
    void keep_result(const Action& action);
    void count(const Answer& answer) const;

    /// What a duplicate is told to wait when nothing better is known.
    static constexpr std::int64_t busy_retry_millis = 1'000;
    /// S29: finished results live this long in the gate's cache.
    static constexpr std::chrono::milliseconds gate_results_live{std::chrono::minutes(10)};

    const std::shared_ptr<EngineContext> services_;
    const std::shared_ptr<OperationState> operation_;
    const Shard* home_;  ///< where this key's record is
    CallOptions options_;
    const Request* request_ = nullptr;  ///< the caller's, or `own_request_`; null once a blocking caller has left
    const Handler* handler_ = nullptr;
    std::optional<Request> own_request_;
    std::optional<Handler> own_handler_;

    ExecutionState execution_;  ///< key, trace id, owner …; handed out through an aliasing pointer
    RequestHash hash_;
    KeyRule::Kind key_source_ = KeyRule::Kind::automatic;
    bool tried_other_noise_ = false;
    std::vector<identify::Identity> previous_keys_;  ///< until they are reserved
    protocol::RequestMachine machine_;
    Budget budget_;
    Action action_;  ///< the one whose event is awaited
    std::size_t trace_hash_ = 0;
    Clock::time_point started_{};
    Clock::time_point now_{};  ///< read again after whatever may have taken time
    Clock::time_point handler_started_{};
    Clock::time_point sent_{};    ///< the last question to the store or the gate
    Clock::time_point asked_{};   ///< the last one that was answered: what we know held then
    Clock::duration not_ours_{};  ///< since the start: spent in the handler, or waiting for another attempt

    // ---- what was learnt on the way
    std::optional<Record> record_;  ///< the row last seen
    StoreMillis record_seen_ = 0;
    std::shared_ptr<const CachedResult> cached_;
    std::chrono::milliseconds cache_ttl_{0};
    Response response_;  ///< of the handler or the resolver, or the refusal
    Response tombstone_;
    std::string snapshot_;
    std::string transaction_;  ///< `hooked`: the coordinator's id
    std::exception_ptr failure_;
    std::exception_ptr thrown_;  ///< what the handler threw, even if a classifier says that it is done
    RecordStatus thrown_as_ = RecordStatus::fail;  ///< a joiner shares only the exception of a failed attempt
    std::optional<Error> error_;
    std::shared_ptr<Result<bool>> correction_;  ///< while the store is asked: whether the key is free
    std::optional<LeaseRenewer::Slot> lease_;
    std::uint64_t other_version_ = 0;  ///< of the attempt that is waited for
    RecordStatus ended_as_ = RecordStatus::processing;
    std::optional<RecordStatus> recorded_;
    std::size_t answer_bytes_ = 0;                  ///< of `kept_response`
    std::optional<telemetry::Resolved> ambiguous_;  ///< a write's reply was lost: what is to be believed so far

    std::optional<CallerQuota::Caller> caller_;  ///< where there is a quota
    std::chrono::milliseconds quota_wait_{0};
    bool key_counted_ = false;
    bool key_taken_ = false;  ///< of the caller's quota, until it is known whether the key is new
    bool keyed_ = true;
    bool handler_ran_ = false;
    bool in_attempt_ = false;
    bool counted_ = false;  ///< in EngineContext::calls
    bool leads_ = false;    ///< a flight
    bool left_ = false;     ///< the blocking caller has its answer
    bool lent_ = false;     ///< a stuck driver may hold views of our parts
    bool too_large_ = false;
    bool told_gone_ = false;
    bool inner_failure_ = false;  ///< `thrown_` came from a protected call inside the handler
    bool store_failed_ = false;   ///< `error_` came from the store
    std::uint8_t corrections_ = 0;
    bool begun_late_ = false;  ///< see in_time_after_all
    std::uint8_t rehashed_ = 0;
    std::uint8_t naps_ = 0;  ///< of `wait_broke_off`
    telemetry::Would would_ = telemetry::Would::run;
    std::atomic<bool> gone_{false};
    std::atomic<bool> ending_{false};  ///< see surely_runs
    std::atomic<bool> waits_for_change_{
        false};  ///< the machine waits for another's attempt: the caller's leaving ends that

    // ---- waiting
    std::atomic<std::uint32_t> signal_{0};  ///< odd: a wait is open; what a blocking caller sleeps on
    std::mutex wait_mutex_;                 ///< of the two below
    base::TimerQueue::Id timer_{};
    std::optional<RemoteWaiters::Ticket> watching_;
    std::shared_ptr<const Shared> shared_;  ///< from the leader
    std::optional<Response> later_response_;
    std::exception_ptr later_failure_;
    std::optional<Answer> answer_;  ///< blocking: until `take_answer`
    std::optional<std::stop_callback<std::function<void()>>> on_caller_gone_;
};

}  // namespace nebis::runtime
