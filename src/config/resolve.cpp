// SPDX-License-Identifier: Apache-2.0
#include "config/cross_checks.hpp"
#include "config/diagnostics.hpp"
#include "config/key_table.hpp"
#include "config/settings.hpp"
#include "config/step_settings.hpp"
#include "config/value_checks.hpp"
#include "payload/record_details.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace nebis::config {
namespace {

constexpr std::string_view field_section = "business-fields.";

template <class E, std::size_t N>
std::string word(E value, const std::array<const char*, N>& words) {
    return words[static_cast<std::size_t>(value)];
}

std::string flag(bool value) { return value ? "true" : "false"; }
std::string millis_text(std::chrono::milliseconds value) { return std::to_string(value.count()); }

// Converts a policy to configuration values, so that the same rows validate both.
Overrides values_of(const Policy& p) {
    Overrides out;
    const auto put = [&out](const char* key, const auto& field, auto to_value) {
        if (field) out.emplace(key, to_value(*field));
    };
    const auto same = [](const auto& value) { return value; };
    const auto size = [](std::size_t value) { return std::to_string(value); };
    put("key-required", p.key_required, flag);
    put("scope", p.scope, [](Scope v) { return word(v, std::array{"caller", "tenant", "public"}); });
    put("mode", p.mode, [](Mode v) { return word(v, std::array{"execute", "atomic", "hooked", "mark"}); });
    put("claim", p.claim, [](Claim v) { return word(v, std::array{"before", "inside"}); });
    put("enforcement", p.enforcement, [](Enforcement v) { return word(v, std::array{"enforce", "observe", "off"}); });
    put("lock-expire-millis", p.lease, millis_text);
    put("lock-renew.max-expire-millis", p.lease_max, millis_text);
    put("lock-renew.enabled", p.renew, flag);
    put("record-expire-millis", p.retention, millis_text);
    put("longest-retry-millis", p.longest_retry, millis_text);
    put("unknown-retention-millis", p.unknown_retention, millis_text);
    put("duplicate-handler", p.on_duplicate, [](OnDuplicate v) {
        return word(v, std::array{"throw", "return", "wait"});
    });
    put("wait-millis", p.wait, millis_text);
    put("on-finished", p.on_finished, [](OnFinished v) { return word(v, std::array{"replay", "refuse"}); });
    put("on-unknown", p.on_unknown, [](OnUnknown v) { return word(v, std::array{"hold", "ask", "retry"}); });
    put("unlisted", p.unlisted, [](Unlisted v) { return word(v, std::array{"unknown", "fail"}); });
    put("on-store-failure", p.on_store_failure, [](OnStoreFailure v) { return word(v, std::array{"deny", "allow"}); });
    put("fail-open", p.fail_open, flag);
    put("retryable-exceptions", p.retryable_exceptions, same);
    put("final-exceptions", p.final_exceptions, same);
    put("unknown-exceptions", p.unknown_exceptions, same);
    put("max-request-bytes", p.max_request_bytes, size);
    put("max-response-bytes", p.max_response_bytes, size);
    put("budget-millis", p.budget, millis_text);
    put("default-noise", p.default_noise, flag);
    put("compare", p.compare, [](Compare v) { return word(v, std::array{"request", "key"}); });
    put("hash-headers", p.hash_headers, same);
    put("previous-names", p.previous_names, same);
    put("scope-header", p.scope_header, same);
    put("corrected-requests", p.corrected_requests, [](CorrectedRequests v) {
        return word(v, std::array{"automatic", "allow", "refuse"});
    });
    if (!p.noise.empty()) out.emplace("noise", p.noise);
    return out;
}

Location place_in_code(std::string_view operation) {
    return {.source = "operation '" + std::string(operation.substr(0, 80)) + "'"};
}

// Computes the settings of one operation, layer by layer.
class Resolver {
public:
    /// `parent` is null unless the operation is a step.
    Resolver(const Settings& settings, const Policy& policy, const OperationSettings* parent = nullptr)
        : settings_(settings), policy_(policy), parent_(parent), op_(settings.defaults) {
        op_.operation = policy.operation;
        op_.steps = policy.steps;
        op_.undoes = policy.undoes;
        op_.stays = policy.stays;
        op_.is_local = policy.is_local;
        op_.marks_writes = policy.marks_writes;
        op_.undo_extent = policy.undo_extent;
        op_.can_be_refused = policy.can_be_refused;
        if (parent) op_.step_kind = policy.step_kind;
        if (parent) inherit_from_parent(op_, *parent);
        const auto own = settings.operations.find(policy.operation);
        if (own != settings.operations.end()) own_ = &own->second;
    }

