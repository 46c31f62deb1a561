// SPDX-License-Identifier: Apache-2.0
#include "runtime/engine/core.hpp"

#include "base/fork.hpp"
#include "base/owner_id.hpp"
#include "base/this_thread.hpp"
#include "config/input/value_spellings.hpp"
#include "config/load.hpp"
#include "nebis/split.hpp"
#include "payload/sealed_gate.hpp"
#include "payload/sealed_store.hpp"
#include "runtime/engine/extension_lookup.hpp"
#include "runtime/engine/startup_advice.hpp"

#include <unistd.h>

#include <algorithm>
#include <exception>
#include <thread>
#include <utility>

namespace nebis::runtime {
namespace {

using std::chrono::milliseconds;

/// `lasting`: the same after a restart, so that its records are still its own.
std::string own_instance_name(bool lasting) {
    char host[64] = "host";
    (void)gethostname(host, sizeof(host) - 1);
    if (lasting) return host;
    static constexpr char digits[] = "0123456789abcdef";
    std::string name = std::string(host) + "-" + std::to_string(getpid()) + "-";
    const Owner chance = base::new_owner_id();
    for (std::size_t i = 0; i < 4; ++i) {
        name.push_back(digits[chance.bytes[i] >> 4]);
        name.push_back(digits[chance.bytes[i] & 15]);
    }
    return name;
}

template <class Map>
std::string names_of(const Map& map) {
    std::string text;
    for (const auto& [name, _] : map) text += (text.empty() ? "" : ", ") + name;
    return text.empty() ? "none" : text;
}

constexpr auto start_pause = milliseconds(50);

/// What a start asks of a store, again and again until the store is there: it may still be coming up, or be busy with
/// a whole fleet that starts. Any other answer stands.
template <class Ask>
auto once_there(const telemetry::Telemetry& watch, const std::string& data_source, Deadline deadline, Ask ask) {
    for (bool told = false;; told = true) {
        auto answer = ask();
        if (answer) return answer;
        const bool may_come =
            answer.error().kind() == ErrorKind::unavailable || answer.error().kind() == ErrorKind::overloaded;
        if (!may_come || std::chrono::steady_clock::now() + start_pause >= deadline) return answer;
        if (!told)
            watch.log->write({.level = telemetry::Level::warn,
                              .message = "the start waits for a store",
                              .store = data_source,
                              .detail = answer.error().text()});
        std::this_thread::sleep_for(start_pause);
    }
}

}  // namespace

// ---- open

Result<std::shared_ptr<Core>> Core::make(Engine::Parts parts) {
    config::LoadOptions load;
    if (parts.options.use_environment) load.environment = config::process_environment();
    load.sets = parts.options.sets;
    // Parts given by hand stand for the default store and lock, whatever the defaults name.
    load.drivers = parts.store ? nullptr : &parts.drivers;
    auto settings = config::load_text(parts.configuration, "configuration", load);
    if (!settings) return std::move(settings).error();
    return make(std::move(parts), *std::move(settings));
}

Result<std::shared_ptr<Core>> Core::make(Engine::Parts parts, config::Settings settings) {
    std::shared_ptr<Core> core(new Core);
    core->parts_ = std::move(parts);

    auto ring = payload::KeyRing::make(config::seal_keys(settings.seal), settings.seal.current);
    if (!ring) return std::move(ring).error();
    auto sealing = std::make_shared<const payload::Sealer>(*std::move(ring), settings.seal.required);
    const std::string instance =
        settings.instance.empty() ? own_instance_name(settings.scheduler.own_rows_only) : settings.instance;
    auto watch = std::make_shared<telemetry::Telemetry>(instance);
    telemetry::LogOptions log;
    log.instance = instance;
    log.sink = core->parts_.log;
    log.dropped = &watch->metrics.instance().log_dropped;
    watch->log = telemetry::make_log(std::move(log));
    watch->messages = telemetry::Messages(settings.messages.language, settings.messages.overrides);

    auto works = std::make_shared<Works>();
    works->services = std::make_shared<EngineContext>(std::move(settings), watch, instance, std::move(sealing));
    if (!works->services->seen_keys.ready())
        return Error(ErrorKind::misconfigured, "there is no memory for the filter of keys", {},
                     "make limits.flood-filter-keys smaller");
    std::weak_ptr<Works> weak = works;
    works->caretaker = std::make_unique<Scheduler>(
        works->services,
        [weak](std::string_view name) -> std::shared_ptr<OperationState> {
            const auto alive = weak.lock();
            return alive ? alive->find(name) : nullptr;
        },
        [weak](const StoreClient& store) {
            const auto alive = weak.lock();
            return alive ? alive->longest_lease(store) : milliseconds(0);
        });
    core->works_ = std::move(works);

    if (auto folder = core->services()->answer_files.verify(); !folder) return std::move(folder).error();
    const config::Settings& with = core->services()->settings;
    if (!with.token.keys.empty()) {
        auto tokens = TokenService::make(config::token_keys(with.token), {.lifetime = with.token.lifetime});
        if (!tokens) return std::move(tokens).error();
        core->tokens_ = *std::move(tokens);
    }
    if (auto gate = core->gate({}); !gate) return std::move(gate).error();
    // What is missing stops the start, with the step that brings it: not the first request.
    auto first = core->place(with.defaults.data_source, with.defaults.table);
    if (!first) return std::move(first).error();

    if (core->background()) {
        core->services()->renewer.run_in_background();
        core->caretaker().run_in_background();
    }
    for (const std::string& warning : with.warnings)
        watch->log->write({.level = telemetry::Level::warn, .message = "configuration", .detail = warning});
    return core;
}

Result<std::shared_ptr<Gate>> Core::make_gate(const std::string& name, const config::DataSource& with) const {
    const std::string section = name.empty() ? "lock" : "locks." + name;
    if (with.driver == "none") return std::shared_ptr<Gate>();
    const auto factory = parts_.drivers.gates.find(with.driver);
    if (factory == parts_.drivers.gates.end())
        return Error(ErrorKind::misconfigured, "there is no lock driver '" + with.driver + "'",
                     "registered are: " + names_of(parts_.drivers.gates), section + ".driver");
    DriverSettings settings;
    settings.data_source = section;
    settings.values = with.values;
    const std::string& prefix = services()->settings.key_prefix;
    if (!prefix.empty()) settings.values["key-prefix"] = prefix;
    return factory->second(settings);
}

Result<std::shared_ptr<GateClient>> Core::gate(const std::string& name) {
    if (const auto known = works_->gates.find(name); known != works_->gates.end()) return known->second;
    const config::Settings& with = services()->settings;
    const config::DataSource& service = name.empty() ? with.lock : with.locks.at(name);
    const bool by_hand = name.empty() && (parts_.gate || parts_.store);
    auto made = by_hand ? Result(parts_.gate) : make_gate(name, service);
    if (!made) return std::move(made).error();
    std::shared_ptr<GateClient> line;
    if (*made) {
        GateClient::Options options;
        options.max_sessions = service.max_sessions;
        options.batch_max = with.limits.batch_max;
        options.queue_max = with.limits.queue_max;
        options.breaker_failures = with.breaker.failures;
        options.breaker_open = with.breaker.open;
        options.session_wait = service.session_wait;
        line = GateClient::make(payload::sealed(*std::move(made), services()->sealing), std::move(options),
                                services()->timers,
                                ClientMetrics(services()->telemetry, name.empty() ? "lock" : "lock:" + name));
    }
    const std::lock_guard lock(works_->mutex);  // a scrape may be reading
    works_->gates.emplace(name, line);
    return line;
}

Result<Shard> Core::place(const std::string& data_source, const std::string& table) {
    const config::Settings& with = services()->settings;
    const bool by_hand = parts_.store && data_source == "primary";
    const std::pair<std::string, std::string> name(data_source, by_hand ? std::string() : table);
    if (const auto known = works_->places.find(name); known != works_->places.end()) return known->second;

    config::DataSource source;
    if (const auto written = with.data_sources.find(data_source); written != with.data_sources.end())
        source = written->second;
    else if (!by_hand)
        return Error(ErrorKind::misconfigured, "there is no data source '" + data_source + "'",
                     "written are: " + names_of(with.data_sources), "datasources." + data_source + ".driver");
    const Deadline deadline = std::chrono::steady_clock::now() + with.limits.start_timeout;
    std::shared_ptr<Store> store = by_hand ? parts_.store : nullptr;
    if (!store) {
        const auto factory = parts_.drivers.stores.find(source.driver);
        if (factory == parts_.drivers.stores.end())
            return Error(ErrorKind::misconfigured, "there is no store driver '" + source.driver + "'",
                         "registered are: " + names_of(parts_.drivers.stores),
                         "datasources." + data_source + ".driver");
        auto values = source.values;
        if (!with.key_prefix.empty()) values.try_emplace("key-prefix", with.key_prefix);
        auto made = factory->second({data_source, table, std::move(values)});
        if (!made) return std::move(made).error();
        store = *std::move(made);
    }
    auto ready = once_there(*services()->telemetry, data_source, deadline, [&]() -> Result<void> {
        if (!by_hand && source.create_schema)
            if (auto created = store->create_schema(deadline); !created) return created;
        return store->verify(deadline);
    });
    if (!ready) return std::move(ready).error();

    services()->telemetry->log->write({.message = "data source opened",
                                       .store = data_source,
                                       .detail = by_hand ? describe_data_source(store->name(), {}, {})
                                                         : describe_data_source(source.driver, table, source)});
    Shard place;
    if (auto warning = check_response_limit(*store, with.defaults.max_response_bytes))
        place.cautions.push_back("data source '" + data_source + "': " + *warning);
    for (std::string& caution : store->cautions())
        place.cautions.push_back("data source '" + data_source + "': " + std::move(caution));
    for (const std::string& caution : place.cautions)
        services()->telemetry->log->write(
            {.level = telemetry::Level::warn, .message = "configuration", .detail = caution});

    StoreClient::Options options;
    options.data_source = data_source;
    options.max_sessions = source.max_sessions;
    options.batch_max = with.limits.batch_max;
    options.queue_max = with.limits.queue_max;
    options.breaker_failures = with.breaker.failures;
    options.breaker_open = with.breaker.open;
    options.session_wait = source.session_wait;
    place.store = StoreClient::make(payload::sealed(std::move(store), services()->sealing), std::move(options),
                                    services()->timers, ClientMetrics(services()->telemetry, data_source));
    works_->caretaker->add(place.store);        // first: whoever finds this place takes its upkeep for granted
    const std::lock_guard lock(works_->mutex);  // `warnings` may be reading
    works_->places.emplace(name, place);
    return place;
}

// ---- operations

Result<std::vector<Shard>> Core::places(const config::OperationSettings& settings,
                                        const std::shared_ptr<GateClient>& gate) {
    std::vector<Shard> all;
    for (const config::TableName& one : config::record_tables_of(settings)) {
        auto found = place(one.data_source, one.table);
        if (!found) return std::move(found).error();
        const std::pair<const StoreClient*, const GateClient*> both(found->store.get(), gate.get());
        auto known = works_->changes.find(both);
        if (known == works_->changes.end()) {
            auto changes = std::make_shared<RemoteWaiters>(found->store, gate ? gate->gate() : nullptr);
            known = works_->changes.emplace(both, std::move(changes)).first;
        }
        found->changes = known->second;
        all.push_back(*std::move(found));
    }
    return all;
}

/// What a store remembers under a name, for the whole fleet.
Result<std::string> Core::agree(StoreClient& store, std::string name, std::string digest, bool accept) const {
    struct Kept {
        std::string name;
        std::string digest;
        bool accept = false;
        Result<std::string> stands = std::string();
    };
    auto kept = std::make_shared<Kept>(Kept{std::move(name), std::move(digest), accept});
    const Deadline deadline = std::chrono::steady_clock::now() + services()->settings.limits.start_timeout;
    return once_there(*services()->telemetry, store.data_source(), deadline, [&]() -> Result<std::string> {
        auto lost = store.with_session(deadline, [kept](StoreSession& session, Deadline until) {
            kept->stands = session.key_rule(kept->name, kept->digest, kept->accept, until);
            return kept->stands.has_value() || kept->stands.error().kind() != ErrorKind::unavailable;
        });
        if (lost) return *std::move(lost);
        return kept->stands;
    });
}

/// S42: an instance that looks for keys in another table than the fleet would run requests a second time.
Result<std::vector<bool>> Core::guard_shards(const config::OperationSettings& settings,
                                             const std::vector<Shard>& places) const {
    const auto tables = config::record_tables_of(settings);
    const auto count = static_cast<std::uint32_t>(tables.size());
    std::vector<bool> split(count % 2 == 0 ? count / 2 : 0, true);
    if (!services()->settings.key_rule_guard || settings.enforcement != Enforcement::enforce) return split;
    for (std::uint32_t i = 0; i < count; ++i) {
        const std::string share = shard_note(tables, i, count);
        auto stands = agree(*places[i].store, shard_name(tables[i].table), share, false);
        if (!stands) return std::move(stands).error();
        if (*stands == share) continue;
        if (i < split.size() && *stands == shard_note(tables, i, count / 2)) {
            split[i] = false;
            continue;
        }
        return Error(ErrorKind::misconfigured,
                     "the table " + tables[i].data_source + "/" + tables[i].table + " holds share " + *stands +
                         " of the keys, the configuration says " + share,
                     {},
                     "list the tables of operation '" + settings.operation +
                         "' as the fleet does; to double them, append the new ones and run `nebis split`")
            .with_code("shards-differ");
    }
    return split;
}

void Core::advise(const OperationState& operation) {
    const config::Settings& with = services()->settings;
    const auto warn = [&](const std::string& section, const std::string& warning) {
        services()->telemetry->log->write({.level = telemetry::Level::warn,
                                           .message = "configuration",
                                           .operation = *operation.name,
                                           .detail = warning});
        const std::lock_guard lock(works_->mutex);
        works_->advice.emplace_back(section, warning);
    };
    for (const auto& [section, overrides] : with.operations)
        if (!works_->find(section))
            if (auto warning = check_section_name(with, section, *operation.name)) warn(section, *warning);
    const Policy& policy = operation.policy;
    for (const auto* list : {&policy.retryable_exceptions, &policy.final_exceptions, &policy.unknown_exceptions})
        for (const std::string& name : list->value_or({}))
            if (const auto typo = config::check_exception_spelling(name))
                warn({}, "operation '" + *operation.name + "': " + typo->what + " (" + typo->hint + ")");
    // The limit for all operations was checked when the data source was opened.
    if (operation.settings.max_response_bytes == with.defaults.max_response_bytes) return;
    for (const Shard& place : operation.shards.all())
        if (auto warning = check_response_limit(*place.store->store(), operation.settings.max_response_bytes))
            return warn({}, "operation '" + *operation.name + "': " + *warning);
}

Result<std::shared_ptr<OperationState>> Core::build(const Policy& policy, const HandlerInfo* callee) {
    auto settings = config::resolve(services()->settings, policy);
    if (!settings) return std::move(settings).error();
    if (auto found = find_extensions(services()->settings, *settings, parts_.drivers); !found)
        return std::move(found).error();
    auto gate = this->gate(settings->lock_name);
    if (!gate) return std::move(gate).error();
    if (settings->fail_open && *gate && (*gate)->gate()->traits().keeps_others_out)
        return Error(ErrorKind::misconfigured,
                     "operation '" + settings->operation +
                         "' would run without a word from a lock service that keeps "
                         "others out",
                     "lock driver '" + std::string((*gate)->gate()->name()) + "'", "set fail-open: false")
            .with_code("fail-open-beside-others");
    auto who = identifier(*settings);
    if (!who) return std::move(who).error();
    // Before the fleet is told of the rule: a mistake in it must not have to be taken back.
    if (callee)
        if (auto wrong = check_key_names(services()->settings, policy, *who, callee->arguments))
            return *std::move(wrong);
    auto hides = identify::NoiseFilter::make(settings->redact);
    if (!hides) return std::move(hides).error();
    auto where = places(*settings, *gate);
    if (!where) return std::move(where).error();
    if (callee)
        if (auto wrong = check_runner(services()->settings, *settings, *where, callee->runner))
            return *std::move(wrong);
    auto split = guard_shards(*settings, *where);
    if (!split) return std::move(split).error();
    std::vector<std::string> upgrade_warnings;
    who = agreed_identifier(*settings, *std::move(who), *where->front().store, upgrade_warnings);
    if (!who) return std::move(who).error();
    auto& metrics = services()->telemetry->metrics.operation(settings->operation);
    auto state = std::make_shared<OperationState>(*std::move(settings), *std::move(who), *std::move(hides),
                                                  *std::move(where), *split, *gate, metrics);
    state->policy = policy;
    advise(*state);
    for (const std::string& warning : state->warnings)
        services()->telemetry->log->write({.level = telemetry::Level::warn,
                                           .message = "key rule looks unstable",
                                           .operation = policy.operation,
                                           .detail = warning});
    for (std::string& warning : upgrade_warnings) {
        services()->telemetry->log->write({.level = telemetry::Level::warn,
                                           .message = "configuration",
                                           .operation = policy.operation,
                                           .detail = warning});
        state->warnings.push_back(std::move(warning));
    }
    return state;
}

Result<std::shared_ptr<OperationState>> Core::operation(Policy policy, const HandlerInfo* callee) {
    if (inherited()) return base::forked_error();
    if (callee && callee->runner && !policy.mode) policy.mode = Mode::atomic;  // it can't be run in any other way
    const std::lock_guard one_at_a_time(building_);
    if (auto known = works_->find(policy.operation)) {
        if (known->policy.key != policy.key || known->policy.key_generator != policy.key_generator)
            return Error(ErrorKind::misconfigured,
                         "operation '" + policy.operation + "' is registered already with another key rule", {},
                         "give the second one another name, or the same rule");
        if (!callee) return known;
        const config::Settings& with = services()->settings;
        if (auto wrong = check_key_names(with, policy, known->identifier, callee->arguments)) return *std::move(wrong);
        if (auto wrong = check_runner(with, known->settings, known->shards.all(), callee->runner))
            return *std::move(wrong);
        return known;
    }
    auto built = build(policy, callee);
    if (!built) return built;
    const std::lock_guard lock(works_->mutex);
    works_->operations.emplace(policy.operation, *built);
    return built;
}

std::shared_ptr<OperationState> Core::Works::find(std::string_view name) const {
    const std::lock_guard lock(mutex);
    const auto place = operations.find(name);
    return place == operations.end() ? nullptr : place->second;
}

milliseconds Core::Works::longest_lease(const StoreClient& store) const {
    milliseconds longest(0);
    const std::lock_guard lock(mutex);
    for (const auto& [_, operation] : operations)
        if (std::ranges::any_of(operation->shards.all(), [&](const Shard& one) { return one.store.get() == &store; }))
            longest = std::max(longest, operation->settings.lease);
    return longest.count() > 0 ? longest : services->settings.defaults.lease;
}

std::vector<std::string> Core::warnings() const {
    if (inherited()) return {base::forked_error().text()};
    std::vector<std::string> all = services()->settings.warnings;
    const std::lock_guard lock(works_->mutex);
    for (const auto& [name, place] : works_->places)
        all.insert(all.end(), place.cautions.begin(), place.cautions.end());
    for (const auto& [name, operation] : works_->operations)
        for (const std::string& warning : operation->warnings) all.push_back("operation '" + name + "': " + warning);
    for (const auto& [section, warning] : works_->advice)
        if (!works_->operations.contains(section)) all.push_back(warning);
    return all;
}

// ---- close

bool Core::drain(milliseconds timeout) {
    if (inherited()) return false;
    return services()->drain.close_and_wait(timeout);
}

/// Leases first, so that nothing new is asked of the stores; then the stores' workers; the timers last, because queues
/// use them.
void Core::Works::stop() {
    services->renewer.stop();
    caretaker->stop();
    for (auto& [of, watch] : changes) watch->stop();
    for (auto& [name, place] : places) place.store->stop();
    for (auto& [name, gate] : gates)
        if (gate) gate->stop();
    services->timers.stop();
}

Core::~Core() {
    if (!works_) return;
    if (inherited()) {
        base::never_destroy(std::move(works_));
        base::never_destroy(std::make_shared<const Engine::Parts>(std::move(parts_)));
        return;
    }
    auto stop = [works = works_, timeout = works_->services->settings.limits.drain_timeout] {
        works->services->drain.close_and_wait(timeout);
        works->stop();
    };
    // The last handle may well die inside a callback, on a thread that is about to be waited for: then somebody else
    // does the waiting.
    if (!base::is_engine_thread) {
        stop();
        return;
    }
    try {
        std::thread(stop).detach();
    } catch (const std::exception&) {
        // Neither memory nor a thread for that: nothing new is taken, and the threads there are stay until the process
        // ends.
        works_->services->drain.close();
        works_->for_ever = works_;
    }
}

}  // namespace nebis::runtime
