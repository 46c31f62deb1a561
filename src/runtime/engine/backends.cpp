// SPDX-License-Identifier: Apache-2.0
#include "runtime/engine/backends.hpp"

#include "payload/sealed_gate.hpp"
#include "payload/sealed_store.hpp"
#include "runtime/engine/lock_probe.hpp"
#include "runtime/engine/startup_advice.hpp"

#include <algorithm>

namespace nebis::runtime {
namespace {

template <class Map>
std::string names_of(const Map& map) {
    std::string text;
    for (const auto& [name, _] : map) text += (text.empty() ? "" : ", ") + name;
    return text.empty() ? "none" : text;
}

ClientOptions client_options(const config::Settings& settings, const config::DataSource& source) {
    return {.max_sessions = source.max_sessions,
            .batch_max = settings.limits.batch_max,
            .queue_max = settings.limits.queue_max,
            .breaker_failures = settings.breaker.failures,
            .breaker_open = settings.breaker.open,
            .session_wait = source.session_wait};
}

/// The record table decides without the lock service, so the start continues. Without this warning, a wrong address
/// would show only as load on the database.
void warn_if_unusable(const EngineContext& context, const std::string& name, Gate& gate) {
    const auto limit = std::min(context.settings.limits.start_timeout, lock_probe_time);
    const auto probed = probe_lock_service(gate, std::chrono::steady_clock::now() + limit);
    if (probed) return;
    context.telemetry->log->write(
        {.level = telemetry::Level::warn,
         .message = "the lock service cannot be used at start-up",
         .store = name.empty() ? "lock" : "lock:" + name,
         .detail = probed.error().text(),
         .hint = "start it, or correct the section `" + (name.empty() ? "lock" : "locks." + name) +
                 "`; until then requests use only the record table, or are refused with `fail-open: false`"});
}

}  // namespace

Result<std::shared_ptr<Gate>> Backends::make_gate(const std::string& name, const config::DataSource& service) const {
    const std::string section = name.empty() ? "lock" : "locks." + name;
    if (service.driver == "none") return std::shared_ptr<Gate>();
    const auto factory = parts_.drivers.gates.find(service.driver);
    if (factory == parts_.drivers.gates.end())
        return Error(ErrorKind::misconfigured, "there is no lock driver '" + service.driver + "'",
                     "registered drivers: " + names_of(parts_.drivers.gates), "set " + section + ".driver");
    DriverSettings settings;
    settings.data_source = section;
    settings.values = service.values;
    const std::string& prefix = context_.settings.key_prefix;
    if (!prefix.empty()) settings.values["key-prefix"] = prefix;
    return factory->second(settings);
}

Result<std::shared_ptr<GateClient>> Backends::gate(const std::string& name) {
    if (const auto known = gates_.find(name); known != gates_.end()) return known->second;
    const config::Settings& settings = context_.settings;
    const config::DataSource& service = name.empty() ? settings.lock : settings.locks.at(name);
    const bool injected = name.empty() && (parts_.gate || parts_.store);
    auto made = injected ? Result(parts_.gate) : make_gate(name, service);
    if (!made) return std::move(made).error();
    if (*made && !injected) warn_if_unusable(context_, name, **made);
    std::shared_ptr<GateClient> client;
    if (*made)
        client = GateClient::make(payload::sealed(*std::move(made), context_.sealing),
                                  client_options(settings, service), context_.timers,
                                  ClientMetrics(context_.telemetry, name.empty() ? "lock" : "lock:" + name));
    const std::lock_guard lock(mutex_);
    gates_.emplace(name, client);
    return client;
}

Result<Shard> Backends::table(const std::string& data_source, const std::string& table_name) {
    const config::Settings& settings = context_.settings;
    const bool injected = parts_.store && data_source == "primary";
    const std::pair<std::string, std::string> name(data_source, injected ? std::string() : table_name);
    if (const auto known = tables_.find(name); known != tables_.end()) return known->second;

    config::DataSource source;
    if (const auto configured = settings.data_sources.find(data_source); configured != settings.data_sources.end())
        source = configured->second;
    else if (!injected)
        return Error(ErrorKind::misconfigured, "there is no data source '" + data_source + "'",
                     "configured data sources: " + names_of(settings.data_sources),
                     "set datasources." + data_source + ".driver");
    const Deadline deadline = std::chrono::steady_clock::now() + settings.limits.start_timeout;
    std::shared_ptr<Store> store = injected ? parts_.store : nullptr;
    if (!store) {
        const auto factory = parts_.drivers.stores.find(source.driver);
        if (factory == parts_.drivers.stores.end())
            return Error(ErrorKind::misconfigured, "there is no store driver '" + source.driver + "'",
                         "registered drivers: " + names_of(parts_.drivers.stores),
                         "set datasources." + data_source + ".driver");
        auto values = source.values;
        if (!settings.key_prefix.empty()) values.try_emplace("key-prefix", settings.key_prefix);
        auto made = factory->second({data_source, table_name, std::move(values)});
        if (!made) return std::move(made).error();
        store = *std::move(made);
    }
    telemetry::Log& log = *context_.telemetry->log;
    auto ready = retry_at_startup(log, data_source, deadline, [&]() -> Result<void> {
        if (!injected && source.create_schema)
            if (auto created = store->create_schema(deadline); !created) return created;
        return store->verify(deadline);
    });
    if (!ready) return std::move(ready).error();

    log.write({.message = "data source opened",
               .store = data_source,
               .detail = injected ? describe_data_source(store->name(), {}, {})
                                  : describe_data_source(source.driver, table_name, source)});
    Shard shard;
    if (auto warning = check_response_limit(*store, settings.defaults.max_response_bytes))
        shard.cautions.push_back("data source '" + data_source + "': " + *warning);
    for (std::string& caution : store->cautions())
        shard.cautions.push_back("data source '" + data_source + "': " + std::move(caution));
    for (const std::string& caution : shard.cautions)
        log.write({.level = telemetry::Level::warn, .message = "configuration", .detail = caution});

    shard.admin = std::make_shared<AdminClient>(store, settings.reporting.admin_tables);
    shard.admin_for_operators =
        parts_.options.background ? std::make_shared<AdminClient>(*shard.admin, operators_turns_) : shard.admin;
    shard.store = StoreClient::make(payload::sealed(std::move(store), context_.sealing), data_source,
                                    client_options(settings, source), context_.timers,
                                    ClientMetrics(context_.telemetry, data_source));
    on_open_(shard, table_name);  // first, so that every table in `tables_` has its maintenance scheduled
    const std::lock_guard lock(mutex_);
    tables_.emplace(name, shard);
    return shard;
}

Result<Shard> Backends::table_for_operators(const std::string& data_source, const std::string& table_name) {
    auto shard = table(data_source, table_name);
    if (!shard) return shard;
    shard->admin = shard->admin_for_operators;
    if (!parts_.options.background || shard->store->direct()) return shard;
    std::shared_ptr<StoreClient>& own = operators_clients_[shard->store.get()];
    if (!own) {
        const auto& sources = context_.settings.data_sources;
        const auto source = sources.find(data_source);
        ClientOptions options =
            client_options(context_.settings, source == sources.end() ? config::DataSource() : source->second);
        options.max_sessions = 1;
        own = StoreClient::make(shard->store->store(), data_source, options, context_.timers,
                                ClientMetrics(context_.telemetry, data_source));
    }
    shard->store = own;
    return shard;
}

std::shared_ptr<AdminClient> Backends::inspect(const config::TableName& name, bool unprefixed) const {
    const config::Settings& settings = context_.settings;
    const auto source = settings.data_sources.find(name.data_source);
    if (source == settings.data_sources.end() || (parts_.store && name.data_source == "primary")) return nullptr;
    const auto factory = parts_.drivers.stores.find(source->second.driver);
    if (factory == parts_.drivers.stores.end()) return nullptr;
    auto values = source->second.values;
    values.erase("create-schema");
    if (!settings.key_prefix.empty()) values.try_emplace("key-prefix", settings.key_prefix);
    if (unprefixed) {
        const auto keys = parts_.drivers.store_keys.find(source->second.driver);
        const bool used = keys != parts_.drivers.store_keys.end() &&
                          std::ranges::count(keys->second, "key-prefix", &DriverKey::name) > 0;
        if (!used || values["key-prefix"].empty()) return nullptr;
        values.erase("key-prefix");
    }
    auto store = factory->second({name.data_source, name.table, std::move(values)});
    return store ? std::make_shared<AdminClient>(*std::move(store)) : nullptr;
}

Result<std::vector<Shard>> Backends::shards(const config::OperationSettings& operation, const GateClient* gate) {
    std::vector<Shard> all;
    for (const config::TableName& name : config::record_tables_of(operation)) {
        auto shard = table(name.data_source, name.table);
        if (!shard) return std::move(shard).error();
        const std::pair<const StoreClient*, const GateClient*> clients(shard->store.get(), gate);
        auto known = waiters_.find(clients);
        if (known == waiters_.end()) {
            auto waiters = std::make_shared<RemoteWaiters>(shard->store, gate ? gate->gate() : nullptr);
            known = waiters_.emplace(clients, std::move(waiters)).first;
        }
        shard->changes = known->second;
        all.push_back(*std::move(shard));
    }
    return all;
}

void Backends::stop() {
    for (auto& [clients, waiters] : waiters_) waiters->stop();
    for (auto& [name, shard] : tables_) {
        shard.store->stop();
        shard.admin->close();
        shard.admin_for_operators->close();
    }
    for (auto& [of_requests, client] : operators_clients_)
        if (client) client->stop();
    for (auto& [name, client] : gates_)
        if (client) client->stop();
}

}  // namespace nebis::runtime