    // Finds contradictions among the values written for this operation. Those that involve a built-in default are left
    // for `run`, because a policy may still replace it.
    std::vector<Diagnostic> check_written() {
        apply_profile();
        apply_own();
        check_fields();
        const Checked checked{settings_, op_, [this](std::string_view key) { return layer(key); }, false};
        for (auto& found : contradictions(checked)) {
            const bool written =
                std::ranges::all_of(found.keys, [this](std::string_view key) { return layer(key) != Layer::built_in; });
            const bool own = std::ranges::any_of(
                found.keys, [this](std::string_view key) { return layer(key) == Layer::operation; });
            if (written && own) blame(found.keys.front(), found.complaint.what, found.complaint.hint);
        }
        return std::move(faults_);
    }

    /// Unless `whole`, the values are not checked against each other: code may still add what they need.
    Result<OperationSettings> run(bool whole) {
        if (auto complaint = check_operation_name(policy_.operation)) {
            blame({}, "'" + policy_.operation.substr(0, 80) + "' " + complaint->what, complaint->hint);
            return to_error(faults_);
        }
        apply_profile();
        apply_policy();
        apply_own();
        check_fields();
        apply_steps();
        if (faults_.empty() && whole) check();
        if (!faults_.empty()) return to_error(faults_);
        bend();
        op_.default_noise_chosen = parent_ || layer("default-noise") != Layer::built_in;
        return std::move(op_);
    }

private:
    // An operation's own profile overrides the general profile, but not the values written for all operations.
    void apply_profile() {
        if (!own_ || !own_->contains("profile")) return;
        put("profile", own_->at("profile"), Layer::operation);
        if (op_.profile == settings_.defaults.profile) return;
        for (const auto& [key, value] : profile_values(op_.profile)) {
            if (!settings_.where.contains(key)) put(key, value, Layer::built_in);
        }
    }

    void apply_policy() {
        for (const auto& [key, value] : values_of(policy_)) put(key, value, Layer::policy);
        for (const BusinessField& field : policy_.business_fields.value_or({})) {
            const std::string key = std::string(field_section) + field.name;
            if (layer(key) == Layer::policy) blame(key, key + " is set twice", "keep one of them");
            put(key, field.expression, Layer::policy);
        }
        if (policy_.key_generator && policy_.key != KeyRule()) {
            blame("key-generator", "the policy sets both a key rule and a key generator", "set only one of them");
        }
        if (policy_.key != KeyRule()) op_.key = policy_.key;
        op_.key_generator = policy_.key_generator;
        op_.caller_rule = policy_.caller_rule;
        take(op_.response_producer, policy_.response_producer);
        take(op_.exception_classifier, policy_.exception_classifier);
        take(op_.outcome_resolver, policy_.outcome_resolver);
        take(op_.transaction_hooks, policy_.transaction_hooks);
        take(op_.redactor, policy_.redactor);
    }

    void apply_own() {
        if (!own_) return;
        // A name written for this operation wins over an object given in code.
        if (own_->contains("response-producer")) op_.response_producer.object.reset();
        if (own_->contains("exception-classifier")) op_.exception_classifier.object.reset();
        if (own_->contains("outcome-resolver")) op_.outcome_resolver.object.reset();
        if (own_->contains("transaction-hooks")) op_.transaction_hooks.object.reset();
        if (own_->contains("redactor")) op_.redactor.object.reset();
        for (const auto& [key, value] : *own_) put(key, value, Layer::operation);
    }

    template <class T>
    static void take(Extension<T>& extension, const std::shared_ptr<T>& object) {
        if (!object) return;
        extension.name.clear();
        extension.object = object;
    }

