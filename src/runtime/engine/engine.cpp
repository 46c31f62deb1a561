// SPDX-License-Identifier: Apache-2.0
#include "nebis/engine.hpp"

#include "config/load.hpp"
#include "nebis/adapter_setting.hpp"
#include "nebis/configuration.hpp"
#include "nebis/detail/give_up.hpp"
#include "runtime/call/call.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/engine/extension_lookup.hpp"
#include "telemetry/consumer_metrics.hpp"

#include <utility>

namespace nebis {

using runtime::Call;
using runtime::CallOptions;
using runtime::Core;

// ---- Operation

const std::string& Operation::name() const noexcept { return *state_->name; }
OnDuplicate Operation::on_duplicate() const noexcept { return state_->settings.on_duplicate; }
Mode Operation::mode() const noexcept { return state_->settings.mode; }
bool Operation::has_response_producer() const noexcept { return state_->settings.response_producer.object != nullptr; }
std::chrono::milliseconds Operation::retention() const noexcept { return state_->settings.retention; }
std::size_t Operation::max_request_bytes() const noexcept { return state_->settings.max_request_bytes; }
std::size_t Operation::max_response_bytes() const noexcept { return state_->settings.max_response_bytes; }
std::string_view Operation::key_header() const noexcept { return state_->key_header; }
const std::vector<std::string>& Operation::warnings() const noexcept { return state_->warnings; }

// ---- open

namespace {

Result<Engine> open_with(config::Settings settings, Drivers drivers, OpenOptions options) {
    auto core = Core::make({.drivers = std::move(drivers), .options = std::move(options)}, std::move(settings));
    if (!core) return std::move(core).error();
    return Engine(*std::move(core));
}

}  // namespace

Result<Engine> Engine::make(Parts parts) {
    auto core = Core::make(std::move(parts));
    if (!core) return std::move(core).error();
    return Engine(*std::move(core));
}

Result<Engine> Engine::open(const std::string& file, Drivers drivers, OpenOptions options) {
    auto settings = config::load(file, config::load_options(options, &drivers));
    if (!settings) return std::move(settings).error();
    return open_with(*std::move(settings), std::move(drivers), std::move(options));
}

Result<Engine> Engine::open(const Configuration& configuration, Drivers drivers, OpenOptions options) {
    return open_with(configuration.settings(), std::move(drivers), std::move(options));
}

Result<std::vector<Operation>> Engine::reload(const Configuration& configuration,
                                              std::span<const Policy> policies) const {
    auto states = core_->reload(configuration.settings(), policies);
    if (!states) return std::move(states).error();
    return std::vector<Operation>(states->begin(), states->end());
}

Result<void> Configuration::check(const Policy& policy, const Drivers& drivers) const {
    auto tokens = runtime::token_service(settings());
    if (!tokens) return std::move(tokens).error();
    const auto loaded = runtime::load_extensions(*this, drivers);
    if (!loaded) return loaded.error();
    auto checked = runtime::check_operation(settings(), policy, *loaded, *std::move(tokens));
    if (!checked) return std::move(checked).error();
    return {};
}

Result<Operation> Engine::operation(const Policy& policy) const {
    auto state = core_->operation(policy);
    if (!state) return std::move(state).error();
    return Operation(*std::move(state));
}

Result<Operation> Engine::operation(const Policy& policy, const Handler& handler) const {
    const runtime::HandlerInfo info{.runner = handler.runner().get()};
    auto state = core_->operation(policy, &info);
    if (!state) return std::move(state).error();
    return Operation(*std::move(state));
}

Result<Operation> Engine::operation(const Policy& policy, const TransactionRunner* runner,
                                    const ArgNames& arguments) const {
    const runtime::HandlerInfo info{.runner = runner, .arguments = &arguments};
    Policy of_function = policy;
    of_function.has_only_arguments = true;
    auto state = core_->operation(std::move(of_function), &info);
    if (!state) return std::move(state).error();
    return Operation(*std::move(state));
}

// ---- calls

Answer Engine::run(const Operation& operation, const Request& request, const Handler& handler) const {
    return Call::run(core_->context(), operation.state(), request, handler);
}

void Engine::run_async(const Operation& operation, Request request, Handler handler, Executor& executor,
                       std::function<void(Answer)> done) const {
    run_async(operation, std::move(request), std::move(handler), executor, AsyncOptions{}, std::move(done));
}

void Engine::run_async(const Operation& operation, Request request, Handler handler, Executor& executor,
                       AsyncOptions options, std::function<void(Answer)> done) const {
    CallOptions call;
    call.executor = &executor;
    call.answers = options.answers;
    call.done = std::move(done);
    call.caller_gone = std::move(options.caller_gone);
    Call::start(core_->context(), operation.state(), std::move(request), std::move(handler), std::move(call));
}

Result<std::string> Engine::create_token(const Operation& operation, std::string_view principal,
                                         std::string_view tenant) const {
    if (core_->inherited()) return base::forked_error();
    if (!core_->context()->tokens)
        return Error(ErrorKind::misconfigured, "no token keys are set", {},
                     "set token.keys.<id>.secret or secret-file");
    return core_->context()->tokens->create(operation.name(), principal, tenant);
}

// ---- maintenance and shutdown

std::chrono::milliseconds Engine::tick() const {
    using std::chrono::milliseconds;
    constexpr auto longest = milliseconds(60'000);
    if (core_->inherited()) return longest;
    const auto renewals = core_->context()->renewer.tick();
    const auto maintenance = core_->scheduler().tick();
    const auto reports = core_->reporter().tick();
    const auto now = std::chrono::steady_clock::now();
    const auto next = std::min({renewals, maintenance, reports, now + longest});
    return std::max(milliseconds(0), std::chrono::duration_cast<milliseconds>(next - now));
}

Result<std::size_t> Engine::recover_now() const {
    if (core_->inherited()) return base::forked_error();
    return core_->scheduler().recover_now();
}
Result<std::size_t> Engine::clean_now() const {
    if (core_->inherited()) return base::forked_error();
    return core_->scheduler().clean_now();
}
bool Engine::drain(std::chrono::milliseconds timeout) const { return core_->drain(timeout); }
std::size_t detail::give_up(const Engine& engine) { return engine.core()->give_up(); }
std::string Engine::metrics() const {
    return core_->inherited() ? "# " + base::forked_error().text() + "\n" : core_->metrics();
}
std::vector<std::string> Engine::warnings() const { return core_->warnings(); }

std::string Engine::setting(std::string_view path) const {
    return config::setting_text(core_->context()->settings, path);
}

Result<DriverSettings> Engine::data_source(std::string_view driver, std::string_view name) const {
    const config::Settings& settings = core_->context()->settings;
    const std::string wanted = name.empty() ? settings.defaults.data_source : std::string(name);
    const auto found = settings.data_sources.find(wanted);
    if (found == settings.data_sources.end())
        return Error(ErrorKind::misconfigured, "there is no data source '" + wanted + "'", {},
                     "add datasources." + wanted + " to the configuration");
    if (found->second.driver != driver)
        return Error(ErrorKind::misconfigured,
                     "data source '" + wanted + "' uses the driver '" + found->second.driver + "', not '" +
                         std::string(driver) + "'",
                     {}, "open the Database of that driver, or name another data source");
    return DriverSettings{wanted, settings.defaults.table, found->second.values};
}

std::vector<std::string> adapter_setting(const Engine& engine, std::string_view path) {
    const auto& values = engine.core()->context()->settings.adapter_values;
    const auto written = values.find(path);
    return written == values.end() ? std::vector<std::string>{} : written->second.items;
}

telemetry::ConsumerMetrics& telemetry::consumer_metrics(const Engine& engine, std::string_view operation) {
    return consumer_metrics(engine.core()->context()->telemetry->metrics, operation);
}

telemetry::OperationMetrics& telemetry::metrics_of(const Operation& operation) noexcept {
    return operation.state()->metrics;
}

telemetry::EngineLog telemetry::log_of(const Engine& engine) noexcept {
    const runtime::EngineContext& context = *engine.core()->context();
    return {*context.telemetry->log, context.settings.log.exception_text};
}

}  // namespace nebis
