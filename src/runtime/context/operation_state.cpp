// SPDX-License-Identifier: Apache-2.0
#include "runtime/context/operation_state.hpp"

#include "nebis/detail/defaults.hpp"
#include "runtime/backend/gate_client.hpp"
#include "runtime/context/gate_use.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

constexpr protocol::Millis longest_margin = 500;
constexpr protocol::Millis max_wait_for_optional_lock = 250;

/// The process treats a lease as expired this much earlier than the store: a tenth of it, at most half a second.
protocol::Millis margin_of(protocol::Millis lease) {
    return std::max<protocol::Millis>(1, std::min(longest_margin, lease / 10));
}

protocol::Rules rules_of(const config::OperationSettings& settings, const GateClient* gate) {
    protocol::Rules rules;
    rules.mode = settings.mode;
    rules.claim_inside = settings.mode == Mode::atomic && settings.claim == Claim::inside;
    const payload::GateUse use = gate_use(settings, gate);
    rules.gate = use != payload::GateUse::nothing;
    rules.cache_only = use == payload::GateUse::cache;
    rules.fail_open = settings.fail_open;
    rules.allow_unprotected = settings.on_store_failure == OnStoreFailure::allow;
    rules.wait_for_answer = settings.on_duplicate == OnDuplicate::wait;
    rules.refuse_finished = settings.on_finished == OnFinished::refuse;
    rules.waits_for_slow_store = settings.waits_for_slow_store;
    // In `hooked` mode the coordinator resolves an unknown outcome.
    const bool coordinated = settings.mode == Mode::hooked;
    rules.on_unknown = coordinated ? OnUnknown::ask : settings.on_unknown;
    rules.resolver = coordinated || settings.outcome_resolver.object != nullptr;
    rules.lease = settings.lease.count();
    rules.margin = margin_of(rules.lease);
    rules.wait = settings.wait.count();
    rules.begin_budget = settings.budget.count();
    rules.enter_budget = std::max<protocol::Millis>(1, settings.budget.count() / 4);
    // Giving up early helps only a request that can go on without the lock.
    if (settings.fail_open) rules.enter_budget = std::min(rules.enter_budget, max_wait_for_optional_lock);
    rules.finish_budget = settings.budget.count();
    rules.retention = settings.retention.count();
    return rules;
}

protocol::LeaseSchedule::Terms terms_of(const config::OperationSettings& settings) {
    protocol::LeaseSchedule::Terms terms;
    terms.lease = settings.lease.count();
    terms.interval = settings.renew_interval.count();
    terms.max = std::max(settings.lease_max, settings.lease).count();
    terms.margin = margin_of(terms.lease);
    terms.renew = settings.renew;
    return terms;
}

std::string header_of(const KeyRule& key) {
    switch (key.kind()) {
        case KeyRule::Kind::header: return key.text();
        case KeyRule::Kind::token: return key.text();
        case KeyRule::Kind::automatic: return nebis::detail::default_key_header;
        default: return {};
    }
}

}  // namespace

OperationState::OperationState(config::OperationSettings resolved, identify::Identifier key_identifier,
                               identify::NoiseFilter redaction, std::vector<Shard> tables,
                               const std::vector<bool>& split, std::shared_ptr<GateClient> gate_client,
                               telemetry::OperationMetrics& counters)
    : settings(std::move(resolved)),
      name(std::make_shared<const std::string>(settings.operation)),
      stored_name(config::stored_name(settings)),
      identifier(std::move(key_identifier)),
      redact(std::move(redaction)),
      shards(std::move(tables), split),
      gate(std::move(gate_client)),
      rules(rules_of(settings, gate.get())),
      terms(terms_of(settings)),
      key_header(settings.key_generator ? std::string() : header_of(settings.key)),
      warnings(identifier.warnings()),
      metrics(counters) {
    metrics.lease_millis.set(terms.lease);
    identify::ParseError unused;  // the settings have been checked
    for (const auto& [field, text] : settings.business_fields)
        business_fields.emplace_back(field, identify::KeyExpression::parse(text, unused).value());
}

}  // namespace nebis::runtime
