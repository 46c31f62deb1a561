// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/call.hpp"

#include "base/coverage_point.hpp"
#include "base/owner_id.hpp"
#include "identify/trace_id.hpp"
#include "payload/step_journal.hpp"
#include "runtime/call/parts/recycling_allocator.hpp"
#include "runtime/call/request_log.hpp"
#include "runtime/call/request_report.hpp"
#include "runtime/call/senders.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

Answer forked_answer() {
    Answer answer;
    answer.error = base::forked_error();
    answer.message = answer.error->text();
    return answer;
}

/// A request must not take the lack of memory for the result of its step.
void interrupt_request_of(const StepCall* step) {
    if (step && step->parent && step->parent->steps) step->parent->steps->interrupt();
}

bool is_store_query(protocol::Action::Kind kind) {
    using Kind = protocol::Action::Kind;
    return kind == Kind::begin || kind == Kind::find || kind == Kind::note || kind == Kind::finish ||
           kind == Kind::reserve;
}

bool is_backend_query(protocol::Action::Kind kind) {
    using Kind = protocol::Action::Kind;
    return kind == Kind::enter || kind == Kind::run_atomic || is_store_query(kind);
}

bool is_backend_reply(protocol::Event::Kind kind) {
    using Kind = protocol::Event::Kind;
    return kind == Kind::entered || kind == Kind::begun || kind == Kind::found || kind == Kind::atomic_ended ||
           kind == Kind::finished || kind == Kind::reserved;
}

bool runs_application_code(protocol::Action::Kind kind) {
    using Kind = protocol::Action::Kind;
    return kind == Kind::run || kind == Kind::run_atomic || kind == Kind::hook_before || kind == Kind::hook_commit ||
           kind == Kind::hook_rollback || kind == Kind::ask;
}

}  // namespace

Call::Call(std::shared_ptr<EngineContext> engine, std::shared_ptr<OperationState> operation)
    : ctx_(std::move(engine), std::move(operation)), machine_(&ctx_.rules()), budget_(ctx_.settings().budget.count()) {
    ctx_.execution.call = this;
    ctx_.execution.sealing = ctx_.engine->sealing.get();
    if (const auto& settings = ctx_.settings(); settings.spilled_max > 0 && settings.max_response_bytes > 0) {
        ctx_.execution.answer_files = &ctx_.engine->answer_files;
        ctx_.execution.spilled_max = settings.spilled_max;
    }
}

/// A call may be destroyed before it ends, for example when a cancelled thread unwinds through an extension point.
/// Everything is released except the record, whose lease expires.
Call::~Call() {
    runner_.end_attempt();
    quota_.release();
    flight_.abandon();
    claim_.close();
    if (in_drain_latch_) ctx_.engine->drain.leave();
    if (options_.done) {  // dropped at shutdown; the caller still gets an answer
        std::exchange(options_.done, nullptr)(answers_.or_fallback([this] {
            Answer dropped = answers_.basic(Outcome::unavailable);
            dropped.error = Error(ErrorKind::unavailable, "the engine was closed before this request ended");
            return dropped;
        }));
    }
}

// ---- entry

Answer Call::run(const std::shared_ptr<EngineContext>& engine, const std::shared_ptr<OperationState>& operation,
                 const Request& request, const Handler& handler) {
    if (engine->inherited()) return forked_answer();
    std::shared_ptr<Call> call;
    try {
        Admission admission = admit(*engine, *operation, request, handler);
        if (admission.answer) {
            if (engine->probe.was_used()) report_to_probe(*engine, *operation, request, *admission.answer);
            prepare_response(*engine, *admission.answer);
            return *std::move(admission.answer);
        }
        call = std::allocate_shared<Call>(RecyclingAllocator<Call>(), engine, operation);
        call->ctx_.request = &request;
        call->runner_.set_handler(&handler);
        call->adopt(std::move(admission));
    } catch (const std::exception& fault) {
        interrupt_request_of(request.step.get());
        Answer answer = out_of_resources_answer(*engine, fault, false);
        operation->metrics.answered(answer);
        return answer;
    }
    call->begin_work();
    return call->take_answer();
}

