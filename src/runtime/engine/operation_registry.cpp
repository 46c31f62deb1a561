// SPDX-License-Identifier: Apache-2.0
#include "runtime/engine/operation_registry.hpp"

#include "config/input/value_spellings.hpp"
#include "config/step_settings.hpp"
#include "runtime/context/gate_use.hpp"
#include "runtime/engine/earlier_records.hpp"
#include "runtime/engine/extension_lookup.hpp"
#include "runtime/engine/startup_advice.hpp"
#include "runtime/reporting/old_key_review.hpp"

#include <algorithm>

namespace nebis::runtime {
namespace {

identify::DefaultNoise default_noise_of(const config::OperationSettings& settings) {
    if (!settings.default_noise_chosen) return identify::DefaultNoise::client_time;
    return settings.default_noise ? identify::DefaultNoise::all : identify::DefaultNoise::none;
}

bool same_settings(config::OperationSettings one, config::OperationSettings other) {
    config::Settings unused;
    return one.steps == other.steps && one.step_kind == other.step_kind && one.undoes == other.undoes &&
           one.undo_extent == other.undo_extent && one.can_be_refused == other.can_be_refused &&
           one.stays == other.stays && one.is_local == other.is_local && one.caller_rule == other.caller_rule &&
           one.key == other.key && one.key_generator == other.key_generator &&
           one.default_noise_chosen == other.default_noise_chosen && one.business_fields == other.business_fields &&
           one.response_producer.object == other.response_producer.object &&
           one.exception_classifier.object == other.exception_classifier.object &&
           one.outcome_resolver.object == other.outcome_resolver.object &&
           one.transaction_hooks.object == other.transaction_hooks.object &&
           one.redactor.object == other.redactor.object &&
           std::ranges::all_of(config::table(), [&](const config::Row& row) {
               return !row.operation || value_of(row, {unused, one, {}}) == value_of(row, {unused, other, {}});
           });
}

SharedObservations::Notes observation_notes(const NoteStore& notes) {
    return {[notes](std::vector<Note> all, Deadline deadline) { return notes.put(std::move(all), deadline); },
            [notes](const std::string& prefix, std::size_t limit, Deadline deadline) {
                return notes.get(SharedObservations::topic, prefix, prefix + "~", limit, deadline);
            }};
}

}  // namespace

Result<identify::Identifier> make_identifier(const config::Settings& global, const config::OperationSettings& settings,
                                             const Drivers& drivers, std::shared_ptr<const TokenService> tokens) {
    identify::IdentifyRules rules;
    rules.operation = settings.operation;
    rules.stored_operation = config::stored_name(settings);
    rules.key = settings.key;
    rules.key_required = settings.key_required;
    rules.strict_key_header = settings.strict_key_header;
    rules.noise = settings.noise;
    rules.default_noise = default_noise_of(settings);
    rules.has_steps = !settings.steps.empty();
    rules.compare = settings.compare;
    rules.hash_headers = settings.hash_headers;
    rules.scope = settings.scope;
    rules.scope_header = settings.scope_header;
    rules.caller_rule = settings.caller_rule;
    rules.caller_required = settings.caller_required;
    rules.limits.max_bytes = settings.max_request_bytes;
    rules.limits.max_decoded_bytes = settings.max_request_bytes;
    rules.limits.raw_bodies = settings.raw_bodies;
    rules.tokens = std::move(tokens);
    rules.retention = settings.retention;
    if (settings.key_generator) rules.key = generator("in code");
    auto named = find_generator(global, settings, drivers);
    if (!named) return std::move(named).error();
    rules.generator = *std::move(named);
    return identify::Identifier::make(std::move(rules));
}

Result<config::OperationSettings> check_operation(const config::Settings& global, const Policy& policy,
                                                  const Drivers& drivers, std::shared_ptr<const TokenService> tokens) {
    auto settings = config::resolve(global, policy);
    if (!settings) return settings;
    if (auto found = find_extensions(global, *settings, drivers); !found) return std::move(found).error();
    auto identifier = make_identifier(global, *settings, drivers, std::move(tokens));
    if (!identifier) return std::move(identifier).error();
    if (auto error = check_key_names(global, policy, *identifier, nullptr)) return *std::move(error);
    return settings;
}

Result<std::shared_ptr<OperationState>> OperationRegistry::add(Policy policy, const HandlerInfo* handler) {
    if (handler && handler->runner && !policy.mode && policy.steps.empty())
        policy.mode = Mode::atomic;  // the only mode that can run such a handler
    const bool is_bound = handler && handler->runner;
    const std::lock_guard one_at_a_time(adding_);
    if (auto known = find(policy.operation)) {
        if (known->policy.key != policy.key || known->policy.key_generator != policy.key_generator)
            return Error(ErrorKind::misconfigured,
                         "operation '" + policy.operation + "' is already registered with a different key rule", {},
                         "use a different name or the same key rule");
        if (!policy.steps.empty() && known->policy.steps != policy.steps)
            return Error(ErrorKind::misconfigured,
                         "operation '" + policy.operation + "' is already registered with other steps", {},
                         "use a different name or the same steps");
        if (!handler) return known;
        const config::Settings& global = context_.settings;
        if (handler->checks_names)
            if (auto error = check_key_names(global, policy, known->identifier, handler->arguments))
                return *std::move(error);
        if (auto error = check_runner(global, known->settings, known->shards.all(), handler->runner))
            return *std::move(error);
        if (auto error = is_bound ? note_bound_handler(*known) : std::nullopt) return *std::move(error);
        return known;
    }
    const Arrival own;
    auto built = build(context_.settings, policy, handler, &own);
    if (!built) return built;
    if (auto error = is_bound ? note_bound_handler(**built) : std::nullopt) return *std::move(error);
    const std::lock_guard lock(mutex_);
    operations_.emplace(policy.operation, *built);
    return built;
}

Result<OperationRegistry::States> OperationRegistry::replace(const config::Settings& global,
                                                             std::span<const Policy> policies,
                                                             std::span<const Arrival> arrivals, bool reload) {
    const Arrival own;
    const auto arrival = [&](std::size_t i) -> const Arrival& { return arrivals.empty() ? own : arrivals[i]; };
    const std::lock_guard one_at_a_time(adding_);
    if (reload) tables_.clear();
    // Building an operation may record its key rule in the store, so all settings are checked first.
    States states;
    for (const Policy& policy : policies) {
        auto settings = check_operation(global, policy, drivers_, context_.tokens);
        if (!settings) return std::move(settings).error();
        auto known = find(policy.operation);
        const bool same =
            known && same_settings(known->settings, *settings) && known->arrival == arrival(states.size());
        states.push_back(same ? known : nullptr);
    }
    for (std::size_t i = 0; i < policies.size(); ++i) {
        if (states[i]) continue;
        auto built = build(global, policies[i], nullptr, &arrival(i), reload);
        if (!built) return std::move(built).error();
        states[i] = *std::move(built);
    }
    const std::lock_guard lock(mutex_);
    for (const auto& state : states) operations_.insert_or_assign(*state->name, state);
    return states;
}

std::shared_ptr<OperationState> OperationRegistry::find_unchanged(const config::Settings& global,
                                                                  const Policy& policy) const {
    const auto settings = check_operation(global, policy, drivers_, context_.tokens);
    auto known = find(policy.operation);
    return settings && known && same_settings(known->settings, *settings) ? known : nullptr;
}

Result<std::shared_ptr<OperationState>> OperationRegistry::build_unlisted(const config::Settings& global,
                                                                          const Policy& policy) {
    const std::lock_guard one_at_a_time(adding_);
    return build(global, policy, nullptr, nullptr);
}

Result<Shard> OperationRegistry::open_table(const config::TableName& name) {
    const std::lock_guard one_at_a_time(adding_);
    return backends_.table(name.data_source, name.table);
}

Result<Shard> OperationRegistry::open_table_for_operators(const config::TableName& name) {
    const std::lock_guard one_at_a_time(adding_);
    return backends_.table_for_operators(name.data_source, name.table);
}

Result<std::shared_ptr<GateClient>> OperationRegistry::open_gate(const std::string& name) {
    if (!name.empty() && !context_.settings.locks.contains(name))
        return Error(ErrorKind::misconfigured, "there is no lock service '" + name + "'", {},
                     "use the configuration of the instances, which has the section locks." + name);
    const std::lock_guard one_at_a_time(adding_);
    return backends_.gate(name);
}

OperationRegistry::States OperationRegistry::list() const {
    States states;
    const std::lock_guard lock(mutex_);
    for (const auto& [name, operation] : operations_) states.push_back(operation);
    return states;
}

std::shared_ptr<OperationState> OperationRegistry::find(std::string_view name) const {
    const std::lock_guard lock(mutex_);
    const auto found = operations_.find(name);
    return found == operations_.end() ? nullptr : found->second;
}

std::shared_ptr<OperationState> OperationRegistry::find_stored(std::string_view stored_name) const {
    auto found = find(config::without_service(stored_name));
    return found && found->stored_name == stored_name ? found : nullptr;
}

std::chrono::milliseconds OperationRegistry::longest_lease(const StoreClient& store) const {
    std::chrono::milliseconds longest(0);
    const std::lock_guard lock(mutex_);
    for (const auto& [_, operation] : operations_)
        if (std::ranges::any_of(operation->shards.all(), [&](const Shard& one) { return one.store.get() == &store; }))
            longest = std::max(longest, operation->settings.lease);
    return longest.count() > 0 ? longest : context_.settings.defaults.lease;
}

void OperationRegistry::append_warnings(std::vector<std::string>& warnings) const {
    for (const auto& [name, operation] : operations_)
        for (const std::string& warning : operation->warnings)
            warnings.push_back("operation '" + name + "': " + warning);
    for (const auto& [section, warning] : advice_)
        if (!operations_.contains(section)) warnings.push_back(warning);
}

Result<std::shared_ptr<OperationState>> OperationRegistry::build(const config::Settings& global, const Policy& policy,
                                                                 const HandlerInfo* handler, const Arrival* arrival,
                                                                 bool reload) {
    auto settings = config::resolve(global, policy);
    if (!settings) return std::move(settings).error();
    if (auto found = find_extensions(global, *settings, drivers_); !found) return std::move(found).error();
    if (policy.step_of)
        if (auto error = check_beside_other_steps(*policy.step_of, *settings)) return *std::move(error);
    // The lock of a request also covers its steps.
    auto gate = policy.step_of ? std::shared_ptr<GateClient>() : backends_.gate(settings->lock_name);
    if (!gate) return std::move(gate).error();
    if (settings->fail_open && *gate && (*gate)->gate()->traits().keeps_others_out)
        return Error(ErrorKind::misconfigured,
                     "operation '" + settings->operation +
                         "': fail-open must be false with this lock driver, because other systems rely on the lock",
                     "lock driver '" + std::string((*gate)->gate()->name()) + "'", "set fail-open: false")
            .with_code("fail-open-beside-others");
    auto identifier = make_identifier(context_.settings, *settings, drivers_, context_.tokens);
    if (identifier && policy.has_only_arguments) {
        identify::IdentifyRules rules = identifier->rules();
        rules.has_only_arguments = true;
        identifier = identify::Identifier::make(std::move(rules));
    }
    if (!identifier) return std::move(identifier).error();
    // Checked before the rule is recorded in the store, so that a mistyped rule is never recorded.
    if (handler && handler->checks_names)
        if (auto error = check_key_names(global, policy, *identifier, handler->arguments)) return *std::move(error);
    auto redact = identify::NoiseFilter::make(settings->redact);
    if (!redact) return std::move(redact).error();
    const bool skips_gate = gate_use(*settings, gate->get()) == payload::GateUse::nothing;
    auto shards = backends_.shards(*settings, skips_gate ? nullptr : gate->get());
    if (!shards) return std::move(shards).error();
    if (handler)
        if (auto error = check_runner(global, *settings, *shards, handler->runner)) return *std::move(error);
    auto split = check_shards(context_, *settings, *shards, tables_);
    if (!split) return std::move(split).error();
    const bool shared_gate = *gate && (*gate)->shared();
    const auto id = table_id(*settings, shards->front(), shared_gate);
    if (!id) return id.error();
    const identify::Identifier configured = *identifier;
    std::optional<EarlierRecords> earlier;
    if (arrival && settings->enforcement == Enforcement::enforce) {
        earlier.emplace(context_, backends_, *notes_,
                        EarlierRecords::Input{*settings,
                                              configured.rules(),
                                              shards->front(),
                                              *shards,
                                              *id,
                                              *arrival,
                                              reload,
                                              {policy.application, policy.program},
                                              find(policy.operation) != nullptr});
        if (auto checked = earlier->check(); !checked) return std::move(checked).error();
    }
    std::optional<OldKeyPeriod> old_keys;
    if (earlier && !policy.step_of && context_.settings.key_rule_guard && notes_->client().supported())
        old_keys = read_old_key_period(context_, *notes_, *settings, configured.rules(), *shards);
    std::vector<std::string> upgrade_warnings;
    identifier = check_key_rule(context_, *settings, *std::move(identifier), *shards->front().store, *notes_,
                                policy.has_request_forms, upgrade_warnings);
    if (!identifier) return std::move(identifier).error();
    auto& metrics = context_.telemetry->metrics.operation(settings->operation);
    auto state = std::make_shared<OperationState>(*settings, *std::move(identifier), *std::move(redact), *shards,
                                                  *split, *gate, metrics);
    state->policy = policy;
    if (shared_gate) state->table_id = *id;
    if (settings->enforcement == Enforcement::observe && notes_->client().supported() &&
        notes_->client().store().traits().shared)
        state->shared_observations.emplace(observation_notes(*notes_), settings->retention, context_.telemetry,
                                           settings->operation);
    if (earlier) earlier->apply(*state, upgrade_warnings);
    if (old_keys) review_old_keys(*state, *old_keys);
    if (global.is_trial) state->old_keys.set_period({.has_ended = true});
    note_partial_undo(*state);
    advise(global, *state);
    for (const std::string& warning : state->warnings)
        log_warning("key rule looks unstable", policy.operation, warning);
    for (std::string& warning : upgrade_warnings) {
        log_warning("configuration", policy.operation, warning);
        state->warnings.push_back(std::move(warning));
    }
    return state;
}

/// An error would fail a request half-way if the step is registered only at its first call, so it is a warning then.
std::optional<Error> OperationRegistry::check_beside_other_steps(const Policy& request,
                                                                 const config::OperationSettings& step) const {
    States registered;
    std::vector<const config::OperationSettings*> steps;
    for (const std::string& name : request.steps) {
        const auto& other = registered.emplace_back(find(request.operation + "." + name));
        steps.push_back(name == step.step ? &step : other ? &other->settings : nullptr);
    }
    const auto complaint = config::find_undeclared_undo(steps);
    if (!complaint) return std::nullopt;
    const auto running = find(request.operation);
    if (!running || !running->has_run_steps)
        return Error(ErrorKind::misconfigured, "operation '" + request.operation + "': " + complaint->what, {},
                     complaint->hint)
            .with_code("undo-undeclared");
    log_warning("configuration", request.operation, complaint->what + "; " + complaint->hint);
    return std::nullopt;
}

/// A step's transaction would wait for the rows and the connections that those of its requests hold.
std::optional<Error> OperationRegistry::note_bound_handler(OperationState& bound) const {
    const auto nests = [](const OperationState& request, const OperationState& step) {
        return step.settings.mode == Mode::atomic && step.settings.data_source == request.settings.data_source;
    };
    const auto refuse = [](const OperationState& step) {
        return Error(ErrorKind::misconfigured,
                     "the step '" + *step.name + "' is atomic in the database of its request's transaction", {},
                     "write its rows in the request's transaction, or take that transaction off the request");
    };
    for (const std::string& name : bound.settings.steps)
        if (const auto step = find(*bound.name + "." + name); step && nests(bound, *step)) return refuse(*step);
    if (const auto request = find(bound.settings.parent); request && request->is_bound && nests(*request, bound))
        return refuse(bound);
    bound.is_bound = true;
    // Its rows commit with its result, so a record without one has none.
    if (!bound.has_own_rows.exchange(true)) bound.note_is_outdated = true;
    return std::nullopt;
}

/// A request and its steps may be registered in any order.
void OperationRegistry::note_partial_undo(OperationState& added) const {
    for (const std::string& name : added.settings.steps)
        if (const auto step = find(*added.name + "." + name); step && step->settings.undo_extent == UndoExtent::part)
            added.has_partial_undo = true;
    if (added.settings.undo_extent != UndoExtent::part) return;
    if (const auto request = find(added.settings.parent)) request->has_partial_undo = true;
}

/// Returns the id of the operation's first table, which stays the first when the tables are split. Empty if nothing
/// needs the id.
Result<std::string> OperationRegistry::table_id(const config::OperationSettings& settings, const Shard& first,
                                                bool for_gate) {
    const bool guarded = context_.settings.key_rule_guard;
    if (settings.enforcement != Enforcement::enforce || !(for_gate || (guarded && first.admin->supported())))
        return std::string();
    const std::string table = config::record_tables_of(settings).front().table;
    if (!context_.settings.reporting.admin_tables) return table;
    std::string& known = tables_[{first.store.get(), table}].id;
    if (!known.empty()) return known;
    auto id = agree_on_table_id(context_, *first.store, table);
    if (id) known = *id;
    if (id || is_outage(id.error())) return id;
    // The store need not be writable here: its key rules may be complete, or turned off.
    log_warning("configuration", settings.operation,
                "the record table's id cannot be stored, so a change that hides records is not detected, and a lock "
                "service tells tables apart only by name: " +
                    id.error().text());
    return for_gate ? table : std::string();
}

void OperationRegistry::advise(const config::Settings& global, const OperationState& operation) {
    const auto warn = [&](const std::string& section, const std::string& warning) {
        log_warning("configuration", *operation.name, warning);
        const std::lock_guard lock(mutex_);
        if (std::ranges::count(advice_, std::pair(section, warning)) == 0) advice_.emplace_back(section, warning);
    };
    for (const auto& [section, overrides] : global.operations)
        if (!find(section) && !global.adapter_operations.contains(section))
            if (auto warning = check_section_name(global, section, *operation.name)) warn(section, *warning);
    const Policy& policy = operation.policy;
    for (const std::string& warning : find_idle_settings(global, policy, operation.settings)) warn({}, warning);
    for (const auto* list : {&policy.retryable_exceptions, &policy.final_exceptions, &policy.unknown_exceptions})
        for (const std::string& name : list->value_or({}))
            if (const auto typo = config::check_exception_spelling(name))
                warn({}, "operation '" + *operation.name + "': " + typo->what + " (" + typo->hint + ")");
    // The limit for all operations was checked when the data source was opened.
    if (operation.settings.max_response_bytes == global.defaults.max_response_bytes) return;
    for (const Shard& shard : operation.shards.all())
        if (auto warning = check_response_limit(*shard.store->store(), operation.settings.max_response_bytes))
            return warn({}, "operation '" + *operation.name + "': " + *warning);
}

void OperationRegistry::log_warning(std::string_view message, std::string_view operation,
                                    std::string_view detail) const {
    context_.telemetry->log->write(
        {.level = telemetry::Level::warn, .message = message, .operation = operation, .detail = detail});
}

}  // namespace nebis::runtime
