// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/timer_queue.hpp"
#include "nebis/gate.hpp"
#include "runtime/backend/batch_queue.hpp"
#include "runtime/backend/circuit_breaker.hpp"
#include "runtime/backend/client_metrics.hpp"
#include "runtime/backend/health_probe.hpp"
#include "runtime/backend/session_pool.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>

namespace nebis::runtime {

class GateJob final : public Job {
public:
    enum Kind : unsigned { enters, leaves, renews, others };
    using Other = std::function<bool(GateSession*, const Error*, Deadline)>;

    GateJob(EnterRequest in, Deadline deadline, std::shared_ptr<const void> keeps)
        : Job(enters, in.trace_id, deadline, std::move(keeps)), in(in) {}
    GateJob(LeaveRequest in, Deadline deadline, std::shared_ptr<const void> keeps)
        : Job(leaves, in.trace_id, deadline, std::move(keeps)), in(in) {}
    GateJob(LockRenewRequest in, Deadline deadline, std::shared_ptr<const void> keeps)
        : Job(renews, in.trace_id, deadline, std::move(keeps)), in(in) {}
    GateJob(Other in, Deadline deadline, std::shared_ptr<const void> keeps)
        : Job(others, {}, deadline, std::move(keeps)), in(std::move(in)) {}

    void fail(const Error& error) override;
    bool leads_on() const noexcept override;
    /// Nobody has set its result.
    bool unanswered() const noexcept { return !answered && (out.index() == 0 || out.valueless_by_exception()); }

    bool answered = false;  ///< `others`: they set no `out`
    std::variant<EnterRequest, LeaveRequest, LockRenewRequest, Other> in;
    std::variant<std::monostate, Result<EnterOutcome>, Result<bool>> out;  ///< set once it was carried
};

/// Everything between the calls and the gate: as StoreClient, without clock and grace, because a gate is never the
/// truth.
class GateClient final : public std::enable_shared_from_this<GateClient> {
public:
    struct Options {
        std::optional<std::size_t> max_sessions;
        std::size_t batch_max = 64;
        std::size_t queue_max = 10'000;
        std::size_t breaker_failures = 5;
        std::chrono::milliseconds breaker_open{1'000};
        std::chrono::milliseconds session_wait{800};
    };

    static std::shared_ptr<GateClient> make(std::shared_ptr<Gate> gate, Options options, base::TimerQueue& timers,
                                            ClientMetrics watch);
    ~GateClient();

    const std::shared_ptr<Gate>& gate() const noexcept { return gate_; }
    bool direct() const noexcept { return traits_.in_process; }

    /// Direct gates only.
    Result<EnterOutcome> enter(const EnterRequest& request, Deadline deadline);
    Result<bool> leave(const LeaveRequest& request, Deadline deadline);
    Result<bool> renew(const LockRenewRequest& request, Deadline deadline);

    std::optional<Error> run(const std::shared_ptr<GateJob>& job);
    /// Without a sink nobody is told: what isn't waited for.
    void submit(const std::shared_ptr<GateJob>& job);
    /// The operator's steps; blocks.
    Result<void> evict(std::string_view trace_id, const Owner* take, std::int64_t lease_millis, Deadline deadline);

    ClientMetrics& reporter() noexcept { return watch_; }
    ClientStats state() const;
    /// Returns at once; `state` will tell whether it answered by the deadline.
    void knock(Deadline deadline);
    void stop();

private:
    class BatchCarrier;
    using Clock = std::chrono::steady_clock;

    GateClient(std::shared_ptr<Gate> gate, Options options, ClientMetrics watch);
    template <class Outcome, class Request, class Call>
    Result<Outcome> directly(telemetry::StoreOp op, const Request& request, Deadline deadline, Call call);
    std::optional<Error> admit();
    void judge(bool ok, const Error* why, Deadline deadline);
    void carry(std::span<Job* const> batch) noexcept;
    void carry_all(std::span<Job* const> batch);

    const std::shared_ptr<Gate> gate_;
    const Options options_;
    const GateTraits traits_;
    ClientMetrics watch_;
    SessionPool<Gate, GateSession> sessions_;
    CircuitBreaker breaker_;
    HealthProbe knock_;
    std::unique_ptr<BatchQueue> queue_;
};

}  // namespace nebis::runtime
