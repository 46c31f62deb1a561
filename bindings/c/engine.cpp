// SPDX-License-Identifier: Apache-2.0
// The C functions for engines and operations.
#include "base/json_writer.hpp"
#include "base/rules/secret_names.hpp"
#include "config/load.hpp"
#include "dashboard/site/settings.hpp"
#include "dispatcher.hpp"
#include "errors.hpp"
#include "handles.hpp"
#include "host/hosts.hpp"
#include "inputs.hpp"
#include "nebis/health.hpp"
#include "nebis/starter.hpp"
#include "nebis/version.hpp"
#include "policy.hpp"
#include "runtime/engine/core.hpp"

#include <algorithm>

namespace nebis::c {
namespace {

constexpr std::size_t most_log_lines = 1024;

std::vector<std::string> strings_of(const char* const* list) {
    std::vector<std::string> strings;
    for (; list != nullptr && *list != nullptr; ++list) strings.emplace_back(*list);
    return strings;
}

std::function<void(const std::string&)> sink_of(std::shared_ptr<LogQueue> log) {
    if (!log) return {};
    return [log = std::move(log)](const std::string& line) {
        const std::lock_guard lock(log->mutex);
        if (log->lines.size() == most_log_lines) log->lines.pop_front();
        log->lines.push_back(line);
        log->added.notify_one();
    };
}

std::shared_ptr<OpenEngine> open_engine(const nebis_options& options, const std::shared_ptr<LogQueue>& log,
                                        const Hosts& hosts) {
    Engine::Parts parts{.drivers = standard_drivers(), .log = sink_of(log)};
    add_host_drivers(parts.drivers, hosts);
    dashboard::add_to(parts.drivers);
    const auto logins = std::make_shared<Logins>();
    logins->supply(parts.drivers);
    parts.options.sets = strings_of(options.sets);
    parts.options.use_environment = (options.flags & NEBIS_IGNORE_ENVIRONMENT) == 0;
    config::LoadOptions sources = config::load_options(parts.options, &parts.drivers);
    sources.foreign_exceptions = true;
    const char* const text = options.text != nullptr ? options.text : "";
    auto loaded = options.file != nullptr ? config::load(options.file, sources)
                                          : config::load_text(text, "configuration", sources);
    const Configuration configuration(std::make_shared<const config::Settings>(std::move(loaded).value()));
    const Engine engine(runtime::Core::make(std::move(parts), configuration.settings()).value());
    auto open = std::make_shared<OpenEngine>(configuration, engine);
    open->hosts = hosts;
    open->logins = logins;
    http::ServerOptions server;
    server.documentation_path.clear();
    open->presentation = std::make_shared<const http::Presentation>(http::presentation_from(engine, server));
    return open;
}

/// Removes the setting "sql-dialect", which is no part of the policy, and returns its value.
std::string take_dialect(std::vector<std::string>& settings) {
    constexpr std::string_view prefix = "sql-dialect=";
    const auto found = std::ranges::find_if(settings, [&](const std::string& one) { return one.starts_with(prefix); });
    if (found == settings.end()) return {};
    std::string dialect = found->substr(prefix.size());
    settings.erase(found);
    return dialect;
}

std::shared_ptr<const driver::ClaimStatements> claims_for(const nebis_operation& operation, std::string_view dialect) {
    const Configuration& configuration = operation.open->configuration;
    auto claims =
        driver::ClaimStatements::make(dialect, configuration.operation_text(operation.policy, "table-name").value());
    if (!configuration.operation_text(operation.policy, "shards").value().empty())
        claims = Error(ErrorKind::misconfigured, "`claim: inside` with `shards` is available only in C++", {},
                       "set claim: before");
    if (claims) return std::make_shared<const driver::ClaimStatements>(*std::move(claims));
    throw IdempotentException(Error(ErrorKind::misconfigured,
                                    "operation '" + operation.policy.operation + "': " + claims.error().message(), {},
                                    claims.error().hint()));
}

nebis_operation make_operation(const nebis_engine& handle, const std::string& name, std::vector<std::string> settings,
                               ResolverCallback callback) {
    const Engine& engine = handle.open->engine;
    std::vector<config::Diagnostic> warnings;
    nebis_operation made;
    made.open = handle.open;
    made.settings = settings;
    const std::string dialect = take_dialect(settings);
    made.policy = policy_from(name, settings, engine.core()->drivers(), handle.coordinator, warnings).value();
    if (auto& parent = made.policy.step_of) {
        const auto known = handle.operations.find(parent->operation);
        if (known == handle.operations.end())
            throw IdempotentException(Error(ErrorKind::misconfigured,
                                            "operation '" + name + "' is a step of an operation that is not registered",
                                            {}, "register '" + parent->operation.substr(0, 80) + "' first"));
        parent = std::make_shared<const Policy>(known->second.policy);
    }
    if (callback.function) {
        if (made.policy.outcome_resolver)
            throw IdempotentException(Error(ErrorKind::misconfigured, "operation '" + name + "' has two resolvers", {},
                                            "remove the setting outcome-resolver, or use nebis_register"));
        made.resolver = std::make_shared<CallbackResolver>(callback, handle.open->presentation);
        made.policy.outcome_resolver = made.resolver;
    }
    const auto effective = [&](std::string_view key) {
        return handle.open->configuration.operation_text(made.policy, key).value();
    };
    const std::string mode = effective("mode");
    made.own_coordinator = mode == "hooked" && made.policy.transaction_hooks == handle.coordinator &&
                           effective("transaction-hooks").empty();
    if (mode != "atomic") {
        made.operation = engine.operation(made.policy).value();
    } else {
        if (effective("claim") == "inside") made.claims = claims_for(made, dialect);
        made.runner = std::make_shared<OwnRunner>(nullptr);
        const runtime::HandlerInfo handler{.runner = made.runner.get(), .checks_names = false};
        made.operation = Operation(engine.core()->operation(made.policy, &handler).value());
        if (made.claims && made.operation.state()->shards.all().front().store->store()->name() == "sqlite")
            throw IdempotentException(
                Error(ErrorKind::misconfigured,
                      "operation '" + name + "': `claim: inside` on SQLite is available only in C++", {},
                      "set claim: before"));
    }
    made.presentation =
        std::make_shared<const http::Presentation>(http::for_operation(*handle.open->presentation, made.operation));
    for (const config::Diagnostic& warning : warnings)
        engine.core()->context()->telemetry->log->write(
            {.level = telemetry::Level::warn, .message = "configuration", .operation = name, .detail = warning.text()});
    return made;
}

nebis_status register_operation(nebis_engine& engine, const char* name, const char* const* settings,
                                ResolverCallback callback, nebis_operation** operation) {
    *operation = nullptr;
    return guarded([&] {
        auto sorted = strings_of(settings);
        std::sort(sorted.begin(), sorted.end());
        const std::lock_guard lock(engine.mutex);
        auto known = engine.operations.find(name);
        if (known == engine.operations.end())
            known = engine.operations.emplace(name, make_operation(engine, name, sorted, callback)).first;
        const auto& resolver = known->second.resolver;
        if (known->second.settings != sorted)
            return fail(Error(ErrorKind::misconfigured,
                              "operation '" + known->first + "' is already registered with other settings", {},
                              "use a different name or the same settings"));
        if ((resolver ? resolver->callback() : ResolverCallback()) != callback)
            return fail(Error(ErrorKind::misconfigured,
                              "operation '" + known->first + "' is already registered with another resolver", {},
                              "use a different name, or the same resolver and context"));
        *operation = &known->second;
        return NEBIS_OK;
    });
}

const TokenService& tokens_of(const nebis_engine& handle) {
    const auto& tokens = handle.open->engine.core()->context()->tokens;
    if (tokens) return *tokens;
    throw IdempotentException(
        Error(ErrorKind::misconfigured, "no token keys are set", {}, "set token.keys.<id>.secret or secret-file")
            .with_code("no-token-keys"));
}

}  // namespace
}  // namespace nebis::c

