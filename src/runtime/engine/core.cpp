// SPDX-License-Identifier: Apache-2.0
#include "runtime/engine/core.hpp"

#include "base/digest.hpp"
#include "base/fork.hpp"
#include "base/owner_id.hpp"
#include "base/platform/process.hpp"
#include "base/this_thread.hpp"
#include "config/load.hpp"
#include "nebis/token.hpp"
#include "runtime/engine/extension_lookup.hpp"
#include "runtime/reporting/canary.hpp"
#include "telemetry/log_flush.hpp"

#include <algorithm>
#include <exception>
#include <thread>
#include <utility>

namespace nebis::runtime {
namespace {

using std::chrono::milliseconds;

/// The longest that a stop waits for its log.
constexpr milliseconds max_log_flush{1'000};
/// After a drain has used up the time, the calls that closing cancels still need a moment to free their keys.
constexpr milliseconds time_for_cancelled_calls{1'000};

/// The process may end next, so it waits for the lines. Returns the number of open claims.
std::size_t log_open_claims(EngineContext& context) {
    const std::size_t open = context.claims.log_all(*context.telemetry->log);
    if (open > 0) telemetry::flush(*context.telemetry->log, max_log_flush);
    return open;
}

/// A `stable` name is the same after a restart, so that the instance recognizes its own records.
std::string default_instance_name(bool stable) {
    std::string host = platform::host_name();
    if (stable) return host;
    const Owner random = base::new_owner_id();
    return host + "-" + std::to_string(platform::process_id()) + "-" + base::to_hex(std::span(random.bytes).first<4>());
}

}  // namespace

Result<std::shared_ptr<const TokenService>> token_service(const config::Settings& settings) {
    if (settings.token.keys.empty()) return std::shared_ptr<const TokenService>();
    return TokenService::make(config::token_keys(settings.token), {.lifetime = settings.token.lifetime});
}

// ---- open

Result<std::shared_ptr<Core>> Core::make(Engine::Parts parts) {
    // An injected store replaces the default store and lock, so their driver names are not checked.
    const auto load = config::load_options(parts.options, parts.store ? nullptr : &parts.drivers);
    auto settings = config::load_text(parts.configuration, "configuration", load);
    if (!settings) return std::move(settings).error();
    return make(std::move(parts), *std::move(settings));
}

Result<std::shared_ptr<Core>> Core::make(Engine::Parts parts, config::Settings settings) {
    std::shared_ptr<Core> core(new Core);
    auto drivers = load_extensions(Configuration(std::make_shared<const config::Settings>(settings)), parts.drivers);
    if (!drivers) return std::move(drivers).error();
    parts.drivers = *std::move(drivers);
    core->parts_ = std::move(parts);

    auto ring = payload::KeyRing::make(config::seal_keys(settings.seal), settings.seal.current);
    if (!ring) return std::move(ring).error();
    auto sealing = std::make_shared<const payload::Sealer>(*std::move(ring), settings.seal.required);
    const std::string instance =
        settings.instance.empty() ? default_instance_name(settings.scheduler.own_rows_only) : settings.instance;
    auto telemetry = std::make_shared<telemetry::Telemetry>(instance);
    telemetry::LogOptions log;
    log.instance = instance;
    log.sink = core->parts_.log;
    static_assert(static_cast<LogLevel>(telemetry::Level::error) == LogLevel::error);
    if (const auto& sink = core->parts_.options.log)
        log.sink_with_level = [sink](telemetry::Level level, const std::string& line) {
            sink(static_cast<LogLevel>(level), line);
        };
    log.dropped = &telemetry->metrics.instance().log_dropped;
    telemetry->log = telemetry::make_log(std::move(log));
    telemetry->messages = telemetry::Messages(settings.messages.language, settings.messages.overrides);

    auto components = std::make_shared<Components>(
        std::make_shared<EngineContext>(std::move(settings), telemetry, instance, std::move(sealing)), core->parts_);
    if (!components->context->seen_keys.ready())
        return Error(ErrorKind::misconfigured, "not enough memory for the key filter", {},
                     "lower limits.flood-filter-keys");
    std::weak_ptr<Components> weak = components;
    components->context->find_operation = [weak](std::string_view name) -> std::shared_ptr<OperationState> {
        const auto alive = weak.lock();
        return alive ? alive->operations.find(name) : nullptr;
    };
    components->scheduler = std::make_unique<Scheduler>(
        components->context,
        [weak](std::string_view name) -> std::shared_ptr<OperationState> {
            const auto alive = weak.lock();
            return alive ? alive->operations.find_stored(name) : nullptr;
        },
        [weak](const StoreClient& store) {
            const auto alive = weak.lock();
            return alive ? alive->operations.longest_lease(store) : milliseconds(0);
        },
        [weak] {
            const auto alive = weak.lock();
            return alive ? alive->operations.list() : OperationRegistry::States();
        });
    core->components_ = std::move(components);

    if (auto folder = core->context()->answer_files.verify(); !folder) return std::move(folder).error();
    const config::Settings& loaded = core->context()->settings;
    auto tokens = token_service(loaded);
    if (!tokens) return std::move(tokens).error();
    core->context()->tokens = *std::move(tokens);
    if (auto gate = core->components_->backends.gate({}); !gate) return std::move(gate).error();
    // Open the default table now, so that a missing schema fails start-up and not the first request.
    auto first = core->components_->backends.table(loaded.defaults.data_source, loaded.defaults.table);
    if (!first) return std::move(first).error();
    if (auto started = core->start_reporter(*first); !started) return std::move(started).error();

    if (core->parts_.options.background) {
        core->context()->renewer.run_in_background();
        core->scheduler().run_in_background();
        core->reporter().run_in_background();
    }
    for (const std::string& warning : loaded.warnings)
        telemetry->log->write({.level = telemetry::Level::warn, .message = "configuration", .detail = warning});
    return core;
}

Result<void> Core::start_reporter(const Shard& default_table) {
    Components& components = *components_;
    const config::Settings& settings = context()->settings;
    components.operations.use_notes(components.notes.emplace(default_table.admin, settings.defaults.table));
    components.notes_for_operators.emplace(default_table.admin_for_operators, settings.defaults.table);
    std::shared_ptr<OperationState> canary;
    if (settings.reporting.canary) {
        const auto [own_settings, policy] = canary_setup(settings);
        auto built = components.operations.build_unlisted(own_settings, policy);
        if (!built) return std::move(built).error();
        canary = *std::move(built);
    }
    components.reporter = std::make_unique<Reporter>(
        context(), *components.notes, [&registry = components.operations] { return registry.list(); },
        std::move(canary));
    return {};
}

Core::Components::Components(std::shared_ptr<EngineContext> shared, const Engine::Parts& parts)
    : context(std::move(shared)),
      backends(*context, parts, mutex,
               [this](const Shard& shard, const std::string& table) { scheduler->add(shard, table); }),
      operations(*context, parts.drivers, backends, mutex) {}

// ---- operations

Result<std::shared_ptr<OperationState>> Core::operation(Policy policy, const HandlerInfo* handler) {
    if (inherited()) return base::forked_error();
    return components_->operations.add(std::move(policy), handler);
}

Result<OperationRegistry::States> Core::reload(const config::Settings& settings, std::span<const Policy> policies) {
    if (inherited()) return base::forked_error();
    return components_->operations.replace(settings, policies);
}

std::vector<std::string> Core::warnings() const {
    if (inherited()) return {base::forked_error().text()};
    std::vector<std::string> all = context()->settings.warnings;
    const std::lock_guard lock(components_->mutex);
    for (const auto& [name, shard] : components_->backends.tables())
        all.insert(all.end(), shard.cautions.begin(), shard.cautions.end());
    components_->operations.append_warnings(all);
    return all;
}

// ---- close

bool Core::drain(milliseconds timeout) {
    if (inherited()) return false;
    if (context()->drain.close_and_wait(timeout)) return true;
    if (timeout <= milliseconds(0)) return false;  // it only refuses new calls, or polls
    drained_millis_ += timeout.count();
    log_open_claims(*context());
    return false;
}

milliseconds Core::drain_time_left() const noexcept {
    if (has_given_up_) return milliseconds(0);
    const milliseconds limit = context()->settings.limits.drain_timeout;
    return std::clamp(limit + time_for_cancelled_calls - milliseconds(drained_millis_.load()), milliseconds(0), limit);
}

std::size_t Core::give_up() {
    if (inherited()) return 0;
    has_given_up_ = true;
    context()->drain.close();
    return log_open_claims(*context());
}

/// Stops reports, renewals and maintenance first, so that no new jobs reach the clients. Stops the timers last, because
/// the queues use them.
void Core::Components::stop() {
    {
        const std::lock_guard lock(mutex);
        for (const auto& [name, shard] : backends.tables()) shard.store->stop_waiting();
    }
    if (reporter) reporter->stop();
    context->renewer.stop();
    scheduler->stop();
    backends.stop();
    context->timers.stop();
}

Core::~Core() {
    if (!components_) return;
    if (inherited()) {
        base::never_destroy(std::move(components_));
        base::never_destroy(std::make_shared<const Engine::Parts>(std::move(parts_)));
        return;
    }
    auto stop = [components = components_, timeout = drain_time_left()] {
        if (!components->context->drain.close_and_wait(timeout)) log_open_claims(*components->context);
        components->stop();
    };
    // The last handle may be destroyed in a callback, on one of the threads that `stop` joins. Another thread must then
    // do the stopping.
    if (!base::is_engine_thread) {
        stop();
        return;
    }
    try {
        std::thread(stop).detach();
    } catch (const std::exception&) {
        // No thread could be started. New calls are refused, and the engine's threads stay until the process ends.
        components_->context->drain.close();
        components_->leaked = components_;
    }
}

}  // namespace nebis::runtime
