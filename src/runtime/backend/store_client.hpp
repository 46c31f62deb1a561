// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/timer_queue.hpp"
#include "nebis/store.hpp"
#include "runtime/backend/batch_queue.hpp"
#include "runtime/backend/circuit_breaker.hpp"
#include "runtime/backend/client_metrics.hpp"
#include "runtime/backend/health_probe.hpp"
#include "runtime/backend/recovery_grace.hpp"
#include "runtime/backend/session_pool.hpp"
#include "runtime/backend/store_clock.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <variant>

namespace nebis::runtime {

/// One request to a store on its way through the queue.
class StoreJob final : public Job {
public:
    enum Kind : unsigned { begins, finishes, renews, finds, others };
    /// Work on a whole session: recovery, clean-up, operators. Gets no session but the error when there is none;
    /// returns whether the store is well.
    using Other = std::function<bool(StoreSession*, const Error*, Deadline)>;

    StoreJob(BeginRequest in, Deadline deadline, std::shared_ptr<const void> keeps)
        : Job(begins, in.trace_id, deadline, std::move(keeps)), in(in) {}
    StoreJob(FinishRequest in, Deadline deadline, std::shared_ptr<const void> keeps)
        : Job(finishes, in.trace_id, deadline, std::move(keeps)), in(in) {}
    StoreJob(RenewRequest in, Deadline deadline, std::shared_ptr<const void> keeps)
        : Job(renews, in.trace_id, deadline, std::move(keeps)), in(in) {}
    StoreJob(FindRequest in, Deadline deadline, std::shared_ptr<const void> keeps)
        : Job(finds, in.trace_id, deadline, std::move(keeps)), in(in) {
        changes = false;
    }
    StoreJob(telemetry::StoreOp op, Other in, Deadline deadline, std::shared_ptr<const void> keeps)
        : Job(others, {}, deadline, std::move(keeps)), op(op), in(std::move(in)) {}

    void fail(const Error& error) override;
    /// Nobody has set its result.
    bool unanswered() const noexcept { return !answered && (out.index() == 0 || out.valueless_by_exception()); }

    bool answered = false;                                    ///< `others`: they set no `out`
    const telemetry::StoreOp op = telemetry::StoreOp::other;  ///< what `others` are counted as
    std::variant<BeginRequest, FinishRequest, RenewRequest, FindRequest, Other> in;
    std::variant<std::monostate, Result<BeginOutcome>, Result<FinishOutcome>, Result<RenewOutcome>, Result<FindOutcome>>
        out;  ///< set once it was carried
};

/// The code of what is refused because the store failed so often that it is left alone for now.
inline constexpr std::string_view store_away = "store-away";

/// Everything between the calls and one store: queue, sessions, breaker, clock, and the grace after an outage. A store
/// that answers from memory (`traits().in_process`) is called directly. **Threads**: safe.
class StoreClient final : public std::enable_shared_from_this<StoreClient> {
public:
    using Clock = std::chrono::steady_clock;
    struct Options {
        std::string data_source = "primary";
        std::optional<std::size_t> max_sessions;
        std::size_t batch_max = 64;
        std::size_t queue_max = 10'000;
        std::size_t worker_threads = 2;
        std::size_t breaker_failures = 5;
        std::chrono::milliseconds breaker_open{1'000};
        std::chrono::milliseconds session_wait{800};
    };

    static std::shared_ptr<StoreClient> make(std::shared_ptr<Store> store, Options options, base::TimerQueue& timers,
                                             ClientMetrics watch);
    ~StoreClient();

    const std::shared_ptr<Store>& store() const noexcept { return store_; }
    const StoreTraits& traits() const noexcept { return traits_; }
    const std::string& data_source() const noexcept { return options_.data_source; }
    bool direct() const noexcept { return traits_.in_process; }
    StoreClock& clock() noexcept { return clock_; }
    /// The most bytes that the server accepts for a stored response; the greatest value if it has no limit.
    std::size_t response_limit() const noexcept { return response_limit_; }
    ClientMetrics& reporter() noexcept { return watch_; }