using nebis::c::fail;
using nebis::c::give;
using nebis::c::guarded;
using nebis::c::misuse;
using nebis::c::timeout_of;
using nebis::c::view;

uint32_t nebis_api_version() { return NEBIS_API_VERSION; }
const char* nebis_version() { return nebis::version(); }

nebis_status nebis_open(const nebis_options* options, nebis_engine** engine) {
    return nebis_open_with_hosts(options, nullptr, engine);
}

nebis_status nebis_open_with_hosts(const nebis_options* options, const nebis_host_section* const* hosts,
                                   nebis_engine** engine) {
    if (!options || !engine) return misuse("nebis_open: an argument is null");
    *engine = nullptr;
    return guarded([&] {
        nebis_options known{};
        if (const nebis_status status = nebis::c::read_input("nebis_open", options, known)) return status;
        nebis::c::Hosts adopted;
        if (const nebis_status status = nebis::c::adopt_hosts(hosts, adopted)) return status;
        auto handle = std::make_unique<nebis_engine>();
        if ((known.flags & NEBIS_QUEUE_LOG) != 0) handle->log = std::make_shared<nebis::c::LogQueue>();
        handle->open = nebis::c::open_engine(known, handle->log, adopted);
        *engine = handle.release();
        return NEBIS_OK;
    });
}

