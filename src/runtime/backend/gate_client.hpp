// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/gate.hpp"
#include "runtime/backend/client_base.hpp"

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace nebis::runtime {

class GateJob final : public Job {
public:
    enum Kind : unsigned { enters, leaves, renews, others };
    using Other = std::function<bool(GateSession*, const Error*, Deadline)>;

    GateJob(EnterRequest in, Deadline deadline, std::shared_ptr<const void> owner)
        : Job(enters, in.trace_id, deadline, std::move(owner)), in(in) {}
    GateJob(LeaveRequest in, Deadline deadline, std::shared_ptr<const void> owner)
        : Job(leaves, in.trace_id, deadline, std::move(owner)), in(in) {}
    GateJob(LockRenewRequest in, Deadline deadline, std::shared_ptr<const void> owner)
        : Job(renews, in.trace_id, deadline, std::move(owner)), in(in) {}
    GateJob(Other in, Deadline deadline, std::shared_ptr<const void> owner)
        : Job(others, {}, deadline, std::move(owner)), in(std::move(in)) {}

    void fail(const Error& error) override;
    bool leads_on() const noexcept override;
    /// True until its result is set.
    bool unanswered() const noexcept { return !answered && (out.index() == 0 || out.valueless_by_exception()); }

    bool cache_only = false;  ///< see payload/cache_only.hpp
    bool answered = false;    ///< for `others`, which set no `out`
    std::variant<EnterRequest, LeaveRequest, LockRenewRequest, Other> in;
    std::variant<std::monostate, Result<EnterOutcome>, Result<bool>> out;  ///< set once the job has run
};

/// The engine's client for one lock service. Unlike StoreClient it needs no clock and no grace period, because the
/// store has the last word on every key.
class GateClient final : public ClientBase<Gate, GateSession, GateTraits> {
public:
    static std::shared_ptr<GateClient> make(std::shared_ptr<Gate> gate, const ClientOptions& options,
                                            base::TimerQueue& timers, ClientMetrics reporter);
    ~GateClient() override { stop(); }

    const std::shared_ptr<Gate>& gate() const noexcept { return driver_; }
    /// True if other record tables may use it too, so that a name in it must include the id of its table.
    bool shared() const noexcept { return !direct() && !driver_->traits().one_table; }

    /// Direct gates only.
    Result<EnterOutcome> enter(const EnterRequest& request, Deadline deadline);
    Result<bool> leave(const LeaveRequest& request, Deadline deadline);
    Result<bool> renew(const LockRenewRequest& request, Deadline deadline);

    std::optional<Error> run(const std::shared_ptr<GateJob>& job);
    /// Returns at once. If the job has no sink, its result is dropped.
    void submit(const std::shared_ptr<GateJob>& job);
    /// For a job that no caller waits for: holds it for a few milliseconds, so that several share a round trip.
    void submit_soon(std::shared_ptr<GateJob> job);
    /// Sends the jobs that are being held, and stops the queue.
    void stop();
    /// Used by purge; see `GateSession::evict`. Blocks.
    Result<void> evict(std::string_view trace_id, const Owner* take, std::int64_t lease_millis, Deadline deadline);

    /// Starts a health probe and returns at once. Its result shows in `state`.
    void probe(Deadline deadline);

private:
    GateClient(std::shared_ptr<Gate> gate, const ClientOptions& options, ClientMetrics reporter)
        : ClientBase(std::move(gate), options, std::move(reporter)) {}
    template <class Outcome, class Request, class Call>
    Result<Outcome> directly(telemetry::StoreOp op, const Request& request, Deadline deadline, Call call);
    std::optional<Error> admit();
    void count_failure(const Error* cause, Clock::time_point now, Deadline deadline) override;
    void run_batch(std::span<Job* const> batch) noexcept override;
    void send(std::span<Job* const> batch);
    void submit_held() noexcept;

    std::mutex held_mutex_;
    std::vector<std::shared_ptr<GateJob>> held_;
    std::function<void()> schedule_held_;  ///< empty after `stop`
};

}  // namespace nebis::runtime
