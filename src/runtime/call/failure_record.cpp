// SPDX-License-Identifier: Apache-2.0
// With `claim: inside`, a rollback removes the claim. A final refusal, or an unknown outcome that holds the key, then
// gets a record of its own.
#include "runtime/call/call.hpp"
#include "runtime/maintenance/record_actions.hpp"

#include <thread>

namespace nebis::runtime {

/// Without that record it is an ordinary failure, which no cache may replay.
void Call::keep_failure(Event& event) {
    if (!result_.holds_key() && event.result != RecordStatus::rejected) return;
    const Deadline deadline = Clock::now() + ctx_.settings().budget;
    Result<void> stored = store_failure(event.result, deadline);
    // What has ended the transaction may have broken the store's connections too.
    const auto may_succeed_later = [&] { return !stored && stored.error().code() != "fenced-off"; };
    for (std::chrono::milliseconds pause{2};
         result_.holds_key() && may_succeed_later() && Clock::now() + pause < deadline; pause *= 2) {
        std::this_thread::sleep_for(pause);
        stored = store_failure(event.result, deadline);
    }
    event.now = millis_of(ctx_.now = Clock::now());
    if (stored) return flight_.set_recorded(event.result);
    ctx_.metrics().finish_failures.add();
    ctx_.engine->telemetry->log->write({.level = telemetry::Level::warn,
                                        .message = "a failure was not recorded, so its request may run again",
                                        .operation = *ctx_.operation->name,
                                        .detail = stored.error().text()});
    event.result = RecordStatus::fail;
}

/// May be repeated, because it recognizes what an earlier try has written.
Result<void> Call::store_failure(RecordStatus status, Deadline deadline) {
    using Kind = BeginOutcome::Kind;
    const auto job_for = [&](const auto& request) {
        return std::make_shared<StoreJob>(request, ctx_.while_alive(deadline, deadline - ctx_.settings().budget),
                                          shared_from_this());
    };
    const auto taken = [] {
        return Error(ErrorKind::unavailable, "another attempt has claimed the key").with_code("fenced-off");
    };
    Action action = action_;
    action.until = millis_of(deadline);
    const auto begun = run_job<BeginOutcome>(ctx_.store(), job_for(begin_request(action)));
    if (!begun) return begun.error();
    if (begun->kind == Kind::unknown && status == RecordStatus::unknown) return {};
    // The server may not have noticed yet that our own transaction has lost its connection.
    if (begun->kind == Kind::in_progress && begun->owner != ctx_.execution.owner)
        return Error(ErrorKind::unavailable, "another transaction holds the key");
    if (begun->kind != Kind::acquired && begun->kind != Kind::in_progress) return taken();
    ctx_.execution.version.store(begun->version, std::memory_order_release);
    quota_.settle(begun->attempts == 1);
    FinishRequest request;
    request.trace_id = ctx_.execution.trace_id;
    request.version = begun->version;
    request.owner = ctx_.execution.owner;
    request.status = status;
    request.retention_millis = ctx_.settings().retention.count();
    request.outcome_ref = result_.hold_mark();
    if (status == RecordStatus::rejected) request.response = &result_.stored();
    result_.pin();
    const auto finished = run_job<FinishOutcome>(ctx_.store(), job_for(request));
    if (!finished) return finished.error();
    return finished->applied ? Result<void>() : taken();
}

}  // namespace nebis::runtime
