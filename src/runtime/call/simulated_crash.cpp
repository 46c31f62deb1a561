// SPDX-License-Identifier: Apache-2.0
// For tests: does for one attempt what the servers and the clock do after its process was killed. The call is then in
// a state that the protocol already knows, that of an owner that was paused for longer than its lease.
#include "runtime/call/call.hpp"
#include "runtime/maintenance/record_actions.hpp"

#include <future>
#include <thread>

namespace nebis::runtime {
namespace {

constexpr std::chrono::seconds max_crash_time{10};
constexpr std::chrono::milliseconds locked_record_pause{10};

Result<void> expire_record_lease(StoreClient& store, const std::shared_ptr<ExecutionState>& attempt,
                                 Deadline deadline) {
    const RenewRequest request{.trace_id = attempt->trace_id,
                               .version = attempt->version.load(std::memory_order_acquire),
                               .owner = attempt->owner,
                               .lease_millis = 0};
    if (request.version == 0) return {};  // the attempt has no record
    do {
        const auto renewed = run_job<RenewOutcome>(store, std::make_shared<StoreJob>(request, deadline, attempt));
        if (!renewed) return renewed.error();
        if (renewed->kind != RenewOutcome::Kind::locked) return {};
        std::this_thread::sleep_for(locked_record_pause);
    } while (CallContext::Clock::now() < deadline);
    return Error(ErrorKind::unavailable, "the lease cannot end, because a transaction has locked the record", {},
                 "roll the attempt's transaction back first");
}

Result<void> drop_attempt_lock(GateClient& gate, const std::shared_ptr<ExecutionState>& attempt, bool cache_only,
                               Deadline deadline) {
    const LeaveRequest request{attempt->name_in_gate(), attempt->owner, nullptr, 0, attempt->key};
    const auto job = std::make_shared<GateJob>(request, deadline, attempt);
    job->cache_only = cache_only;
    if (auto lost = gate.run(job)) return *std::move(lost);
    const auto& left = std::get<Result<bool>>(job->out);
    return left ? Result<void>() : left.error();
}

}  // namespace

Result<void> Call::simulate_crash() {
    runner_.end_attempt();
    ctx_.execution.lose();
    ctx_.engine->renewer.await_round();
    ctx_.store().disable_grace();
    const Deadline deadline = Clock::now() + max_crash_time;
    Result<void> result = expire_record_lease(ctx_.store(), execution_state(), deadline);
    if (result && ctx_.rules().gate) {
        result = drop_attempt_lock(*ctx_.operation->gate, execution_state(), ctx_.rules().cache_only, deadline);
        if (ctx_.rules().fail_open) result = {};  // a retry bypasses a lock service that is unavailable
    }
    flight_.abandon();
    return result;
}

/// A step belongs to the probe of its request, which may be that of a dead attempt.
std::shared_ptr<CallWatch> Call::new_watch(const EngineContext& engine, const OperationState& operation,
                                           const Request& request, std::weak_ptr<Call> call) {
    if (request.step && request.step->parent && request.step->parent->call) {
        const auto& parent = request.step->parent->call->ctx_.execution.watch;
        return parent ? parent->probe().watch(operation, request, std::move(call)) : nullptr;
    }
    const auto probe = abandoned_record(&request) ? nullptr : engine.probe.get();
    return probe ? probe->watch(operation, request, std::move(call)) : nullptr;
}

void Call::report_to_probe(const EngineContext& engine, const OperationState& operation, const Request& request,
                           const Answer& answer) {
    if (const auto watch = new_watch(engine, operation, request, {})) watch->answered(answer);
}

bool Call::dies_before_answer(const Action& action) {
    if (result_.handler_ran() && action.recorded) ctx_.execution.watch->reach(CallStage::recorded);
    return ctx_.has_died();
}

/// A blocking call keeps its thread, so that no `catch` block or destructor of its caller runs before the test has
/// judged the retry. The call then ends without touching its record.
Call::Next Call::stop_dead() {
    const auto end = [self = shared_from_this()] {
        self->end_with(self->answers_.refused(Error(ErrorKind::unavailable, "the crash test has ended a dead attempt"),
                                              Outcome::unavailable));
    };
    if (!blocking()) {
        ctx_.execution.watch->stop(end);
        return std::nullopt;
    }
    const auto released = std::make_shared<std::promise<void>>();
    const auto future = released->get_future();
    ctx_.execution.watch->stop([released] { released->set_value(); });
    future.wait();
    end();
    return std::nullopt;
}

}  // namespace nebis::runtime
