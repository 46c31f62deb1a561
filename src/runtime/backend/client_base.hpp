// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/resource_errors.hpp"
#include "base/timer_queue.hpp"
#include "runtime/backend/batch_queue.hpp"
#include "runtime/backend/circuit_breaker.hpp"
#include "runtime/backend/client_metrics.hpp"
#include "runtime/backend/health_probe.hpp"
#include "runtime/backend/session_pool.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <span>
#include <utility>

namespace nebis::runtime {

struct ClientOptions {
    std::optional<std::size_t> max_sessions;  ///< overrides the driver's trait
    std::size_t batch_max;
    std::size_t queue_max;
    std::size_t breaker_failures;
    std::chrono::milliseconds breaker_open;
    std::chrono::milliseconds session_wait;
};

/// What StoreClient and GateClient share: the driver, its sessions, the batch queue and the circuit breaker. A driver
/// that answers from memory (`in_process`) is called directly and has no queue. The destructor of the derived class
/// must call `stop`. **Threads**: safe.
template <class Driver, class Session, class Traits>
class ClientBase {
public:
    using Clock = std::chrono::steady_clock;

    virtual ~ClientBase() = default;

    /// The driver's traits, within the configured limits.
    const Traits& traits() const noexcept { return traits_; }
    bool direct() const noexcept { return traits_.in_process; }
    ClientMetrics& reporter() noexcept { return reporter_; }

    ClientStats state() const {
        ClientStats state;
        if (queue_) state.waiting = queue_->depth(), state.busy = queue_->busy();
        state.idle = sessions_.idle();
        state.breaker = breaker_.state();
        return state;
    }
    void stop() {
        if (queue_) queue_->stop();
    }

protected:
    ClientBase(std::shared_ptr<Driver> driver, const ClientOptions& options, ClientMetrics reporter)
        : driver_(std::move(driver)),
          options_(options),
          traits_(limited(driver_->traits(), options)),
          reporter_(std::move(reporter)),
          sessions_(driver_),
          breaker_(options.breaker_failures, options.breaker_open) {}

    /// Sends a batch to the driver and sets the result of every job.
    virtual void run_batch(std::span<Job* const> batch) noexcept = 0;
    /// Reports a failed or overdue call to the circuit breaker.
    virtual void count_failure(const Error* cause, Clock::time_point now, Deadline deadline) = 0;

    /// Adds the limits to `options` and creates the queue. `self` owns this object.
    void create_queue(const std::weak_ptr<ClientBase>& self, BatchQueue::Options options, base::TimerQueue& timers) {
        options.slots = static_cast<unsigned>(traits_.max_sessions);
        options.batch_max = traits_.batch_max;
        options.queue_max = options_.queue_max;
        options.arm = [&timers, self](Deadline when) {
            timers.at(when, [self] {
                if (const auto client = self.lock()) client->queue_->sweep(Clock::now());
            });
        };
        queue_ = std::make_unique<BatchQueue>(std::make_shared<Runner>(self), std::move(options));
    }

    /// Runs a job on this thread, for a client without a queue.
    void run_unqueued(Job* job) noexcept {
        job->take();
        run_batch({&job, 1});
        job->finish();
    }

    static Deadline latest_deadline(std::span<Job* const> batch) noexcept {
        return std::ranges::max(batch, {}, &Job::deadline)->deadline();
    }

    const std::shared_ptr<Driver> driver_;
    const ClientOptions options_;
    const Traits traits_;
    ClientMetrics reporter_;
    SessionPool<Driver, Session> sessions_;
    CircuitBreaker breaker_;
    HealthProbe probe_;
    std::unique_ptr<BatchQueue> queue_;

private:
    /// Holds the client weakly, because a worker that is stuck in the driver may outlive it.
    class Runner final : public BatchRunner {
    public:
        explicit Runner(std::weak_ptr<ClientBase> client) : client_(std::move(client)) {}
        void run(std::span<Job* const> batch) noexcept override {
            if (const auto client = client_.lock()) return client->run_batch(batch);
            for (Job* job : batch) job->fail(base::error_of(ErrorKind::unavailable, "the engine is closed"));
        }
        void overdue(Deadline deadline) noexcept override {
            if (const auto client = client_.lock()) {
                const Error cause = base::error_of(ErrorKind::unavailable, "no reply within the time budget");
                client->count_failure(&cause, Clock::now(), deadline);
            }
        }
        void refused() noexcept override {
            if (const auto client = client_.lock()) client->reporter_.metrics().overloaded.add();
        }

    private:
        const std::weak_ptr<ClientBase> client_;
    };

    static Traits limited(Traits traits, const ClientOptions& options) {
        traits.max_sessions = std::clamp<std::size_t>(options.max_sessions.value_or(traits.max_sessions), 1, 64);
        traits.batch_max = std::clamp<std::size_t>(std::min(traits.batch_max, options.batch_max), 1, 4096);
        return traits;
    }
};

}  // namespace nebis::runtime
