// SPDX-License-Identifier: Apache-2.0
// The actions of a Call whose `atomic` transaction belongs to a host.
//
// With `claim: inside`, the record is read through the store and not in the host's transaction. So a repeat opens no
// transaction, sees only durable rows, and neither depends on a REPEATABLE READ snapshot nor starts one. The read
// grants nothing: the host's INSERT or compare-and-set decides.
#include "base/failpoint.hpp"
#include "payload/record_details.hpp"
#include "payload/response_size.hpp"
#include "payload/sealed_store.hpp"
#include "runtime/attempt/host_transaction.hpp"
#include "runtime/call/call.hpp"
#include "runtime/call/completion_state.hpp"
#include "runtime/maintenance/record_actions.hpp"

#include <algorithm>
#include <thread>
#include <utility>

namespace nebis::runtime {

class Call::HostedAttempt final : public HostTransaction,
                                  public JobSink,
                                  public std::enable_shared_from_this<HostedAttempt> {
public:
    HostedAttempt(std::shared_ptr<Call> call, HostRunner& host)
        : call_(std::move(call)), ctx_(call_->ctx_), host_(host) {
        claim_.unprotected = call_->action_.kind != Action::Kind::run_atomic;
        claim_.inside = ctx_.rules().claim_inside && !claim_.unprotected;
        claim_.version = call_->action_.version;
    }

    Next start() {
        if (!claim_.inside)
            return call_->dispatch(claim_.unprotected ? Event::Kind::handled : Event::Kind::atomic_ended,
                                   [self = shared_from_this()] { return self->offer(); });
        const auto job = job_for(FindRequest{ctx_.execution.trace_id});
        job->sink = shared_from_this();
        ctx_.store().submit(job);
        return std::nullopt;
    }

    void job_done(const std::shared_ptr<Job>& job, std::optional<Error> lost) noexcept override {
        const auto self = shared_from_this();
        read_at_ = Clock::now();
        call_->resume([&] {
            return call_->dispatch(Event::Kind::atomic_ended, [self, job, lost] {
                return self->decide(result_of<FindOutcome>(static_cast<StoreJob&>(*job), lost), true);
            });
        });
    }

    const AtomicClaim& claim() const noexcept override { return claim_; }
    Execution execution() const override { return Execution(call_->execution_state()); }

    const Write& next_write() override {
        // The store's clock is at least this far. The host may have waited long for a connection.
        const auto elapsed = std::chrono::duration_cast<std::chrono::microseconds>(Clock::now() - read_at_);
        const std::int64_t micros = store_now_ * 1000 + elapsed.count();
        write_.row = protocol::begun_row(write_.existing ? &*write_.existing : nullptr, verdict_, claim_.begin, 0,
                                         {micros / 1000, static_cast<std::uint64_t>(micros)});
        if (!wait_end_) wait_end_ = step_deadline();
        base::failpoint("before-begin");
        return write_;
    }

    void claimed() override {
        claim_.version = write_.row.version;
        ctx_.execution.version.store(write_.row.version, std::memory_order_release);
        ctx_.execution.attempt.store(write_.row.attempts, std::memory_order_release);
        wait_end_.reset();
        base::failpoint("after-begin");
        call_->flight_.mark_running();
    }

    void claim_failed(Retry retry) override {
        may_wait_ = retry == Retry::yes;
        call_->resume([&] {
            const bool retries = retry != Retry::no && wait_end_ && Clock::now() + pause_ < *wait_end_;
            if (retries) std::this_thread::sleep_for(std::exchange(pause_, std::min(pause_ * 2, max_pause)));
            call_->flight_.query_sent(Clock::now());
            auto found = ask<FindOutcome>(FindRequest{ctx_.execution.trace_id});
            read_at_ = Clock::now();
            return decide(std::move(found), retries);
        });
    }

    void start_handler(void* transaction, CompletionState::Receiver ended) override {
        const auto self = shared_from_this();  // the attempt may end before the handler returns
        const Completion completion = Completion(std::make_shared<CompletionState>(std::move(ended), transaction))
                                          .through([self](Response response) {
                                              self->call_->runner_.throw_injected_fault();
                                              return response;
                                          });
        try {
            call_->runner_.throw_if_interrupted(CallStage::start);
            call_->runner_.handler().later()(*ctx_.request, execution(), completion);
        } catch (...) {
            completion.fail(std::current_exception());
        }
    }

    void handler_ended() noexcept override {
        call_->flight_.query_sent(Clock::now());
        call_->flight_.mark_ending();
    }

    void end(AtomicReport report) override {
        base::failpoint("transaction-over");
        call_->resume([&]() -> Next {
            if (ctx_.has_died()) return call_->stop_dead();
            if (claim_.unprotected) return call_->unprotected_transaction_ended(std::move(report));
            const bool failed = claim_.inside && report.kind == AtomicReport::Kind::rolled_back && report.failure;
            report.hold_mark = claim_.store->hold_mark();
            Event event = call_->atomic_ended(std::move(report));
            if (failed && claim_.version != 0)
                call_->keep_failure(event);
            else if (failed)
                event.result = RecordStatus::fail;  // the handler never had the key
            return event;
        });
    }

    Result<void> hold() override {
        if (claim_.unprotected) return {};
        FinishRequest request;
        request.trace_id = claim_.trace_id;
        request.version = claim_.version;
        request.owner = claim_.owner;
        request.status = RecordStatus::processing;
        request.from_unknown = false;
        request.retention_millis = claim_.retention_millis;
        request.outcome_ref = claim_.store->hold_mark();
        if (request.outcome_ref.empty() || claim_.store->traits().single_writer)
            return Error(ErrorKind::unsupported, "this store cannot keep an `atomic` record from being taken over");
        const auto marked =
            finish_patiently(ctx_.store(), request, ctx_.while_alive(step_deadline(), Clock::now()), call_);
        if (!marked) return marked.error();
        if (!marked->applied) return Error(ErrorKind::unavailable, "the attempt no longer owns its record");
        return {};
    }

    void finish(Response response) override {
        call_->resume([&]() -> Next {
            Event event = call_->handler_ended({std::move(response), nullptr});
            if (claim_.unprotected) return event;
            // The machine records the result of a transaction that has not written the record itself.
            event.kind = Event::Kind::atomic_ended;
            event.report = AtomicReport::Kind::rolled_back;
            return event;
        });
    }

private:
    static constexpr std::chrono::milliseconds max_pause{250};

    Deadline step_deadline() const { return Clock::now() + ctx_.settings().budget / 2; }

    template <class Input>
    std::shared_ptr<StoreJob> job_for(const Input& request) const {
        return std::make_shared<StoreJob>(request, ctx_.while_alive(step_deadline(), Clock::now()), call_);
    }

    template <class Output>
    static Result<Output> result_of(StoreJob& job, const std::optional<Error>& lost) {
        if (lost) return *lost;
        return std::move(std::get<Result<Output>>(job.out));
    }

    template <class Output, class Input>
    Result<Output> ask(const Input& request) const {
        const auto job = job_for(request);
        return result_of<Output>(*job, ctx_.store().run(job));
    }

    Next offer() {
        if (Next refused =
                call_->refuse_late_start(claim_.unprotected ? Event::Kind::handled : Event::Kind::atomic_ended))
            return refused;
        if (auto error = call_->runner_.complete_claim(claim_, sealed_request_)) return unavailable(*std::move(error));
        if (std::string_view& snapshot = claim_.begin.request_snapshot;
            snapshot.size() > payload::largest_body(ctx_.execution.store_limit))
            snapshot = snapshot.substr(0, payload::details_size(snapshot, claim_.begin.request_hash));
        call_->result_.set_handler_ran(true);
        host_.adopt(shared_from_this());
        return std::nullopt;
    }

    /// Answers from the record, or lets the host claim the key.
    Next decide(Result<FindOutcome> found, bool may_claim) {
        call_->result_.set_handler_ran(false);
        if (!found) return unavailable(std::move(found).error());
        std::optional<Record>& record = found->record;
        store_now_ = found->now;
        const bool binds = record && !call_->view(record, store_now_).expired;
        if (binds && (call_->hash_.check_steps(*record) || !call_->hash_.make_comparable(record->request_hash)))
            return unavailable(
                Error(ErrorKind::unavailable, "this version of Nebis does not know the record's hash scheme"));
        claim_.begin = call_->begin_request(call_->action_);
        write_.existing.reset();
        BeginOutcome refusal;
        refusal.kind = BeginOutcome::Kind::in_progress;
        if (record) {
            const protocol::RowHead head{record->status,      record->version,      record->owner,
                                         record->attempts,    record->request_hash, record->lease_expire_time,
                                         record->expire_time, record->update_time};
            const std::string_view hold_mark = payload::without_seals(*ctx_.store().store()).hold_mark();
            if (!hold_mark.empty() && protocol::forbids_take_over(record->outcome_ref, hold_mark))
                claim_.begin.take_over_lease = claim_.begin.take_over_unknown = false;
            verdict_ = protocol::judge_begin(head, claim_.begin, store_now_);
            write_.existing = head;
            if (!protocol::acquires(verdict_)) {
                may_claim = false;
                refusal = protocol::refused_begin(head, verdict_, store_now_);
            }
        }
        if (may_claim) return offer();
        if (may_wait_ && call_->correction_.applies_to(refusal)) return call_->correct();
        if (refusal.kind == BeginOutcome::Kind::finished || refusal.kind == BeginOutcome::Kind::unknown)
            refusal.record = std::move(record);
        if (!may_wait_) call_->caller_gone_.store(true, std::memory_order_release);
        Event event = call_->make_event(Event::Kind::atomic_ended);
        event.report = AtomicReport::Kind::found;
        call_->apply_begin(event, refusal);
        return event;
    }

    Event unavailable(Error error) {
        AtomicReport report;
        report.error = std::move(error);
        return call_->atomic_ended(std::move(report));
    }

    const std::shared_ptr<Call> call_;
    CallContext& ctx_;
    HostRunner& host_;
    AtomicClaim claim_;
    std::string sealed_request_;  ///< `claim_` points into it
    Write write_;
    protocol::BeginVerdict verdict_ = protocol::BeginVerdict::counts_as_new;
    StoreMillis store_now_ = 0;  ///< the store's clock in the reply that arrived at `read_at_`
    Clock::time_point read_at_;
    std::optional<Deadline> wait_end_;  ///< of the wait for another transaction
    std::chrono::milliseconds pause_{4};
    bool may_wait_ = true;
};

HostRunner* Call::host_runner() const noexcept {
    return blocking() ? nullptr : dynamic_cast<HostRunner*>(runner_.handler().runner().get());
}

Call::Next Call::run_hosted(HostRunner& host) {
    return std::make_shared<HostedAttempt>(shared_from_this(), host)->start();
}

}  // namespace nebis::runtime
