// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"
#include "runtime/backend/client_base.hpp"
#include "runtime/backend/locked_records.hpp"
#include "runtime/backend/recovery_grace.hpp"
#include "runtime/backend/store_clock.hpp"
#include "runtime/backend/store_pace.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <variant>

namespace nebis::runtime {

/// One queued request to a store.
class StoreJob final : public Job {
public:
    enum Kind : unsigned { begins, finishes, renews, finds, others };
    /// Work that needs a whole session: recovery, clean-up, admin commands. If no session is available it receives the
    /// error instead. Returns whether the store is healthy.
    using Other = std::function<bool(StoreSession*, const Error*, Deadline)>;

    StoreJob(BeginRequest in, const StoreDeadline& deadline, std::shared_ptr<const void> owner)
        : Job(begins, in.trace_id, deadline, std::move(owner)), in(in) {}
    StoreJob(FinishRequest in, const StoreDeadline& deadline, std::shared_ptr<const void> owner)
        : Job(finishes, in.trace_id, deadline, std::move(owner)), in(in) {
        if (in.response) bytes = in.response->body.size();
    }
    StoreJob(RenewRequest in, const StoreDeadline& deadline, std::shared_ptr<const void> owner)
        : Job(renews, in.trace_id, deadline, std::move(owner)), in(in) {}
    StoreJob(FindRequest in, const StoreDeadline& deadline, std::shared_ptr<const void> owner)
        : Job(finds, in.trace_id, deadline, std::move(owner)), in(in) {
        changes = false;
    }
    StoreJob(telemetry::StoreOp op, Other in, const StoreDeadline& deadline, std::shared_ptr<const void> owner)
        : Job(others, {}, deadline, std::move(owner)), op(op), in(std::move(in)) {}

    void fail(const Error& error) override;
    /// Null unless its result is an error.
    const Error* error() const;
    /// True until its result is set.
    bool unanswered() const noexcept { return !answered && (out.index() == 0 || out.valueless_by_exception()); }

    StoreMillis latest_not_after = 0;                         ///< for a begin; 0: only the job's deadline limits it
    Deadline sent{};                                          ///< for a begin or a renewal: when it went to the driver
    bool answered = false;                                    ///< for `others`, which set no `out`
    const telemetry::StoreOp op = telemetry::StoreOp::other;  ///< the metric label of `others`
    std::variant<BeginRequest, FinishRequest, RenewRequest, FindRequest, Other> in;
    std::variant<std::monostate, Result<BeginOutcome>, Result<FinishOutcome>, Result<RenewOutcome>, Result<FindOutcome>>
        out;  ///< set once the job has run
};

/// The error code of a call that the circuit breaker refuses after a recent failure of the store.
inline constexpr std::string_view store_away = "store-away";

/// The engine's client for one record table. It also tracks the store's clock and the grace period after an outage.
class StoreClient final : public ClientBase<Store, StoreSession, StoreTraits> {
public:
    static std::shared_ptr<StoreClient> make(std::shared_ptr<Store> store, std::string data_source,
                                             const ClientOptions& options, base::TimerQueue& timers,
                                             ClientMetrics reporter);
    ~StoreClient() override { stop(); }
    /// From now on, no statement waits beyond its deadline.
    void stop_waiting() noexcept { stopping_ = true; }
    void stop() {
        stop_waiting();
        ClientBase::stop();
    }

    /// While it exists, this thread's statements may wait for a slow server until `limit`.
    class Wait final : public base::ServerWait {
    public:
        Wait(StoreClient& client, Deadline limit) noexcept : client_(client), limit_(limit) {}
        ~Wait();
        Wait(const Wait&) = delete;
        Wait& operator=(const Wait&) = delete;

        /// From now on, the store has an unanswered write.
        void write(Deadline now);

        Deadline limit() const noexcept override { return client_.stopping_ ? Deadline{} : limit_; }
        void server_is_busy(Deadline sent, Deadline seen, const base::SlowCause& cause) override;
        std::shared_ptr<const void> leave_unanswered() override;

    private:
        void on_login_reply(Deadline now) noexcept override;

        StoreClient& client_;
        const Deadline limit_;
        std::optional<Deadline> write_sent_;
    };

    const std::shared_ptr<Store>& store() const noexcept { return driver_; }
    const std::string& data_source() const noexcept { return data_source_; }
    StoreClock& clock() noexcept { return clock_; }
    const StorePace& pace() const noexcept { return pace_; }
    /// See `LockedRecords::met`.
    void met_locked_record(std::string_view trace_id, bool claims_inside) noexcept {
        locked_records_.met(*this, trace_id, claims_inside);
    }
    /// The most bytes that the server accepts for a stored response; the greatest value if it has no limit.
    std::size_t response_limit() const noexcept { return response_limit_; }

