// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/call/parts/attempt_result.hpp"
#include "runtime/call/parts/commit_part.hpp"
#include "runtime/call/parts/flight_member.hpp"

#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace nebis::runtime {

/// How a handler ended: with a response or with an exception.
struct HandlerExit {
    std::optional<Response> response;
    std::exception_ptr failure;
};

/// Runs the application's code for one call (handler, transaction hooks, resolver) on the current thread, and keeps the
/// attempt's lease renewed meanwhile. If a handler ends its thread, the unwinding passes through.
class HandlerRunner {
public:
    using Clock = CallContext::Clock;

    HandlerRunner(CallContext& context, AttemptResult& result, FlightMember& flight) noexcept
        : ctx_(context), result_(result), flight_(flight) {}

    void set_handler(const Handler* handler) noexcept { handler_ = handler; }
    const Handler& handler() const noexcept { return *handler_; }
    void set_commit(std::unique_ptr<CommitPart> commit) noexcept { commit_ = std::move(commit); }
    /// Null unless the request has steps.
    CommitPart* commit() const noexcept { return commit_.get(); }

    /// Counts the attempt as running. Returns false if it is counted already.
    bool start_attempt(const protocol::Action& action);
    /// Renews the lease until `end_attempt`. `execution` keeps the call alive that long.
    void hold_lease(protocol::Millis lease_end, std::shared_ptr<ExecutionState> execution);
    void end_attempt();

    void mark_started(Clock::time_point now) noexcept;
    Clock::time_point started() const noexcept { return started_; }
    HandlerExit run_blocking(Execution& execution);
    /// Moves a handler's result into the AttemptResult, and returns the status for the record.
    RecordStatus accept(HandlerExit&& exit);
    void count_duration(RecordStatus status);

    /// `atomic`: adds the settings to `claim`, which may then point into `sealed_body`.
    std::optional<Error> complete_claim(AtomicClaim& claim, std::string& sealed_body);
    /// `atomic`: completes `claim` and runs the handler in a transaction. Calls `on_start`, if set, before the handler.
    AtomicReport run_in_transaction(AtomicClaim claim, Execution& execution, const std::function<void()>& on_start);

    /// Throws if a crash test interrupts the call at this stage.
    void throw_if_interrupted(CallStage stage) const;
    /// `atomic`: throws if a test has asked to interrupt this call before its commit.
    void throw_injected_fault() const;

    /// `hooked`: calls the transaction hooks, and passes on what they throw.
    std::optional<Error> begin_hooked(const Execution& execution);
    std::optional<Error> end_hooked(bool commit);
    const std::string& transaction_id() const noexcept { return ctx_.execution.transaction_id; }

    /// Asks the resolver or the coordinator for the outcome of an UNKNOWN record. Passes on what the resolver throws.
    Resolution::Kind resolve(Record record, Deadline deadline);

private:
    void describe_record();
    std::optional<Error> seal_request(BeginRequest& begin, std::string& sealed_body) const;
    Response run_body(void* transaction, Execution& execution);
    Response run_body_with_steps(void* transaction, Execution& execution);

    CallContext& ctx_;
    AttemptResult& result_;
    FlightMember& flight_;
    std::unique_ptr<CommitPart> commit_;
    const Handler* handler_ = nullptr;  ///< null once a blocking caller has its answer
    Clock::time_point started_{};
    std::optional<LeaseRenewer::Slot> lease_;
    bool in_attempt_ = false;
};

}  // namespace nebis::runtime
