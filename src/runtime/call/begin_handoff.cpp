// SPDX-License-Identifier: Apache-2.0
// Under load a blocking caller would sleep three times: for the gate, for its begin, for its finish. Between the first
// two it has nothing to do that another thread couldn't, so the worker who brings the lock queues the begin.
#include "base/coverage_point.hpp"
#include "base/failpoint.hpp"
#include "base/this_thread.hpp"
#include "runtime/call/call.hpp"

#include <utility>

namespace nebis::runtime {

/// Lives on the caller's stack. One step of `Call::step`, up to where that would block.
class Call::ToBegin final : public Continuation {
public:
    explicit ToBegin(Call& call) : call_(call) {}

    bool pass_on(const std::shared_ptr<Job>& job) noexcept override {
        try {
            Event event = call_.entered(std::get<Result<EnterOutcome>>(static_cast<GateJob&>(*job).out));
            call_.note_time(event);
            next = call_.next_action(event);
            if (next->kind == Action::Kind::begin && queue_after(job)) return true;
        } catch (const std::bad_alloc&) {  // the caller tries for himself
        }
        begin = nullptr;
        return false;
    }

    std::optional<Action> next;       ///< empty: the machine hasn't heard of the gate's answer
    std::shared_ptr<StoreJob> begin;  ///< null: `next` is still to be done

private:
    bool queue_after(const std::shared_ptr<Job>& entered) {
        call_.take_up(*next);
        const Deadline deadline{std::chrono::milliseconds(next->until)};
        const auto job = std::make_shared<StoreJob>(call_.begin_request(*next), deadline, call_.shared_from_this());
        begin = job;
        base::failpoint("before-begin");
        return call_.home_->store->queue_after(entered, job);
    }

    Call& call_;
};

Call::Next Call::enter_blocking(const std::shared_ptr<GateJob>& job) {
    ToBegin relay(*this);
    // A worker of ours must not wait for its own queue; a redactor is the caller's code, and may block.
    const bool queued = !home_->store->direct() && !operation_->rules.claim_inside;
    if (queued && !base::is_engine_thread && !operation_->settings.store_request) job->relay = &relay;
    if (auto lost = operation_->gate->run(job)) return lost_job(*std::move(lost));
    if (!relay.next) return entered(std::move(std::get<Result<EnterOutcome>>(job->out)));
    if (!relay.begin) return perform(*relay.next);
    NEBIS_COVER("slept from enter to begun");
    if (auto lost = home_->store->await(*relay.begin)) return lost_job(*std::move(lost));
    return from_store(*relay.begin);
}

}  // namespace nebis::runtime
