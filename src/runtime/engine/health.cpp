// SPDX-License-Identifier: Apache-2.0
#include "nebis/health.hpp"

#include "runtime/engine/core.hpp"

#include <algorithm>
#include <set>

namespace nebis {
namespace runtime {
namespace {

bool is_away(const ClientStats& line) { return line.breaker != telemetry::BreakerState::closed; }

/// Would it serve at least some keys?
bool serves(const OperationState& operation) {
    if (operation.settings.enforcement != Enforcement::enforce) return true;
    const protocol::Rules& rules = operation.rules;
    if (operation.gate && !rules.fail_open && is_away(operation.gate->state())) return false;
    return std::ranges::any_of(operation.shards.all(), [&](const Shard& one) {
        // `on-store-failure: allow` covers an unavailable store, not one that refuses.
        const StoreClient::NewKeys new_keys = one.store->new_keys();
        if (rules.allow_unprotected) return new_keys != StoreClient::NewKeys::refused;
        return new_keys == StoreClient::NewKeys::work && !is_away(one.store->state());
    });
}

}  // namespace

Health Core::health() const {
    if (inherited()) return {.ready = false, .away = {base::forked_error().text()}};
    Health health;
    health.draining = services()->drain.closed();
    std::set<std::string> away;
    std::vector<std::shared_ptr<StoreClient>> stores;
    std::vector<std::shared_ptr<GateClient>> gates;
    {
        const std::lock_guard lock(works_->mutex);
        const auto& all = works_->operations;
        health.ready = !health.draining &&
                       (all.empty() || std::ranges::any_of(all, [](const auto& one) { return serves(*one.second); }));
        for (const auto& [name, place] : works_->places) stores.push_back(place.store);
        for (const auto& [name, gate] : works_->gates)
            if (gate) gates.push_back(gate);
    }
    // What is slow, but in time for requests, isn't away.
    const Deadline deadline = std::chrono::steady_clock::now() + services()->settings.defaults.budget;
    const auto look = [&](auto& line) {
        if (is_away(line.state())) away.insert(line.reporter().name());
        line.knock(deadline);
    };
    for (const auto& store : stores) {
        if (store->new_keys() != StoreClient::NewKeys::work) away.insert(store->reporter().name());
        look(*store);
    }
    for (const auto& gate : gates) look(*gate);
    health.away.assign(away.begin(), away.end());
    return health;
}

}  // namespace runtime

Health health_of(const Engine& engine) { return engine.core()->health(); }

}  // namespace nebis