nebis_status nebis_drain(nebis_engine* engine, int64_t timeout_millis) {
    if (!engine) return misuse("nebis_drain: the engine is null");
    return guarded([&] {
        return engine->open->engine.drain(timeout_of(timeout_millis)) ? NEBIS_OK
                                                                      : fail(NEBIS_TIMEOUT, "calls are still running");
    });
}

void nebis_close(nebis_engine* engine) {
    // After a fork, the engine's threads do not exist and its locks may be held, so its memory is left alone.
    if (!engine || engine->open->engine.core()->inherited()) return;
    guarded([&] {
        const std::unique_ptr<nebis_engine> handle(engine);
        handle->operator_tools.reset();  // stops the dashboard's jobs while the store is still open
        handle->open->consumers.close();
        handle->coordinator->close();
        // New calls are refused first, so that no duplicate claims a key that a cancelled call gives back.
        handle->open->engine.drain(std::chrono::milliseconds(0));
        handle->open->closing.request_stop();
        handle->open->engine.drain(handle->open->engine.core()->drain_time_left());
        for (auto& [name, operation] : handle->operations) operation.abandoned.reset();
        for (const auto& [name, operation] : handle->operations)
            if (operation.resolver) operation.resolver->close();
        return NEBIS_OK;
    });
}

nebis_status nebis_metrics(nebis_engine* engine, char** text) {
    if (!engine || !text) return misuse("nebis_metrics: an argument is null");
    return guarded([&] { return give(engine->open->engine.metrics(), text); });
}

nebis_status nebis_health(nebis_engine* engine, char** json) {
    if (!engine || !json) return misuse("nebis_health: an argument is null");
    return guarded([&] {
        const nebis::Health health = nebis::health_of(engine->open->engine);
        nebis::base::JsonObject object;
        object.flag("ready", health.ready).flag("draining", health.draining);
        object.array("unavailable", health.away, nebis::base::json_string);
        if (const auto paused = engine->open->consumers.paused_operations(); !paused.empty())
            object.array("paused", paused, nebis::base::json_string);
        return give(object.array("warnings", engine->open->engine.warnings(), nebis::base::json_string).str(), json);
    });
}

nebis_status nebis_next_log(nebis_engine* engine, int64_t timeout_millis, char** json) {
    if (!engine || !json) return misuse("nebis_next_log: an argument is null");
    if (!engine->log) return misuse("nebis_next_log: open the engine with NEBIS_QUEUE_LOG");
    return guarded([&] {
        nebis::c::LogQueue& log = *engine->log;
        std::unique_lock lock(log.mutex);
        if (!log.added.wait_for(lock, timeout_of(timeout_millis), [&] { return !log.lines.empty(); }))
            return fail(NEBIS_TIMEOUT, "no log line is waiting");
        const nebis_status status = give(log.lines.front(), json);
        log.lines.pop_front();
        return status;
    });
}