void Call::start(const std::shared_ptr<EngineContext>& engine, const std::shared_ptr<OperationState>& operation,
                 Request request, Handler handler, CallOptions options) {
    if (engine->inherited()) return options.done(forked_answer());  // the executor may have no threads in a child
    std::shared_ptr<Call> call;
    std::optional<Answer> answer;
    const auto step = request.step;
    try {
        Admission admission = admit(*engine, *operation, request, handler);
        answer = std::move(admission.answer);
        if (answer && engine->probe.was_used()) report_to_probe(*engine, *operation, request, *answer);
        if (!answer) {
            call = std::allocate_shared<Call>(RecyclingAllocator<Call>(), engine, operation);
            auto& arguments = call->owned_.emplace<std::pair<Request, Handler>>(std::move(request), std::move(handler));
            call->ctx_.request = &arguments.first;
            call->runner_.set_handler(&arguments.second);
            call->adopt(std::move(admission));
            call->options_ = std::move(options);
            if (const auto& gone = call->options_.caller_gone; gone.stop_possible())
                call->on_caller_gone_ = std::make_unique<std::stop_callback<OnCallerGone>>(gone, OnCallerGone{call});
        }
    } catch (const std::exception& fault) {
        interrupt_request_of(step.get());
        if (call && call->options_.done) options = std::exchange(call->options_, {});
        answer = out_of_resources_answer(*engine, fault, false);
        operation->metrics.answered(*answer);
    }
    if (answer) return post_answer(engine, options, *std::move(answer));
    call->begin_work();
}

void Call::adopt(Admission admission) {
    identify::Identity& identity = admission.identity;
    ctx_.started = ctx_.now = admission.at;
    // Hashing is no part of the time budget. For a small body it takes too little time to read the clock again.
    constexpr std::size_t small_body_bytes = 2048;
    if (ctx_.request->body.size() > small_body_bytes) ctx_.now = Clock::now();
    ctx_.trace_hash = admission.trace_hash;
    ctx_.keyed = identity.keyed;
    ctx_.execution.binding = binding_for(*ctx_.engine, *ctx_.operation, *ctx_.request, identity);
    hash_.set(identity.hash);
    correction_.set_key_source(identity.source);
    previous_keys_ = std::move(admission.previous_keys);
    observer_.set_verdict(admission.would);
    ctx_.execution.request_id = identify::request_id_for(*ctx_.request, identity);
    ctx_.execution.key = std::move(identity.key);
    ctx_.execution.trace_id = std::move(identity.trace_id);
    ctx_.shard = &ctx_.operation->shards.of(ctx_.execution.trace_id);
    ctx_.execution.operation = ctx_.operation->name;
    ctx_.execution.owner = base::new_owner_id();
    resume_.adopt(admission.fields);
    if (ctx_.execution.steps)
        runner_.set_commit(std::make_unique<CommitPart>(ctx_, result_, answers_, flight_, resume_));
    step_.adopt(admission.step_id);
    provider_key_.adopt(identity.source);
    must_prepare_steps_ = step_.is_step() || ctx_.execution.steps;
    ctx_.execution.marks_writes = can_mark_writes();
    snapshot_.set_fields(std::move(admission.fields));
    if (ctx_.engine->probe.was_used())
        ctx_.execution.watch = new_watch(*ctx_.engine, *ctx_.operation, *ctx_.request, weak_from_this());
}

void Call::enter_drain_latch() {
    if (!std::exchange(in_drain_latch_, true)) ctx_.engine->drain.enter();
}

void Call::reserve_previous_keys() {
    std::shared_ptr<KeyReservation> reservation;
    try {
        reservation = std::make_shared<KeyReservation>(shared_from_this(), ctx_, hash_, answers_,
                                                       std::exchange(previous_keys_, {}), blocking());
    } catch (const std::exception& fault) {
        return end_with(out_of_resources_answer(*ctx_.engine, fault, false));
    }
    enter_drain_latch();
    reservation->run();
}

void Call::on_keys_reserved(std::optional<Answer> refusal) {
    if (refusal) return end_with(*std::move(refusal));
    if (ctx_.settings().waits_for_slow_store) ctx_.now = Clock::now();
    begin_work();
}