    void put(std::string_view key, const Value& value, Layer layer) {
        const bool is_field = key.starts_with(field_section);
        const std::string_view name = is_field ? key.substr(field_section.size()) : std::string_view();
        const Row* row = find_row(is_field ? "business-fields.<name>" : key);
        if (!row || !row->operation) {
            blame(key, "'" + std::string(key) + "' is not a key of an operation",
                  "see docs/reference/configuration.md");
            return;
        }
        if (layer != Layer::built_in) layers_.insert_or_assign(std::string(key), layer);
        auto noise = key == "noise" ? op_.noise : std::vector<std::string>{};
        // The accessors take a Settings object, but the rows of an operation never use it.
        if (auto complaint = assign(*row, {unused_, op_, name}, value)) {
            blame(key, std::string(key) + ": " + complaint->what, complaint->hint);
        }
        for (auto& more : noise) {
            if (std::ranges::find(op_.noise, more) == op_.noise.end()) op_.noise.push_back(std::move(more));
        }
    }

    Layer layer(std::string_view key) const {
        const auto found = layers_.find(key);
        if (found != layers_.end()) return found->second;
        return settings_.where.contains(key) ? Layer::general : Layer::built_in;
    }

    void check_fields() {
        std::size_t count = 0;
        for (const auto& [name, expression] : op_.business_fields) {
            const std::string key = std::string(field_section) + name;
            if (!payload::is_field_name(name))
                blame(key, "'" + name.substr(0, 80) + "' is not a valid name for a business field",
                      "use 1 to 64 ASCII letters, digits, . _ and -");
            if (++count == payload::max_fields + 1)
                blame(key, "an operation can have at most 8 business fields", "remove some, or use store-request");
        }
    }

    void apply_steps() {
        if (parent_ && (policy_.key != KeyRule() || policy_.key_generator))
            blame({}, "a step has the key of its request", "remove its key rule");
        for (auto& found : apply_step_rules(op_, parent_, [this](std::string_view key) { return layer(key); }))
            blame(found.keys.front(), found.complaint.what, found.complaint.hint);
    }

    void check() {
        const Checked checked{settings_, op_, [this](std::string_view key) { return layer(key); }};
        for (auto& found : contradictions(checked))
            blame(found.keys.front(), found.complaint.what, found.complaint.hint);
    }

    // Adjusts general values that conflict with this operation's more specific ones.
    void bend() {
        op_.lease_max = std::max(op_.lease_max, op_.lease);
        op_.renew_interval = std::max(std::chrono::milliseconds{1}, std::min(op_.renew_interval, op_.lease / 3));
        const bool has_default_budget = op_.budget == default_budget;
        if (op_.mode != Mode::mark && (has_default_budget || op_.budget >= op_.lease))
            op_.budget = std::min(op_.budget, op_.lease / 2);
        // After a long wait, a short retention could have ended for the request that this one repeats.
        op_.waits_for_slow_store = has_default_budget && op_.on_store_failure == OnStoreFailure::deny &&
                                   op_.retention >= std::chrono::minutes(1);
        op_.local_cache = std::min(op_.local_cache, op_.retention);
        if (op_.mode != Mode::atomic) op_.claim = Claim::before;
        if (op_.mode == Mode::atomic && layer("unlisted") == Layer::built_in) op_.unlisted = Unlisted::fail;
        if (!op_.enabled) op_.enforcement = Enforcement::off;
    }

    void blame(std::string_view key, std::string what, std::string hint) {
        // A policy overrides the value for all operations, so report the error at the policy and not at that value.
        auto at = layer(key) == Layer::policy ? place_in_code(policy_.operation)
                                              : place_of(settings_, policy_.operation, key);
        if (layer(key) == Layer::general) what += " for operation '" + policy_.operation + "'";
        faults_.push_back({std::move(at), std::move(what), std::move(hint)});
    }

    const Settings& settings_;
    const Policy& policy_;
    const OperationSettings* const parent_;
    const Overrides* own_ = nullptr;
    OperationSettings op_;
    Settings unused_;
    std::map<std::string, Layer, std::less<>> layers_;
    std::vector<Diagnostic> faults_;
};

}  // namespace

