// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/fork.hpp"
#include "base/timer_queue.hpp"
#include "config/settings.hpp"
#include "nebis/engine.hpp"
#include "payload/sealer.hpp"
#include "payload/spill_files.hpp"
#include "runtime/admission/caller_quota.hpp"
#include "runtime/admission/key_filter.hpp"
#include "runtime/attempt/lease_renewer.hpp"
#include "runtime/backend/client_metrics.hpp"
#include "runtime/duplicates/local_cache.hpp"
#include "runtime/duplicates/single_flight.hpp"

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>

namespace nebis::runtime {

/// What all calls of one engine share. Outlives the engine's last handle for as long as a call is still on its way.
struct EngineContext {
    EngineContext(config::Settings with, std::shared_ptr<Telemetry> tell, std::string name,
                  std::shared_ptr<const payload::Sealer> seals)
        : settings(std::move(with)),
          watch(std::move(tell)),
          instance(std::move(name)),
          sealing(std::move(seals)),
          answer_files(settings.spill.folder, settings.spill.files_max, sealing,
                       [to = watch](const Error& error) {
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
          renewer(watch->metrics.instance()) {}

    /// This process is a child of the one that opened the engine: see fork.hpp.
    bool inherited() const noexcept { return generation != base::process_generation(); }

    const unsigned generation = base::process_generation();
    const config::Settings settings;
    const std::shared_ptr<Telemetry> watch;
    const std::string instance;
    const std::shared_ptr<const payload::Sealer> sealing;
    payload::SpillFiles answer_files;
    base::TimerQueue timers;
    LocalCache cache;
    SingleFlight flights;
    KeyFilter seen_keys;
    CallerQuota quota;
    LeaseRenewer renewer;

    // ---- who is inside, for bounds and for drain
    std::atomic<bool> closed{false};
    std::atomic<std::int64_t> calls{0};     ///< whose machine hasn't ended, and visits
    std::atomic<std::int64_t> attempts{0};  ///< handlers in flight

    void call_ended() noexcept {
        if (calls.fetch_sub(1, std::memory_order_acq_rel) == 1 && closed.load(std::memory_order_acquire)) {
            const std::lock_guard lock(drain_mutex);
            drained.notify_all();
        }
    }
    /// A thread of ours in somebody else's code, for which a drain waits as for a call.
    class Visit {
    public:
        explicit Visit(EngineContext& services) noexcept : services_(services) {
            services_.calls.fetch_add(1, std::memory_order_acq_rel);
        }
        ~Visit() { services_.call_ended(); }
        Visit(const Visit&) = delete;
        Visit& operator=(const Visit&) = delete;

    private:
        EngineContext& services_;
    };
    std::mutex drain_mutex;
    std::condition_variable drained;
};

}  // namespace nebis::runtime