void Call::begin_work() {
    if (ctx_.execution.watch && ctx_.execution.watch->reach(CallStage::before_claim) == Interruption::death) {
        stop_dead();
        return;
    }
    if (!previous_keys_.empty() && !ctx_.store().store()->waits_for_this_thread()) return reserve_previous_keys();
    if (step_.must_replay() && !ctx_.store().store()->waits_for_this_thread()) return replay_step();
    Next first;
    try {
        first = first_step();
    } catch (const std::exception& fault) {
        return end_with(out_of_resources_answer(*ctx_.engine, fault, false));
    }
    if (first) drive(*first);
}

/// Returns nothing if the call has been answered or waits for its leader.
Call::Next Call::first_step() {
    const auto refuse = [this](Error error, Outcome outcome) -> Next {
        end_with(answers_.refused(std::move(error), outcome));
        return std::nullopt;
    };
    EngineContext& engine = *ctx_.engine;
    enter_drain_latch();
    const bool is_step = ctx_.request->step != nullptr;  // its request has been let in, and must be able to finish
    if (engine.drain.closed() && !is_step)
        return refuse(Error(ErrorKind::unavailable, "the engine is shutting down"), Outcome::unavailable);
    if (!ctx_.enforced()) return make_event(Event::Kind::start);
    if (const std::string& table_id = ctx_.operation->table_id; ctx_.rules().gate && !table_id.empty())
        ctx_.execution.lock_name = identify::make_lock_name(table_id, ctx_.execution.trace_id);
    if (ctx_.store().store()->waits_for_this_thread())
        return refuse(
            Error(ErrorKind::unsupported, "a protected call cannot run inside an atomic body of the same database", {},
                  "make the call before or after the body, or use another database"),
            Outcome::refused);
    if (!is_step && engine.attempts.load(std::memory_order_relaxed) >=
                        static_cast<std::int64_t>(engine.settings.limits.attempts_max))
        return refuse(Error(ErrorKind::overloaded, "too many attempts are running in this process", {},
                            "retry later, or raise `limits.attempts-max`"),
                      Outcome::unavailable);
    if (!join_or_lead()) return std::nullopt;
    return start_event();
}

/// Consults the quota and the key filter, which limit the cost of a flood of new keys. Neither lets a request run: only
/// the store's begin does.
protocol::Event Call::start_event() {
    Event start = make_event(Event::Kind::start, false);
    start.waited = std::chrono::duration_cast<std::chrono::milliseconds>(ctx_.now - ctx_.started).count();
    start.over_quota = !quota_.take();
    KeyFilter& filter = ctx_.engine->seen_keys;
    // An in-process gate answers as fast as the filter.
    if (start.over_quota || !filter.on() || !ctx_.rules().gate_is_optional() || ctx_.operation->gate->direct())
        return start;
    start.unseen = !filter.test_and_add(ctx_.key());
    ctx_.metrics().filter[start.unseen ? telemetry::FilterDecision::skipped : telemetry::FilterDecision::asked].add();
    return start;
}

// ---- the loop

void Call::drive(Event first) {
    for (Next next = first; next;) next = step(*next);
}

Call::Next Call::step(Event& event) {
    if (ctx_.engine->inherited()) {
        // The handler called fork() and returned in the child. The attempt and its record belong to the parent.
        base::never_destroy(shared_from_this());
        if (!options_.executor) owned_.emplace<Answer>(forked_answer()).handler_ran = true;
        return std::nullopt;
    }
    try {
        if (ctx_.has_died()) return stop_dead();
        update_budget(event);
        note_slow_store(event);
        if (caller_gone_.load(std::memory_order_acquire) && !abandon_sent_) {
            abandon_sent_ = true;
            if (!result_.handler_ran()) {
                const Action action = next_action(make_event(Event::Kind::abandon));
                // The machine was waiting and has stopped, so the event that ended the wait is dropped.
                if (action.kind != Action::Kind::none) return perform(action);
            }
        }
        return perform(next_action(event));
    } catch (const std::exception& fault) {
        return action_interrupted(fault);
    }
}

/// A call that has waited for another attempt begins again with a full budget.
void Call::update_budget(Event& event) {
    const bool waited = event.kind == Event::Kind::timer && waits_for_change_.load(std::memory_order_relaxed);
    if (event.kind == Event::Kind::start || waited) budget_.start(event.now);
    budget_.resume(event.now);
    if (event.now > action_.until && is_store_query(action_.kind)) {
        const StoreDeadline deadline = store_deadline();
        const SignsOfLife& signs = ctx_.store().pace().signs();
        if (deadline.current(signs) > deadline.first) {
            waited_for_slow_store_ = true;
            budget_.refill(millis_of(signs.answered.load()));
        }
    }
    event.spent = budget_.spent(event.now);
}