const Overrides& profile_values(Profile profile) {
    static const Overrides strict{
        {"on-unknown", "hold"},
        {"unlisted", "unknown"},
        {"lock-renew.enabled", "true"},
        {"fail-open", "true"},
        {"retryable-exceptions", std::vector<std::string>{}},
        {"final-exceptions", std::vector<std::string>{}},
    };
    // The exception lists of the original component, in the closest C++ types: remote access errors and timeouts may
    // run again, and illegal arguments may not.
    static const Overrides article{
        {"on-unknown", "retry"},
        {"unlisted", "fail"},
        {"lock-renew.enabled", "false"},
        {"fail-open", "false"},
        {"retryable-exceptions", std::vector<std::string>{"std::system_error", "boost::system::system_error"}},
        {"final-exceptions", std::vector<std::string>{"std::invalid_argument"}},
    };
    return profile == Profile::strict ? strict : article;
}

Settings default_settings() {
    Settings settings;
    settings.data_sources.emplace("primary", DataSource{.driver = "sqlite",
                                                        .values = {{"path", "nebis.db"}, {"create-schema", "true"}},
                                                        .create_schema = true});
    return settings;
}

Location place_of(const Settings& settings, std::string_view operation, std::string_view key) {
    const auto own = settings.where.find("operations." + std::string(operation) + "." + std::string(key));
    if (own != settings.where.end()) return own->second;
    const auto general = settings.where.find(key);
    return general != settings.where.end() ? general->second : place_in_code(operation);
}

std::vector<Diagnostic> contradictions_written(const Settings& settings) {
    std::vector<Diagnostic> faults;
    const auto layer = [&](std::string_view key) {
        return settings.where.contains(key) ? Layer::general : Layer::built_in;
    };
    for (auto& found : contradictions({settings, settings.defaults, layer, false})) {
        const auto key =
            std::ranges::find_if(found.keys, [&](std::string_view k) { return settings.where.contains(k); });
        const auto at = key == found.keys.end() ? Location{} : settings.where.find(*key)->second;
        faults.push_back({at, found.complaint.what, found.complaint.hint});
    }
    for (const auto& [name, overrides] : settings.operations) {
        const Policy policy{.operation = name};
        auto more = Resolver(settings, policy).check_written();
        faults.insert(faults.end(), std::make_move_iterator(more.begin()), std::make_move_iterator(more.end()));
    }
    return faults;
}

Result<OperationSettings> resolve(const Settings& settings, const Policy& policy) {
    if (!policy.step_of) return Resolver(settings, policy).run(true);
    const auto parent = Resolver(settings, *policy.step_of).run(true);
    return parent ? Resolver(settings, policy, &*parent).run(true) : parent;
}

Result<OperationSettings> resolve_written(const Settings& settings, std::string_view operation) {
    const Policy policy{.operation = std::string(operation)};
    return Resolver(settings, policy).run(false);
}

TokenKeys token_keys(const TokenSettings& token) {
    TokenKeys keys{.current = token.current, .keys = {}};
    for (const auto& [id, secret] : token.keys) keys.keys.push_back({.id = id, .secret = secret.secret});
    if (keys.current.empty() && keys.keys.size() == 1) keys.current = keys.keys[0].id;
    return keys;
}

std::vector<payload::RingKey> seal_keys(const SealSettings& seal) {
    std::vector<payload::RingKey> keys;
    keys.reserve(seal.keys.size());
    for (const auto& [id, secret] : seal.keys) keys.push_back({.id = id, .secret = secret.secret});
    return keys;
}

std::vector<TableName> record_tables_of(const OperationSettings& operation) {
    if (operation.shards.empty()) return {{operation.data_source, operation.table}};
    std::vector<TableName> tables;
    for (const std::string& shard : operation.shards) {
        const auto slash = shard.find('/');
        tables.push_back(slash == std::string::npos ? TableName{operation.data_source, shard}
                                                    : TableName{shard.substr(0, slash), shard.substr(slash + 1)});
    }
    return tables;
}

}  // namespace nebis::config
