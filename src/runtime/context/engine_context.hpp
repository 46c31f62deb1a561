// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/fork.hpp"
#include "base/handler_pool.hpp"
#include "base/timer_queue.hpp"
#include "config/settings.hpp"
#include "nebis/engine.hpp"
#include "nebis/token.hpp"
#include "payload/sealer.hpp"
#include "payload/spill_files.hpp"
#include "runtime/admission/caller_quota.hpp"
#include "runtime/admission/key_filter.hpp"
#include "runtime/attempt/call_probe.hpp"
#include "runtime/attempt/lease_renewer.hpp"
#include "runtime/context/open_claims.hpp"
#include "runtime/duplicates/local_cache.hpp"
#include "runtime/duplicates/single_flight.hpp"
#include "telemetry/telemetry.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>

namespace nebis::runtime {

/// Counts the calls in progress, so that shutdown can refuse new ones and wait for the others. **Threads**: safe.
class DrainLatch {
public:
    /// Counts as a call while it exists. Held by an engine thread that runs the application's code.
    class Hold {
    public:
        explicit Hold(DrainLatch& latch) noexcept : latch_(latch) { latch_.enter(); }
        ~Hold() { latch_.leave(); }
        Hold(const Hold&) = delete;
        Hold& operator=(const Hold&) = delete;

    private:
        DrainLatch& latch_;
    };

    // Each side writes one variable and then reads the other, so these operations must be sequentially consistent.
    bool closed() const noexcept { return closed_.load(); }
    void close() noexcept { closed_.store(true); }

    std::int64_t calls() const noexcept { return calls_.load(std::memory_order_relaxed); }
    void enter() noexcept { calls_.fetch_add(1); }
    void leave() noexcept {
        if (calls_.fetch_sub(1) == 1 && closed()) {
            const std::lock_guard lock(mutex_);
            empty_.notify_all();
        }
    }

    /// Returns false if calls are still in progress after `timeout`.
    bool close_and_wait(std::chrono::milliseconds timeout) {
        close();
        std::unique_lock lock(mutex_);
        return empty_.wait_for(lock, timeout, [&] { return calls_.load() == 0; });
    }

private:
    std::atomic<bool> closed_{false};
    std::atomic<std::int64_t> calls_{0};
    std::mutex mutex_;
    std::condition_variable empty_;
};

/// The state that all calls of one engine share. Calls in progress keep it alive after the engine's last handle is
/// destroyed.
struct EngineContext {
    EngineContext(config::Settings loaded, std::shared_ptr<telemetry::Telemetry> reports, std::string name,
                  std::shared_ptr<const payload::Sealer> sealer)
        : settings(std::move(loaded)),
          telemetry(std::move(reports)),
          instance(std::move(name)),
          sealing(std::move(sealer)),
          answer_files(settings.spill.folder, settings.spill.files_max, sealing,
                       [to = telemetry](const Error& error) {
                           to->log->write({.level = telemetry::Level::warn,
                                           .message = "a large answer is kept as a tombstone",
                                           .error_kind = to_string(error.kind()),
                                           .detail = error.text(),
                                           .hint = error.hint()});
                       }),
          cache(settings.limits.local_cache_bytes),
          flights(settings.limits.waiters_max),
          seen_keys(settings.limits.flood_filter_keys),
          quota(settings.limits.quota_callers),
          renewer(telemetry->metrics.instance()) {}

    /// True in a child of the process that opened the engine; see base/fork.hpp.
    bool inherited() const noexcept { return generation != base::process_generation(); }

    const unsigned generation = base::process_generation();
    const config::Settings settings;
    const std::shared_ptr<telemetry::Telemetry> telemetry;
    const std::string instance;
    const std::shared_ptr<const payload::Sealer> sealing;
    std::shared_ptr<const TokenService> tokens;  ///< set at start-up; null without token keys
    payload::SpillFiles answer_files;
    base::TimerQueue timers;
    LocalCache cache;
    SingleFlight flights;
    KeyFilter seen_keys;
    CallerQuota quota;
    LeaseRenewer renewer;
    std::atomic<std::int64_t> attempts{0};  ///< handlers that are running
    DrainLatch drain;
    OpenClaims claims;
    ProbeSlot probe;
    /// Set at start-up. Returns the registered operation of that name, or null.
    std::function<std::shared_ptr<OperationState>(std::string_view name)> find_operation;
    /// Reads and writes journals for the calls that must not block.
    base::HandlerPool journal_threads{128};
};

}  // namespace nebis::runtime