/// The deadline of the action in progress. A finished handler's response is held back only for the budget, unless it
/// must not be given before it is recorded, as with steps.
StoreDeadline Call::store_deadline() const {
    const Deadline until = to_deadline(action_.until);
    const bool has_result = result_.handler_ran() || machine_.answered();
    if (!has_result) return ctx_.while_alive(until, to_deadline(budget_.started()));
    const bool holds_response_back =
        !machine_.answered() && machine_.state_name() == "finishing" && !ctx_.execution.steps && !step_.is_step();
    return holds_response_back ? until : ctx_.while_alive(until, action_started_);
}

protocol::Action Call::next_action(const Event& event) {
    return ctx_.enforced() ? machine_.on(event) : unprotected_.on(event);
}

/// Makes `action` the one in progress and limits its deadline by the budget. After the answer there is no limit,
/// because the caller is not waiting.
void Call::prepare(Action& action) {
    const protocol::Millis now = millis_of(ctx_.now);
    if (runs_application_code(action.kind))
        budget_.pause(now);
    else if (action.kind != Action::Kind::wait && !machine_.answered())
        action.until = budget_.step(now, action.until, result_.handler_ran() && action.kind == Action::Kind::finish);
    action_ = action;
    action_started_ = ctx_.now;
    if (is_backend_query(action.kind)) flight_.query_sent(ctx_.now);
}

/// Lets the observer use the store's notes, and then performs the action.
Call::Next Call::share_observation(const Action& action) {
    const Deadline deadline = Clock::now() + std::min<Clock::duration>(ctx_.settings().budget, std::chrono::seconds(1));
    if (!blocking()) {
        try {
            ctx_.operation->shared_observations->threads().post([self = shared_from_this(), action, deadline] {
                self->observer_.share(deadline);
                self->resume([&] { return self->perform(action); });
            });
            return std::nullopt;
        } catch (const std::exception&) {  // without a thread, this one waits
        }
    }
    observer_.share(deadline);
    return perform(action);
}

Call::Next Call::perform(Action action) {
    if (observer_.must_share()) return share_observation(action);
    prepare(action);
    switch (action.kind) {
        case Action::Kind::none: return std::nullopt;
        case Action::Kind::enter: return enter(action);
        case Action::Kind::begin: return begin(action);
        case Action::Kind::find: return find(action);
        case Action::Kind::run: return run_handler(action);
        case Action::Kind::run_atomic: return run_atomic(action);
        case Action::Kind::hook_before:
        case Action::Kind::hook_commit:
        case Action::Kind::hook_rollback: return run_hook(action);
        case Action::Kind::note:
        case Action::Kind::finish: return finish(action);
        case Action::Kind::reserve: return reserve(action);
        case Action::Kind::ask: return ask_resolver(action);
        case Action::Kind::wait: return wait(action);
        case Action::Kind::leave: return leave(action);
        case Action::Kind::answer: return answer(action);
        case Action::Kind::done: finish_call(); return std::nullopt;
    }
    return std::nullopt;
}

protocol::Event Call::make_event(Event::Kind kind, bool read_clock) {
    if (read_clock) ctx_.now = Clock::now();
    if (is_backend_reply(kind)) flight_.query_answered();
    Event event;
    event.kind = kind;
    event.now = millis_of(ctx_.now);
    return event;
}

/// The machine learns only what failed and whether it may have been applied. The error is kept for the caller.
protocol::Event Call::failed(Event::Kind kind, Error error) {
    Event event = make_event(kind);
    event.ambiguous = error.kind() == ErrorKind::maybe_applied;
    const bool write = kind == Event::Kind::begin_failed || kind == Event::Kind::finish_failed;
    // A lost note is not read back. Its transaction is rolled back instead.
    if (event.ambiguous && write && action_.kind != Action::Kind::note) ambiguous_ = telemetry::Resolved::unresolved;
    if (event.ambiguous && kind == Event::Kind::begin_failed) claim_lost_ = ctx_.now;
    const bool of_store = write || kind == Event::Kind::find_failed || kind == Event::Kind::reserved;
    answers_.set_error(of_store ? ctx_.store().pace().explain(std::move(error)) : std::move(error));
    if (of_store) answers_.note_store_failure();
    const bool own_finish = action_.kind == Action::Kind::finish && action_.what == Action::Finish::own;
    if (kind == Event::Kind::finish_failed && own_finish && !ambiguous_) flight_.cancel_ending();
    return event;
}

