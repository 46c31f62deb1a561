// SPDX-License-Identifier: Apache-2.0
#include "identify/upgrade.hpp"

#include "identify/identifier_state.hpp"

#include <algorithm>
#include <utility>

namespace nebis::identify {
namespace {

constexpr std::string_view new_operation_suffix = "/3";
constexpr std::string_view no_older_forms_suffix = "/4";

IdentifyRules with_long_noise_list(IdentifyRules rules) {
    rules.default_noise = DefaultNoise::all;
    return rules;
}

/// Without the pointers that users add to `noise` when they replace the long built-in list by their own.
IdentifyRules without_built_in_names(IdentifyRules rules) {
    std::erase_if(rules.noise, [](std::string_view pointer) {
        const auto names = default_noise_names(DefaultNoise::all);
        return std::ranges::find(names, pointer.substr(pointer.rfind('/') + 1)) != names.end();
    });
    return rules;
}

RuleAgreement inherited(const IdentifyRules& configured, bool noise_chosen) {
    RuleAgreement agreed;
    agreed.rules = noise_chosen ? configured : with_long_noise_list(configured);
    agreed.inherits_noise = !noise_chosen;
    agreed.digest = rule_digest(agreed.rules);
    agreed.rules.previous = PreviousRules{agreed.rules.noise, agreed.rules.default_noise, true};
    return agreed;
}

}  // namespace

RuleAgreement rules_for_new_operation(const IdentifyRules& configured) {
    return {configured, rule_digest(configured).append(new_operation_suffix)};
}

RuleAgreement rules_without_older_forms(const IdentifyRules& configured) {
    RuleAgreement agreed{configured, rule_digest(configured).append(no_older_forms_suffix)};
    agreed.rules.has_older_forms = false;
    return agreed;
}

namespace {

RuleAgreement nearest_rules(const IdentifyRules& configured, bool noise_chosen, std::string_view stored) {
    if (stored.ends_with(no_older_forms_suffix)) return rules_without_older_forms(configured);
    if (stored.ends_with(new_operation_suffix)) return rules_for_new_operation(configured);
    RuleAgreement agreed = inherited(configured, noise_chosen);
    // Dropping the long noise list needs no `accept-key-rule` while the keys made with that list are still looked up.
    if (agreed.digest == stored || configured.default_noise != DefaultNoise::none) return agreed;
    for (const IdentifyRules& before :
         {with_long_noise_list(configured), with_long_noise_list(without_built_in_names(configured))}) {
        if (rule_digest(before) != stored) continue;
        agreed.rules.previous = PreviousRules{before.noise, before.default_noise, true};
        agreed.digest = stored;
        break;
    }
    return agreed;
}

}  // namespace

RuleAgreement rules_for_known_operation(const IdentifyRules& configured, bool noise_chosen, std::string_view stored) {
    RuleAgreement agreed = nearest_rules(configured, noise_chosen, stored);
    const bool is_explicit = configured.key.kind() == KeyRule::Kind::all_parameters;
    if (agreed.digest == stored || !configured.has_only_arguments || !is_explicit) return agreed;
    // Without a client's key, the automatic rule has always hashed all parameters.
    IdentifyRules implicit = configured;
    implicit.key = {};
    RuleAgreement same = nearest_rules(implicit, noise_chosen, stored);
    if (same.digest == stored) agreed = std::move(same);
    return agreed;
}

RuleAgreement rules_without_guard(const IdentifyRules& configured, bool noise_chosen) {
    RuleAgreement agreed = rules_for_new_operation(configured);
    agreed.rules.previous =
        PreviousRules{configured.noise, noise_chosen ? configured.default_noise : DefaultNoise::all, false};
    return agreed;
}

// ---- requests

Request in_previous_form(const Request& request) {
    Request previous = request;
    previous.body = std::exchange(previous.previous_body, {});
    previous.partial_arguments = false;
    return previous;
}

namespace {

/// The current arguments, for a record of 0.1.0 that was written before their type gained an optional member.
Request in_current_form(const Request& request) {
    Request current = request;
    current.previous_body.clear();
    return current;
}

}  // namespace

bool Identifier::has_other_noise() const noexcept {
    return state_->other_noise && state_->rules.previous->used_with_current_scheme;
}

Result<RequestHash> Identifier::hash_like(const Request& request, const RequestHash& stored) const {
    if (has_steps_flag(stored.scheme))
        return with_steps_flag(hash_like(request, {without_steps_flag(stored.scheme), stored.digest}));
    if (stored.scheme == reserved_key_hash.scheme)
        return Error(ErrorKind::unsupported, "an instance with newer settings handles this request under another key",
                     {}, "finish the upgrade, and give all instances the same default-noise")
            .with_code("scheme-unknown");
    if (has_earlier_content(request)) {
        auto earlier = hash_like(with_earlier_forms(request), stored);
        const bool is_of_earlier_form = stored.scheme == received_scheme && request.forms->earlier->received;
        if (is_of_earlier_form || (earlier && *earlier == stored)) return earlier;
    }
    // Code may call a listener's method directly. That call has no envelope, so only the arguments are compared.
    if (stored.scheme == received_scheme && request.arguments && request.binding.empty() && !has_envelope(request) &&
        !received_form(request)) {
        const auto plain = hash(request, current_scheme);
        if (plain && std::equal(stored.digest.begin(), stored.digest.begin() + 16, plain->digest.begin()))
            return stored;
    }
    auto own = hash(request, stored.scheme);
    if (!request.binding.empty()) return own;  // release 0.1.0 had no bindings
    if (!own || *own == stored || stored.scheme == no_scheme) return own;
    if (state_->rules.compare == Compare::key) return stored;
    if (stored.scheme == received_scheme) return own;
    if ((received_form(request) || has_envelope(request)) && request.forms->arguments_vary) return stored;

    const auto matches = [&](const Identifier& rules, const Request& form) {
        const auto made = rules.hash(form, stored.scheme);
        return made && *made == stored;
    };
    if (stored.scheme == current_scheme)
        return has_other_noise() && matches(*state_->other_noise, request) ? stored : *own;

    const Identifier& previous = state_->other_noise ? *state_->other_noise : *this;
    if (matches(previous, request)) return stored;
    if (!request.previous_body.empty() && matches(previous, in_current_form(request))) return stored;
    // If the record's hash covers bytes that change with every retry, a difference proves nothing, so assume a match.
    Body body(request, state_->rules.limits);
    return varied_before_scheme_3(request, body, state_->noise(request)) ? stored : *own;
}

std::optional<RequestHash> Identifier::hash_with_other_noise(const Request& request, std::uint8_t scheme) const {
    // Earlier content still has the noise that the binding now takes out itself.
    if (!has_other_noise() && !has_earlier_content(request)) return std::nullopt;
    const Identifier& rules = has_other_noise() ? *state_->other_noise : *this;
    const auto made = rules.hash(has_earlier_content(request) ? with_earlier_forms(request) : request, scheme);
    return made ? std::optional(*made) : std::nullopt;
}

std::optional<RequestHash> Identifier::hash_under_previous_key(const Request& request, const Record& record) const {
    // Such a record has another caller's current key, unless a listener made it before its keys became message ids.
    const bool was_content_key =
        request.forms && !request.forms->message_key.empty() && !request.forms->previous_caller;
    const std::uint8_t scheme = without_steps_flag(record.request_hash.scheme);
    if (scheme == received_scheme && !was_content_key && !proxied_form(request)) return std::nullopt;
    const auto made = hash_like(request, record.request_hash);
    if (!made || ((scheme == current_scheme || scheme == received_scheme) && *made != record.request_hash))
        return std::nullopt;
    return *made;
}

std::optional<Identity> Identification::content_identity(const Identity& current) const {
    if (!request_.forms || has_further_origin(request_)) return std::nullopt;
    const RequestForms& forms = *request_.forms;
    const bool hashes_form = (forms.received || forms.binary_body) && current.source == KeyRule::Kind::all_parameters;
    if (forms.message_key.empty() && !hashes_form) return std::nullopt;
    Request older = request_;
    older.forms.reset();
    auto identity = Identification(state_, older, key_scheme_).key();
    if (!identity || !identity->keyed || identity->trace_id == current.trace_id) return std::nullopt;
    return *std::move(identity);
}

std::vector<Identity> Identification::identities_of_older_forms(const Identity& current) const {
    std::vector<Identity> all;
    if (!state_.rules.has_older_forms) return all;
    if (auto identity = content_identity(current)) all.push_back(*std::move(identity));
    const RequestForms& forms = *request_.forms;
    if (!forms.previous_caller && !forms.headers_are_new) return all;
    Request older = request_;
    older.forms.reset();
    const auto add = [&] {
        auto identity = Identification(state_, older, key_scheme_).key();
        if (identity && identity->keyed && identity->trace_id != current.trace_id)
            all.insert(all.begin(), *std::move(identity));  // every instance reserves the oldest key first
    };
    if (forms.proxied && !forms.proxied->principal_of_0_4.empty()) {
        older.principal = forms.proxied->principal_of_0_4;
        add();
    }
    if (forms.previous_caller) {
        older.principal = forms.previous_caller->principal;
        older.tenant = forms.previous_caller->tenant;
    }
    if (forms.headers_are_new) older.headers.clear();
    add();
    return all;
}

std::vector<Identity> Identification::previous_identities(const Identity& current) const {
    if (has_further_origin(request_)) return {};  // a reserved key would block the first origin's message
    // Release 0.1.0 had no C API and no webhooks.
    if (const auto& forms = request_.forms;
        forms && (forms->proxied ? forms->previous_caller.has_value() : forms->from_binding || !has_envelope(request_)))
        return identities_of_older_forms(current);
    using Kind = KeyRule::Kind;
    std::vector<Identity> all;
    const IdentifyRules& rules = state_.rules;
    if (!rules.previous) return all;
    if (current.source == Kind::header || current.source == Kind::token) return all;
    const bool hashed_key = current.source == Kind::all_parameters;
    const bool key_may_differ = !request_.previous_body.empty() ||
                                (hashed_key && !(made_ && made_->same_as_scheme_2)) ||
                                (current.source == Kind::expression && state_.other_noise);
    if (!key_may_differ) return all;

    const Identifier::State& previous = state_.other_noise ? *state_.other_noise->state_ : state_;
    const auto add = [&](const Request& form, std::uint8_t key_scheme) {
        auto identity = Identification(previous, form, key_scheme).key();
        if (!identity || !identity->keyed || identity->trace_id == current.trace_id) return;
        if (std::ranges::find(all, identity->trace_id, &Identity::trace_id) == all.end())
            all.push_back(*std::move(identity));
    };
    add(request_, previous_scheme);
    if (!request_.previous_body.empty()) add(in_current_form(request_), previous_scheme);
    if (state_.other_noise && rules.previous->used_with_current_scheme) add(request_, current_scheme);
    return all;
}

}  // namespace nebis::identify
