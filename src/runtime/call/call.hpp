// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/this_thread.hpp"
#include "protocol/request_machine.hpp"
#include "runtime/attempt/write_marks.hpp"
#include "runtime/backend/job.hpp"
#include "runtime/call/admit.hpp"
#include "runtime/call/delivery.hpp"
#include "runtime/call/parts/commit_part.hpp"
#include "runtime/call/parts/correction.hpp"
#include "runtime/call/parts/handler_runner.hpp"
#include "runtime/call/parts/provider_key_part.hpp"
#include "runtime/call/parts/request_snapshot.hpp"
#include "runtime/call/parts/resume_part.hpp"
#include "runtime/call/parts/step_part.hpp"
#include "runtime/call/parts/time_budget.hpp"
#include "runtime/call/parts/unprotected.hpp"
#include "runtime/call/previous_keys.hpp"
#include "runtime/duplicates/waiter.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <variant>
#include <vector>

namespace nebis::runtime {

class HostRunner;

/// One request. Feeds events to its RequestMachine and performs the actions that the machine returns. Blocking,
/// callback and coroutine calls share this loop. They differ in whether an action's result is returned at once or
/// arrives later from a job, a timer or an executor.
///
/// One thread drives a call at a time: the caller's if the call blocks, otherwise the thread that delivers the awaited
/// event. A blocking call whose record is not written yet continues in the background after its caller has returned.
///
/// The parts are members by value, so a request makes one allocation for all of them.
class Call final : public JobSink,
                   public FlightJoiner,
                   public ReservationSink,
                   public std::enable_shared_from_this<Call> {
public:
    Call(std::shared_ptr<EngineContext> engine, std::shared_ptr<OperationState> operation);
    ~Call();

    /// Makes a blocking call.
    static Answer run(const std::shared_ptr<EngineContext>& engine, const std::shared_ptr<OperationState>& operation,
                      const Request& request, const Handler& handler);
    /// Starts a call that answers through `options.done`.
    static void start(const std::shared_ptr<EngineContext>& engine, const std::shared_ptr<OperationState>& operation,
                      Request request, Handler handler, CallOptions options);

    /// Called when a handler answers through its Completion.
    void completed(HandlerExit exit);
    /// Commits the mark of attempt/write_marks.hpp, if the attempt needs one. It blocks. Call it while the handler
    /// runs.
    Result<void> mark_write();
    /// Waits for any transaction that has marked the record, and then reads the mark. It blocks. Call it while the
    /// handler runs.
    Result<WriteMark> read_mark();
    /// For tests: ends the lease and frees the lock, and writes no result. It blocks. Call it while the handler runs,
    /// and do not let the handler answer meanwhile.
    Result<void> simulate_crash();
    /// For a request with steps whose handler runs in the program's own transaction.
    CommitPart& commit() noexcept { return *runner_.commit(); }
    /// For a crash test, while the handler runs.
    const std::string& trace_id() const noexcept { return ctx_.execution.trace_id; }

    void job_done(const std::shared_ptr<Job>& job, std::optional<Error> lost) noexcept override;
    std::shared_ptr<FlightJoiner> retain() override { return shared_from_this(); }
    void on_flight_result(std::shared_ptr<const FlightResult> result) override;
    void on_keys_reserved(std::optional<Answer> refusal) override;

private:
    using Clock = CallContext::Clock;
    using Event = protocol::Event;
    using Action = protocol::Action;
    using Next = std::optional<Event>;  ///< an action's result; empty if it arrives later or the call has ended
    class BeginHandoff;
    class HostedAttempt;
    struct PostedTask;
    struct OnCallerGone {
        std::weak_ptr<Call> call;
        void operator()() const {
            if (const auto alive = call.lock()) alive->caller_left();
        }
    };

    static Deadline to_deadline(protocol::Millis until) { return Deadline(std::chrono::milliseconds(until)); }
    /// Only for the driving thread: the value changes when a blocking caller gets its answer.
    bool blocking() const noexcept { return !options_.executor && !caller_returned_; }
    std::shared_ptr<ExecutionState> execution_state() { return {shared_from_this(), &ctx_.execution}; }
    void end_turn() const {
        if (options_.end_turn) options_.end_turn();
    }

    // ---- call.cpp: entry, the loop, delivery
    void adopt(Admission admission);
    void enter_drain_latch();
    void reserve_previous_keys();
    void begin_work();
    Next first_step();
    Event start_event();
    void drive(Event first);
    Next step(Event& event);
    Action next_action(const Event& event);
    void prepare(Action& action);
    Next perform(Action action);
    Next share_observation(const Action& action);
    Event make_event(Event::Kind kind, bool read_clock = true);
    Event failed(Event::Kind kind, Error error);
    void update_budget(Event& event);
    StoreDeadline store_deadline() const;
    Next answer(const Action& action);
    void end_with(Answer answer);
    void deliver(Answer answer);
    Answer take_answer();
    void continue_in_background();
    void finish_call();

    /// Continues the loop with the result of `work`.
    template <class Work>
    void resume(const Work& work) {
        Next next;
        try {
            next = work();
        } catch (const std::exception& fault) {
            next = action_interrupted(fault);
        }
        if (next) drive(*next);
    }

    // ---- backend_actions.cpp, begin_handoff.cpp: requests to the gate and the store, and their replies
    Next enter(const Action& action);
    Next enter_blocking(const std::shared_ptr<GateJob>& job);
    Event entered(Result<EnterOutcome> outcome);
    Next leave(const Action& action);
    void leave_before_answer();
    Next to_store(const std::shared_ptr<StoreJob>& job);
    Next from_store(StoreJob& job);
    Event lost_job(Error error);
    BeginRequest begin_request(const Action& action);
    Next begin(const Action& action);
    Next begun(Result<BeginOutcome> outcome);
    void note_slow_store(Event& event) const;
    Event not_begun(Error error, bool store_unavailable);
    protocol::Millis recoverable_at(const BeginOutcome& outcome) const;
    bool retry_late_begin(const BeginOutcome& outcome);
    void apply_begin(Event& event, BeginOutcome& outcome);
    Next correct();
    Next corrected();
    Event correction_failed(Error error);
    Next find(const Action& action);
    Event found(Result<FindOutcome> outcome);
    protocol::RowView view(const std::optional<Record>& record, StoreMillis now) const;
    bool stores_response(const Action& action) const;
    Next finish(const Action& action);
    Event finished(Result<FinishOutcome> outcome);
    Next reserve(const Action& action);
    Event reserved(Result<RenewOutcome> outcome);
    void count_ambiguous_write(telemetry::Resolved how);

    // ---- handler_actions.cpp: the application's code
    Next dispatch(Event::Kind ends_with, std::function<Next()> work);
    Event task_dropped(Event::Kind ends_with);
    Event not_started(Event::Kind kind, const char* reason);
    Event refuse_start(Event::Kind kind, Error reason);
    Next refuse_late_start(Event::Kind kind);
    void start_attempt(const Action& action);
    Next run_handler(const Action& action);
    Next call_handler();
    Next call_async_handler();
    Event handler_ended(HandlerExit&& exit);
    void thread_exiting();
    Next run_atomic(const Action& action);
    AtomicReport transact(const Action& action);
    Event atomic_ended(AtomicReport report);
    Event run_unprotected_transaction();
    Event unprotected_transaction_ended(AtomicReport report);
    Next run_hook(const Action& action);
    Next ask_resolver(const Action& action);

    template <class Run>
    auto guard_thread_exit(const Run& run_handler_code) {
        try {
            return run_handler_code();
        } catch (...) {
            if (base::thread_is_ending()) thread_exiting();
            throw;
        }
    }

    // ---- hosted_attempt.cpp: a transaction that a host runs in steps
    HostRunner* host_runner() const noexcept;
    Next run_hosted(HostRunner& host);

    // ---- failure_record.cpp: a failure that must outlast the rollback of its `claim: inside` transaction
    void keep_failure(Event& event);
    Result<void> store_failure(RecordStatus status, Deadline deadline);

    // ---- mark_actions.cpp
    std::string_view store_mark() const noexcept;
    bool can_mark_writes() const noexcept;
    Result<FinishOutcome> update_open_record(std::string_view mark, const StoreDeadline& deadline);
    const Response& keep_completed_response();

    // ---- step_actions.cpp
    Next with_store_thread(const std::function<Next()>& work);
    Next resume_request(BeginOutcome outcome);
    Next prepare_steps();
    Next run_transaction_with_steps();
    Next list_and_finish();
    void replay_step();

    // ---- wait_actions.cpp
    Next wait(const Action& action);
    void end_wait(Waiter::Ticket ticket);
    void disarm_wait() { waiter_.disarm(ctx_.engine->timers, *ctx_.shard->changes); }
    Event wait_ended();
    void caller_left();
    bool join_or_lead();
    Clock::time_point result_deadline() const;
    Clock::time_point status_deadline() const;
    Answer joiner_timed_out(SingleFlight::Left left) const;
    bool wait_for_leader(Waiter::Ticket ticket);
    void set_leader_timer(Waiter::Ticket ticket);
    void leave_flight(Waiter::Ticket ticket, bool caller_gone);
    bool apply_flight_result();

    // ---- simulated_crash.cpp
    static std::shared_ptr<CallWatch> new_watch(const EngineContext& engine, const OperationState& operation,
                                                const Request& request, std::weak_ptr<Call> call);
    static void report_to_probe(const EngineContext& engine, const OperationState& operation, const Request& request,
                                const Answer& answer);
    bool dies_before_answer(const Action& action);
    Next stop_dead();

    // ---- out_of_resources.cpp
    Next action_interrupted(const std::exception& fault);
    Event work_interrupted(const std::exception& fault);
    Next wait_interrupted();

    CallContext ctx_;
    OpenClaims::Entry claim_{ctx_.engine->claims, *ctx_.operation, ctx_.execution.trace_id};
    CallOptions options_;
    /// A non-blocking call owns its arguments. A blocking call keeps its answer until the caller takes it.
    std::variant<std::monostate, std::pair<Request, Handler>, Answer> owned_;

    protocol::RequestMachine machine_;
    Budget budget_;
    Action action_;  ///< the action in progress
    Deadline action_started_{};

    RequestHasher hash_{ctx_};
    Correction correction_{ctx_};
    QuotaTicket quota_{ctx_};
    AttemptResult result_{ctx_};
    AnswerBuilder answers_{ctx_, result_, quota_};
    FlightMember flight_{ctx_, result_, answers_};
    HandlerRunner runner_{ctx_, result_, flight_};
    Observer observer_{ctx_, hash_, correction_, quota_, answers_};
    UnprotectedMachine unprotected_{ctx_, observer_};
    ResumePart resume_{ctx_};
    StepPart step_{ctx_, answers_};
    ProviderKeyPart provider_key_{ctx_};
    Waiter waiter_;

    std::vector<PreviousKey> previous_keys_;  ///< until they are reserved
    RequestSnapshot snapshot_;
    std::unique_ptr<const Response> completed_response_;
    std::uint64_t awaited_version_ = 0;             ///< of the other attempt that a duplicate waits for
    Deadline claim_sent_{};                         ///< when the last begin that got a reply left its queue
    Deadline claim_lost_{};                         ///< when the last begin without a reply was given up
    std::optional<telemetry::Resolved> ambiguous_;  ///< what is known so far about a write whose reply was lost
    bool claim_pending_ = false;                    ///< the store had not ended that begin when the last find was sent
    bool waited_for_slow_store_ = false;
    bool must_prepare_steps_ = false;
    bool retried_late_begin_ = false;
    bool left_before_answer_ = false;
    bool in_drain_latch_ = false;
    bool caller_returned_ = false;  ///< the blocking caller has its answer
    bool abandon_sent_ = false;     ///< `caller_gone_` has been acted on
    std::uint8_t fallback_sleeps_ = 0;
    std::atomic<bool> caller_gone_{false};
    std::atomic<bool> waits_for_change_{false};  ///< waits for another attempt; the caller's leaving ends that wait

    std::shared_ptr<const FlightResult> flight_result_;  ///< written by the leader before it closes the wait
    HandlerExit completion_;                             ///< written by `completed` before it closes the wait
    std::unique_ptr<std::stop_callback<OnCallerGone>> on_caller_gone_;
};

}  // namespace nebis::runtime