void Call::job_done(const std::shared_ptr<Job>& job, std::optional<Error> lost) noexcept {
    const auto self = shared_from_this();
    resume([&]() -> Next {
        if (lost) return lost_job(*std::move(lost));
        if (auto* const store = dynamic_cast<StoreJob*>(job.get())) return from_store(*store);
        return entered(std::move(std::get<Result<EnterOutcome>>(static_cast<GateJob&>(*job).out)));
    });
}

// ---- delivery

Call::Next Call::answer(const Action& action) {
    if (ctx_.execution.watch && dies_before_answer(action)) return stop_dead();
    answers_.cache(action, hash_.value());
    quota_.count_verdict(action.verdict);
    flight_.set_answered(action.status);
    Answer answer = answers_.or_fallback([&] { return answers_.build(action); });
    if (provider_key_.recorded_status(action.status) == RecordStatus::unknown) answers_.note_open_request(answer);
    step_.adjust(answer);
    if (action.recorded || action.unprotected || action.verdict != protocol::Verdict::fresh) {
        runner_.end_attempt();
        flight_.complete(answer, action.verdict);
    } else {
        NEBIS_COVER("answered before the record was written");
    }
    check_sender(*ctx_.engine, *ctx_.operation, *ctx_.request, answer);  // the joiners check their own copies
    observer_.report(answer);
    // With an in-process store the clock is not read at each step, so the overhead is not measured.
    if (ctx_.store().direct())
        ctx_.metrics().answered(answer);
    else
        ctx_.metrics().answered(answer, ctx_.now - ctx_.started - ctx_.excluded);
    // The caller of a declined request may try another card at once.
    const bool is_declined =
        ctx_.rules().gate && action.recorded && payload::has_mark(answer.response, payload::declined_header);
    if (options_.executor && (is_declined || machine_.leaves_next_without_result())) leave_before_answer();
    deliver(std::move(answer));
    return make_event(Event::Kind::proceed, false);
}

/// Ends a call whose machine has not started.
void Call::end_with(Answer answer) {
    check_sender(*ctx_.engine, *ctx_.operation, *ctx_.request, answer);
    ctx_.metrics().answered(answer);
    deliver(std::move(answer));
    finish_call();
}

void Call::deliver(Answer answer) {
    log_answer(ctx_, result_, answers_, answer);
    report_answer(ctx_, result_, answers_, answer, snapshot_.fields());
    step_.report(result_, answer);
    if (ctx_.execution.watch) ctx_.execution.watch->answered(answer);
    if (options_.executor) return post_answer(ctx_.engine, options_, std::move(answer));
    prepare_response(*ctx_.engine, answer);
    owned_.emplace<Answer>(std::move(answer));
    caller_returned_ = true;  // the remaining steps must not block or use the caller's arguments
    ctx_.request = nullptr;
    runner_.set_handler(nullptr);
}

Answer Call::take_answer() {
    Answer answer = std::move(*std::get_if<Answer>(&owned_));
    owned_ = std::monostate();
    return answer;
}

/// The call may now outlive a drain, so it must keep nothing of its caller's.
void Call::continue_in_background() {
    if (options_.executor) {  // otherwise `owned_` holds the blocking caller's answer
        ctx_.request = nullptr;
        runner_.set_handler(nullptr);
        owned_ = std::monostate();
    }
    options_.take_job = nullptr;
    step_.release_request();
    finish_call();
}

void Call::finish_call() {
    if (ambiguous_) count_ambiguous_write(*ambiguous_);
    runner_.end_attempt();
    quota_.release();
    flight_.complete_after_answer(machine_.version());
    claim_.give_up(*ctx_.engine->telemetry->log);
    if (std::exchange(in_drain_latch_, false)) ctx_.engine->drain.leave();
}

}  // namespace nebis::runtime