nebis_status nebis_create_token(nebis_engine* engine, const char* operation, nebis_bytes principal, nebis_bytes tenant,
                                char** token) {
    if (!engine || !operation || !token) return misuse("nebis_create_token: an argument is null");
    return guarded([&] {
        return give(nebis::c::tokens_of(*engine).create(operation, view(principal), view(tenant)).value(), token);
    });
}

nebis_status nebis_verify_token(nebis_engine* engine, nebis_bytes token, const char* operation, nebis_bytes principal,
                                nebis_bytes tenant, char** key) {
    if (!engine || !operation || !key) return misuse("nebis_verify_token: an argument is null");
    return guarded([&] {
        const auto verified =
            nebis::c::tokens_of(*engine).verify(view(token), operation, view(principal), view(tenant));
        return verified ? give(*verified, key) : fail(verified.error());
    });
}

nebis_status nebis_register(nebis_engine* engine, const char* name, const char* const* settings,
                            nebis_operation** operation) {
    if (!engine || !name || !operation) return misuse("nebis_register: an argument is null");
    return nebis::c::register_operation(*engine, name, settings, {}, operation);
}

nebis_status nebis_register_with_resolver(nebis_engine* engine, const char* name, const char* const* settings,
                                          nebis_resolver resolver, void* context, nebis_operation** operation) {
    if (!engine || !name || !resolver || !operation) return misuse("nebis_register_with_resolver: an argument is null");
    return nebis::c::register_operation(*engine, name, settings, {resolver, context}, operation);
}

nebis_status nebis_operation_setting(nebis_operation* operation, const char* key, char** value) {
    if (!operation || !key || !value) return misuse("nebis_operation_setting: an argument is null");
    return guarded([&] {
        const nebis::Configuration& configuration = operation->open->configuration;
        const std::string_view name = key;
        if (name == "log.exception-text") return give(configuration.text(name), value);
        if (name == "unstored-members") {
            const bool seals = !configuration.settings().seal.keys.empty();
            return give(std::string(seals ? std::string_view() : nebis::base::secret_names), value);
        }
        return give(configuration.operation_text(operation->policy, name).value(), value);
    });
}

nebis_status nebis_argument_noise(nebis_operation* operation, char** pointers) {
    if (!operation || !pointers) return misuse("nebis_argument_noise: an argument is null");
    return guarded([&] {
        using nebis::identify::DefaultNoise;
        const auto& state = *operation->operation.state();
        const auto& rules = state.identifier.rules();
        // The long list that an operation inherits from release 0.1.0 was not asked for, and must not merge keys.
        const DefaultNoise built_in =
            state.settings.default_noise_chosen ? rules.default_noise : DefaultNoise::client_time;
        std::string lines;
        for (const std::string& pointer : rules.noise) lines.append(pointer).append("\n");
        for (const std::string& pointer : nebis::identify::default_noise(built_in))
            lines.append("/*").append(pointer).append("\n");
        return give(lines, pointers);
    });
}

nebis_status nebis_next_question(nebis_engine* engine, int64_t timeout_millis, char** transaction_id) {
    if (!engine || !transaction_id) return misuse("nebis_next_question: an argument is null");
    return guarded([&] {
        const std::string transaction = engine->coordinator->next_question(timeout_of(timeout_millis));
        return transaction.empty() ? fail(NEBIS_TIMEOUT, "no question is waiting") : give(transaction, transaction_id);
    });
}

nebis_status nebis_next_recorded(nebis_engine* engine, char** transaction_id) {
    if (!engine || !transaction_id) return misuse("nebis_next_recorded: an argument is null");
    return guarded([&] {
        const std::string transaction = engine->coordinator->next_recorded();
        return transaction.empty() ? fail(NEBIS_TIMEOUT, "no id is waiting") : give(transaction, transaction_id);
    });
}

nebis_status nebis_reply(nebis_engine* engine, const char* transaction_id, nebis_ending ending) {
    if (!engine || !transaction_id) return misuse("nebis_reply: an argument is null");
    return guarded([&] {
        engine->coordinator->reply(transaction_id, ending);
        return NEBIS_OK;
    });
}