    /// Direct stores only. `now`: the caller's last look at the clock; nothing here takes time.
    Result<BeginOutcome> begin(BeginRequest request, Deadline deadline, Clock::time_point now);
    Result<FinishOutcome> finish(const FinishRequest& request, Deadline deadline, Clock::time_point now);
    Result<RenewOutcome> renew(const RenewRequest& request, Deadline deadline, Clock::time_point now);
    Result<FindOutcome> find(const FindRequest& request, Deadline deadline, Clock::time_point now);

    /// Blocks at most until the job's deadline; the error stands in for a result.
    std::optional<Error> run(const std::shared_ptr<StoreJob>& job);
    /// `run` in two halves, see `BatchQueue::queue_after`; not for direct stores. False: `run` will say why not.
    bool queue_after(const std::shared_ptr<Job>& before, const std::shared_ptr<StoreJob>& job);
    std::optional<Error> await(StoreJob& job) { return queue_->await(job); }
    /// `job->sink` is told; on this thread when it is refused at once.
    void submit(const std::shared_ptr<StoreJob>& job);
    /// Work on a whole session; blocks. `work` fills what it captured. Returns why it didn't run.
    std::optional<Error> with_session(Deadline deadline, std::function<bool(StoreSession&, Deadline)> work,
                                      telemetry::StoreOp op = telemetry::StoreOp::other);

    /// After start-up and after an outage nothing is taken over or recovered for one lease: owners renew and finish
    /// first.
    bool in_grace(std::chrono::milliseconds lease, Clock::time_point now = Clock::now()) const noexcept;
    /// Away, and no write has worked since.
    bool troubled() const noexcept { return grace_.troubled(); }
    ClientStats state() const;

    /// A store may answer reads and still take no new record: its rights were revoked, or it is full or read-only.
    enum class NewKeys : std::uint8_t { work, unavailable, refused };
    /// Other than `work` after `breaker_failures` failed begins in a row.
    NewKeys new_keys() const noexcept;
    void begin_failed(const Error& error) noexcept;
    void begin_worked() noexcept {
        if (failed_begins_.load(std::memory_order_relaxed) != 0) failed_begins_.store(0, std::memory_order_relaxed);
    }

    /// Returns at once; `state` will tell whether it answered by the deadline.
    void knock(Deadline deadline);
    void stop();

private:
    class BatchCarrier;

    StoreClient(std::shared_ptr<Store> store, Options options, ClientMetrics watch);
    template <class Outcome, class Request, class Call>
    Result<Outcome> directly(telemetry::StoreOp op, const Request& request, Deadline deadline, Clock::time_point now,
                             Call call);
    bool try_new_key(StoreSession& session, Deadline deadline);
    std::optional<Error> admit();
    void count_failure(const Error* why, Clock::time_point now, Deadline deadline);
    void judge(bool ok, bool wrote, const Error* why, Deadline deadline);
    void carry(std::span<Job* const> batch) noexcept;
    void carry(std::span<Job* const> batch, bool& sent);

    const std::shared_ptr<Store> store_;
    const Options options_;
    const StoreTraits traits_;
    const std::size_t response_limit_;
    std::atomic<std::size_t> failed_begins_{0};
    std::atomic<NewKeys> last_failure_{NewKeys::work};
    ClientMetrics watch_;
    SessionPool<Store, StoreSession> sessions_;
    CircuitBreaker breaker_;
    StoreClock clock_;
    RecoveryGrace grace_{Clock::now()};
    /// So long it is news that the call which ended last has failed. The epoch when it has not.
    std::atomic<Deadline> away_until_{};
    HealthProbe knock_;
    std::unique_ptr<BatchQueue> queue_;
};

}  // namespace nebis::runtime
