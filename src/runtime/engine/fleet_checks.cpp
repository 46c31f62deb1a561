// SPDX-License-Identifier: Apache-2.0
// An operation's rules for identifying requests: made of its settings, then agreed with the fleet through the store.
#include "identify/upgrade.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/engine/extension_lookup.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

identify::DefaultNoise default_noise_of(const config::OperationSettings& settings) {
    if (!settings.default_noise_chosen) return identify::DefaultNoise::client_time;
    return settings.default_noise ? identify::DefaultNoise::all : identify::DefaultNoise::none;
}

std::string inherited_noise_warning(const std::string& operation) {
    return "as in release 0.1.0, requests that differ only in requestId, timestamp, nonce, traceId or requestTime "
           "count "
           "as one; set operations." +
           operation + ".default-noise to false to tell them apart, or to true to keep this";
}

}  // namespace

Result<identify::Identifier> Core::identifier(const config::OperationSettings& settings) const {
    identify::IdentifyRules rules;
    rules.operation = settings.operation;
    rules.key = settings.key;
    rules.key_required = settings.key_required;
    rules.strict_key_header = settings.strict_key_header;
    rules.noise = settings.noise;
    rules.default_noise = default_noise_of(settings);
    rules.check_previous_keys = settings.check_previous_keys;
    rules.compare = settings.compare;
    rules.hash_headers = settings.hash_headers;
    rules.scope = settings.scope;
    rules.scope_header = settings.scope_header;
    rules.caller_required = settings.caller_required;
    rules.limits.max_bytes = settings.max_request_bytes;
    rules.limits.max_decoded_bytes = settings.max_request_bytes;
    rules.limits.raw_bodies = settings.raw_bodies;
    if (const auto scheme = services()->settings.request_hash_scheme)
        rules.hash_scheme = static_cast<std::uint8_t>(*scheme);
    rules.tokens = tokens_;
    rules.retention = settings.retention;
    if (settings.key_generator) rules.key = generator("in code");
    auto named = find_generator(services()->settings, settings, parts_.drivers);
    if (!named) return std::move(named).error();
    rules.generator = *std::move(named);
    return identify::Identifier::make(std::move(rules));
}

/// An instance whose key rule differs from the fleet's would run requests a second time.
Result<identify::RuleAgreement> Core::guard_key_rule(const config::OperationSettings& settings,
                                                     const identify::IdentifyRules& configured,
                                                     StoreClient& store) const {
    const bool chosen = settings.default_noise_chosen;
    auto stored = agree(store, settings.operation, identify::rules_for_new_operation(configured, chosen).digest, false);
    if (!stored) return std::move(stored).error();
    identify::RuleAgreement ours = identify::rules_for_known_operation(configured, chosen, *stored);
    if (*stored != ours.digest && !settings.accept_key_rule.empty() &&
        ours.digest.starts_with(settings.accept_key_rule)) {
        stored = agree(store, settings.operation, ours.digest, true);
        if (!stored) return std::move(stored).error();
    }
    if (*stored == ours.digest) return ours;
    services()->telemetry->log->write({.level = telemetry::Level::error,
                                       .message = "the key rule differs from the fleet's; this operation is not served",
                                       .operation = settings.operation,
                                       .store = store.data_source()});
    return Error(ErrorKind::misconfigured,
                 "the key rule of operation '" + settings.operation + "' differs from what the fleet agreed on",
                 "here " + ours.digest.substr(0, 16) + ", there " + stored->substr(0, 16),
                 "if the change is meant, set operations." + settings.operation +
                     ".accept-key-rule: " + ours.digest.substr(0, 16))
        .with_code("key-rule-changed");
}

Result<identify::Identifier> Core::agreed_identifier(const config::OperationSettings& settings,
                                                     identify::Identifier configured, StoreClient& store,
                                                     std::vector<std::string>& warnings) const {
    const bool guarded = services()->settings.key_rule_guard;
    // A store that does not outlive its process has no records of another release.
    if (settings.enforcement != Enforcement::enforce || (!guarded && !store.traits().durable)) return configured;
    auto agreed = guarded ? guard_key_rule(settings, configured.rules(), store)
                          : identify::rules_without_guard(configured.rules(), settings.default_noise_chosen);
    if (!agreed) return std::move(agreed).error();
    if (agreed->inherits_noise) warnings.push_back(inherited_noise_warning(settings.operation));
    return identify::Identifier::make(std::move(agreed->rules));
}

}  // namespace nebis::runtime
