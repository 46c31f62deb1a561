// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "nebis/health.hpp"
#include "nebis/prometheus.hpp"
#include "runtime/engine/backends.hpp"
#include "runtime/engine/operation_registry.hpp"
#include "runtime/maintenance/scheduler.hpp"
#include "runtime/reporting/reporter.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace nebis::runtime {

/// Null if no token keys are set.
Result<std::shared_ptr<const TokenService>> token_service(const config::Settings& settings);

/// The object behind an Engine's handles. It starts the engine; its destructor drains and stops it. Calls that are
/// still in progress keep the context alive.
class Core {
public:
    static Result<std::shared_ptr<Core>> make(Engine::Parts parts);
    static Result<std::shared_ptr<Core>> make(Engine::Parts parts, config::Settings settings);
    ~Core();
    Core(const Core&) = delete;
    Core& operator=(const Core&) = delete;

    const std::shared_ptr<EngineContext>& context() const noexcept { return components_->context; }
    Scheduler& scheduler() noexcept { return *components_->scheduler; }
    Reporter& reporter() noexcept { return *components_->reporter; }
    const NoteStore& notes() const noexcept { return *components_->notes; }
    /// The same notes, on the connections of `Shard::admin_for_operators`.
    const NoteStore& notes_for_operators() const noexcept { return *components_->notes_for_operators; }
    OperationRegistry& registry() noexcept { return components_->operations; }
    const Drivers& drivers() const noexcept { return parts_.drivers; }
    bool inherited() const noexcept { return context()->inherited(); }

    /// See `OperationRegistry::add`.
    Result<std::shared_ptr<OperationState>> operation(Policy policy, const HandlerInfo* handler = nullptr);
    /// See `OperationRegistry::replace`.
    Result<OperationRegistry::States> reload(const config::Settings& settings, std::span<const Policy> policies);
    std::vector<std::string> warnings() const;
    /// In the Prometheus text format.
    std::string metrics() const;
    prometheus::Collectable& collectable();
    Health health() const;

    /// Refuses new calls and waits for those in progress. If it has waited in vain, it logs their records.
    bool drain(std::chrono::milliseconds timeout);
    /// How long closing may still wait for calls. Earlier drains count against `limits.drain-timeout-millis`.
    std::chrono::milliseconds drain_time_left() const noexcept;
    /// See `detail::give_up`.
    std::size_t give_up();

private:
    /// Everything that owns a thread. It outlives the Core if another thread has to stop it.
    struct Components {
        Components(std::shared_ptr<EngineContext> shared, const Engine::Parts& parts);
        void stop();

        const std::shared_ptr<EngineContext> context;
        std::mutex mutex;  ///< guards the maps of `backends` and `operations`
        Backends backends;
        std::unique_ptr<Scheduler> scheduler;
        OperationRegistry operations;
        std::optional<NoteStore> notes, notes_for_operators;
        std::unique_ptr<Reporter> reporter;
        std::shared_ptr<Components> leaked;  ///< points to itself if no thread could be started to stop it
    };

    Core() = default;
    Result<void> start_reporter(const Shard& default_table);
    void update_gauges() const;
    std::vector<prometheus::MetricFamily> metric_families() const;

    Engine::Parts parts_;
    std::shared_ptr<Components> components_;
    std::atomic<std::int64_t> drained_millis_{0};
    std::atomic<bool> has_given_up_{false};
    mutable std::mutex scraping_;
    std::shared_ptr<prometheus::Collectable> collectable_;
};

}  // namespace nebis::runtime
