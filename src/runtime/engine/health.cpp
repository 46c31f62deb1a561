// SPDX-License-Identifier: Apache-2.0
#include "nebis/health.hpp"

#include "nebis/configuration.hpp"
#include "nebis/detail/defaults.hpp"
#include "runtime/engine/core.hpp"

#include <algorithm>
#include <set>

namespace nebis {
namespace runtime {
namespace {

bool is_unavailable(const ClientStats& client) { return client.breaker != telemetry::BreakerState::closed; }

/// Whether the operation can serve at least some keys.
bool serves(const OperationState& operation) {
    if (operation.settings.enforcement != Enforcement::enforce) return true;
    const protocol::Rules& rules = operation.rules;
    if (operation.gate && !rules.fail_open && is_unavailable(operation.gate->state())) return false;
    return std::ranges::any_of(operation.shards.all(), [&](const Shard& one) {
        // `on-store-failure: allow` covers an unavailable store, not one that refuses.
        const StoreClient::NewKeys new_keys = one.store->new_keys();
        if (rules.allow_unprotected) return new_keys != StoreClient::NewKeys::refused;
        return new_keys == StoreClient::NewKeys::work && !is_unavailable(one.store->state());
    });
}

}  // namespace

Health Core::health() const {
    if (inherited()) return {.ready = false, .away = {base::forked_error().text()}};
    Health health;
    health.draining = context()->drain.closed();
    std::set<std::string> unavailable;
    std::vector<std::shared_ptr<StoreClient>> stores;
    std::vector<std::shared_ptr<GateClient>> gates;
    {
        const std::lock_guard lock(components_->mutex);
        const auto& all = components_->operations.all();
        health.ready = !health.draining &&
                       (all.empty() || std::ranges::any_of(all, [](const auto& one) { return serves(*one.second); }));
        for (const auto& [name, shard] : components_->backends.tables()) stores.push_back(shard.store);
        for (const auto& [name, gate] : components_->backends.gates())
            if (gate) gates.push_back(gate);
    }
    // A probe gets the time budget of a request, so a slow backend that still serves requests counts as available.
    const config::Settings& settings = context()->settings;
    const Deadline now = std::chrono::steady_clock::now(), first = now + settings.defaults.budget;
    const Deadline limit =
        settings.defaults.budget == config::default_budget ? now + nebis::detail::max_wait_for_slow_store : first;
    const auto check = [&](auto& client, const auto& deadline) {
        if (is_unavailable(client.state())) unavailable.insert(client.reporter().name());
        client.probe(deadline);
    };
    for (const auto& store : stores) {
        if (store->new_keys() != StoreClient::NewKeys::work) unavailable.insert(store->reporter().name());
        check(*store, StoreDeadline(first, now, limit, settings.defaults.budget / 2));
    }
    for (const auto& gate : gates) check(*gate, first);
    health.away.assign(unavailable.begin(), unavailable.end());
    return health;
}

}  // namespace runtime

Health health_of(const Engine& engine) { return engine.core()->health(); }

}  // namespace nebis