    /// Direct stores only. These calls take no measurable time, so `now` can be the caller's last clock reading.
    Result<BeginOutcome> begin(BeginRequest request, Deadline deadline, Clock::time_point now);
    Result<FinishOutcome> finish(const FinishRequest& request, Deadline deadline, Clock::time_point now);
    Result<RenewOutcome> renew(const RenewRequest& request, Deadline deadline, Clock::time_point now);
    Result<FindOutcome> find(const FindRequest& request, Deadline deadline, Clock::time_point now);

    /// Blocks at most until the job's deadline. If an error is returned, the job has no result.
    std::optional<Error> run(const std::shared_ptr<StoreJob>& job);
    /// The two halves of `run`; see `BatchQueue::queue_after`. Not for direct stores. If the job is not queued, call
    /// `run` to get the reason.
    bool queue_after(const std::shared_ptr<Job>& before, const std::shared_ptr<StoreJob>& job);
    std::optional<Error> await(StoreJob& job) { return queue_->await(job); }
    /// Calls `job->sink` with the result; on this thread if the job is refused.
    void submit(const std::shared_ptr<StoreJob>& job);
    /// See `BatchQueue::try_run_now`. Also returns false while the store is failing.
    bool try_run_now(const std::shared_ptr<StoreJob>& first, const std::shared_ptr<StoreJob>& second = nullptr);
    /// Runs `work` on a session and blocks. Returns an error if it did not run or did not end in time.
    std::optional<Error> with_session(Deadline deadline, std::function<bool(StoreSession&, Deadline)> work,
                                      telemetry::StoreOp op = telemetry::StoreOp::other);

    /// For one lease after start-up or an outage no record is taken over or recovered, so that owners can renew and
    /// finish first.
    bool in_grace(std::chrono::milliseconds lease, Clock::time_point now = Clock::now()) const noexcept;
    /// When the grace period of the start-up ends.
    Clock::time_point end_of_start(std::chrono::milliseconds lease) const noexcept {
        return grace_->end_of_start(lease);
    }
    /// For a simulated crash, whose retry must not wait for a grace period.
    void disable_grace() noexcept { grace_->disable(); }
    /// Reports a call on another connection to this store. If it hung, that may be the only sign of an outage.
    void waited(Clock::time_point sent, Clock::time_point answered) noexcept { grace_->waited(sent, answered); }
    /// See `RecoveryGrace::awaits_write`.
    bool awaits_write(Clock::time_point sent_by) const noexcept { return grace_->awaits_write(sent_by); }
    /// True if a call has failed and no write has succeeded since.
    bool troubled() const noexcept { return grace_->troubled(); }

    /// A store may answer reads but accept no new record: it is full or read-only, or privileges were revoked.
    enum class NewKeys : std::uint8_t { work, unavailable, refused };
    /// Other than `work` after `breaker_failures` failed begins in a row.
    NewKeys new_keys() const noexcept;
    void begin_failed(const Error& error) noexcept;
    void begin_worked() noexcept {
        if (failed_begins_.load(std::memory_order_relaxed) != 0) failed_begins_.store(0, std::memory_order_relaxed);
    }

    /// Starts a health probe and returns at once. Its result shows in `state` and `new_keys`.
    void probe(const StoreDeadline& deadline);

private:
    StoreClient(std::shared_ptr<Store> store, std::string data_source, const ClientOptions& options,
                ClientMetrics reporter);
    template <class Outcome, class Request, class Call>
    Result<Outcome> directly(telemetry::StoreOp op, const Request& request, Deadline deadline, Clock::time_point now,
                             Call call);
    bool try_new_key(StoreSession& session, Deadline deadline, Deadline limit);
    std::optional<Error> admit(const StoreJob& job, Clock::time_point now);
    bool can_catch_up() const;
    void record_success();
    void count_failure(const Error* cause, Clock::time_point now, Deadline deadline) override;
    void record_result(bool ok, bool wrote, const Error* cause, Deadline deadline);
    void run_batch(std::span<Job* const> batch) noexcept override;
    bool await_free_connection(std::span<Job* const> batch);
    Result<std::unique_ptr<StoreSession>> take_session(std::span<Job* const> batch);
    void send(std::span<Job* const> batch, bool& sent);

    const std::string data_source_;
    const std::size_t response_limit_;
    std::atomic<std::size_t> failed_begins_{0};
    std::atomic<NewKeys> last_failure_{NewKeys::work};
    std::atomic<bool> is_read_only_{false};  ///< `refuses_only_writes` holds for the last begin that failed
    StoreClock clock_;
    /// Shared with the driver while it has an unanswered write.
    const std::shared_ptr<RecoveryGrace> grace_ = std::make_shared<RecoveryGrace>(Clock::now());
    StorePace pace_;
    std::atomic<bool> has_extra_session_{false};  ///< commits are no longer slow, so the next batch closes its session
    std::atomic<unsigned> sessions_in_use_{0};
    std::atomic<Deadline> next_login_{};  ///< until then, batches share the sessions that exist
    LockedRecords locked_records_;
    std::atomic<bool> stopping_{false};
    /// If the last call failed, the time until which that failure counts as recent. Otherwise the epoch.
    std::atomic<Deadline> failure_recent_until_{};
};

}  // namespace nebis::runtime
