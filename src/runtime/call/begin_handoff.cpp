// SPDX-License-Identifier: Apache-2.0
// Under load a blocking caller would sleep three times: for the gate, for its begin and for its finish. To save one
// wake-up, the worker that takes the lock also queues the begin.
#include "base/coverage_point.hpp"
#include "base/failpoint.hpp"
#include "base/this_thread.hpp"
#include "runtime/call/call.hpp"

#include <utility>

namespace nebis::runtime {

/// Runs one `Call::step` on the gate's worker, up to the point where it would block. Lives on the caller's stack.
class Call::BeginHandoff final : public Continuation {
public:
    explicit BeginHandoff(Call& call) : call_(call) {}

    bool pass_on(const std::shared_ptr<Job>& job) noexcept override {
        try {
            Event event = call_.entered(std::get<Result<EnterOutcome>>(static_cast<GateJob&>(*job).out));
            call_.update_budget(event);
            next = call_.next_action(event);
            if (next->kind == Action::Kind::begin && queue_after(job)) return true;
        } catch (const std::bad_alloc&) {  // the caller's thread repeats the step
        }
        begin = nullptr;
        return false;
    }

    std::optional<Action> next;       ///< empty if the machine has not seen the gate's reply
    std::shared_ptr<StoreJob> begin;  ///< null if `next` is still to be performed

private:
    bool queue_after(const std::shared_ptr<Job>& entered) {
        call_.prepare(*next);
        const StoreDeadline deadline = call_.store_deadline();
        const auto job = std::make_shared<StoreJob>(call_.begin_request(*next), deadline, call_.shared_from_this());
        begin = job;
        base::failpoint("before-begin");
        return call_.ctx_.store().queue_after(entered, job);
    }

    Call& call_;
};

Call::Next Call::enter_blocking(const std::shared_ptr<GateJob>& job) {
    BeginHandoff handoff(*this);
    // An engine thread must not wait for its own queue. A redactor is the application's code and may block.
    const bool queued = !ctx_.store().direct() && !ctx_.rules().claim_inside;
    const bool may_redact = ctx_.settings().store_request || ctx_.operation->abandoned.is_open();
    if (queued && !base::is_engine_thread && !may_redact) job->relay = &handoff;
    if (auto lost = ctx_.operation->gate->run(job)) return lost_job(*std::move(lost));
    if (!handoff.next) return entered(std::move(std::get<Result<EnterOutcome>>(job->out)));
    if (!handoff.begin) return perform(*handoff.next);
    NEBIS_COVER("slept from enter to begun");
    if (auto lost = ctx_.store().await(*handoff.begin)) return lost_job(*std::move(lost));
    return from_store(*handoff.begin);
}

}  // namespace nebis::runtime
