// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/backend/circuit_breaker.hpp"
#include "runtime/backend/job.hpp"
#include "telemetry/log_limit.hpp"
#include "telemetry/telemetry.hpp"

#include <chrono>
#include <memory>
#include <span>
#include <string>
#include <utility>

namespace nebis::runtime {

/// The current state of a client. Computed on demand, for gauges and health checks.
struct ClientStats {
    std::size_t waiting = 0;
    std::size_t busy = 0;  ///< sessions that are running a batch
    std::size_t idle = 0;
    telemetry::BreakerState breaker = telemetry::BreakerState::closed;
};

/// Writes the metrics and log lines of one store or lock service.
class ClientMetrics {
public:
    ClientMetrics(std::shared_ptr<telemetry::Telemetry> telemetry, std::string name)
        : telemetry_(std::move(telemetry)), name_(std::move(name)), metrics_(telemetry_->metrics.store(name_)) {}

    const std::string& name() const noexcept { return name_; }
    telemetry::StoreMetrics& metrics() const noexcept { return metrics_; }
    telemetry::Log& log() const noexcept { return *telemetry_->log; }

    void called(telemetry::StoreOp op, std::size_t rows, std::chrono::steady_clock::duration duration,
                const Error* worst) noexcept {
        metrics_.ops[op][result_of(worst)].observe(duration);
        metrics_.batched[op].add(rows);
    }
    /// Records how long these jobs waited for a session.
    void record_pool_wait(std::span<Job* const> batch, Deadline now) noexcept {
        for (const Job* job : batch)
            metrics_.pool_wait.observe(job->queued == Deadline{} ? Deadline::duration{} : now - job->queued);
    }
    /// Records how long these jobs waited for the lock service's reply or time-out.
    void record_lock_wait(std::span<Job* const> batch, Deadline sent, Deadline now) noexcept {
        auto& waits = telemetry_->metrics.instance().lock_wait;
        for (const Job* job : batch) waits.observe(now - (job->queued == Deadline{} ? sent : job->queued));
    }
    void outage_began(const Error* cause) noexcept {
        telemetry::Event event{
            .level = telemetry::Level::error,
            .message = "store or lock service is unavailable",
            .store = name_,
            .detail = "it has not answered in time",
            .hint = "check that the server is running and can be reached; calls resume by themselves"};
        if (cause) {
            event.error_kind = to_string(cause->kind());
            event.detail = cause->detail().empty() ? cause->message() : cause->detail();
            if (!cause->hint().empty()) event.hint = cause->hint();
        }
        telemetry_->log->write(event);
    }
    /// Logs an error of background work. `trace_id` is empty unless the error concerns one record.
    void failed(std::string_view message, const Error& error, std::string_view trace_id = {}) {
        telemetry::Event event{.level = telemetry::Level::warn, .message = message, .store = name_};
        if (!failure_limit_->admit(event)) return;
        const std::string key_hash = trace_id.empty() ? std::string() : telemetry::key_hash(trace_id);
        const std::string detail = error.text();
        event.key_hash = key_hash;
        event.error_kind = to_string(error.kind());
        event.detail = detail;
        telemetry_->log->write(event);
    }
    void outage_ended() noexcept {
        telemetry_->log->write(
            {.level = telemetry::Level::warn, .message = "store or lock service is available again", .store = name_});
    }

private:
    static telemetry::StoreResult result_of(const Error* worst) noexcept {
        if (!worst) return telemetry::StoreResult::ok;
        if (worst->kind() == ErrorKind::unavailable) return telemetry::StoreResult::unavailable;
        return worst->kind() == ErrorKind::maybe_applied ? telemetry::StoreResult::maybe_applied
                                                         : telemetry::StoreResult::failed;
    }

    std::shared_ptr<telemetry::Telemetry> telemetry_;
    std::string name_;
    telemetry::StoreMetrics& metrics_;
    std::shared_ptr<telemetry::LogLimit> failure_limit_ = std::make_shared<telemetry::LogLimit>();
};

}  // namespace nebis::runtime
