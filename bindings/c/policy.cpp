// SPDX-License-Identifier: Apache-2.0
#include "policy.hpp"

#include "base/ascii.hpp"
#include "base/json_writer.hpp"
#include "config/foreign_exceptions.hpp"
#include "config/input/value_spellings.hpp"
#include "config/key_names.hpp"
#include "config/key_table.hpp"
#include "handles.hpp"
#include "runtime/engine/extension_lookup.hpp"

#include <algorithm>
#include <array>

namespace nebis::c {
namespace {

using Parsed = config::OperationSettings;

/// In the order of `StepKind`.
constexpr std::array<std::string_view, 4> step_kinds{"ordered", "independent", "optional", "lookup"};

class OwnKey final : public KeyGenerator {
public:
    Result<std::string> generate(const Request& request) const override {
        if (request.headers.empty() || request.headers.back().name != own_key_header)
            return Error(ErrorKind::rejected_input, "the request has no idempotency key").with_code("key-missing");
        return request.headers.back().value;
    }
};

template <auto to, auto from>
void copy_field(Policy& policy, const Parsed& parsed) {
    policy.*to = parsed.*from;
}

template <auto to, auto from>
void copy_optional(Policy& policy, const Parsed& parsed) {
    if (const auto& value = parsed.*from) policy.*to = *value;
}

template <auto to, auto from>
void copy_extension(Policy& policy, const Parsed& parsed) {
    policy.*to = (parsed.*from).object;
}

/// A setting that a policy can hold. The configuration's own table parses and checks its value.
struct PolicyKey {
    std::string_view name;
    void (*copy)(Policy&, const Parsed&);
};

constexpr auto copy_key_rule = copy_field<&Policy::key, &Parsed::key>;
constexpr auto copy_retention = copy_field<&Policy::retention, &Parsed::retention>;

constexpr std::array policy_keys = std::to_array<PolicyKey>({
    {"key-expression", copy_key_rule},
    {"key-from-header", copy_key_rule},
    {"key-from-token", copy_key_rule},
    {"key-fields", copy_key_rule},
    {"key-rule", copy_key_rule},
    {"key-generator", copy_key_rule},
    {"key-required", copy_field<&Policy::key_required, &Parsed::key_required>},
    {"noise", copy_field<&Policy::noise, &Parsed::noise>},
    {"default-noise", copy_field<&Policy::default_noise, &Parsed::default_noise>},
    {"compare", copy_field<&Policy::compare, &Parsed::compare>},
    {"hash-headers", copy_field<&Policy::hash_headers, &Parsed::hash_headers>},
    {"scope", copy_field<&Policy::scope, &Parsed::scope>},
    {"scope-header", copy_field<&Policy::scope_header, &Parsed::scope_header>},
    {"corrected-requests", copy_field<&Policy::corrected_requests, &Parsed::corrected_requests>},
    {"mode", copy_field<&Policy::mode, &Parsed::mode>},
    {"claim", copy_field<&Policy::claim, &Parsed::claim>},
    {"enforcement", copy_field<&Policy::enforcement, &Parsed::enforcement>},
    {"lock-expire-millis", copy_field<&Policy::lease, &Parsed::lease>},
    {"lock-renew.enabled", copy_field<&Policy::renew, &Parsed::renew>},
    {"lock-renew.max-expire-millis", copy_field<&Policy::lease_max, &Parsed::lease_max>},
    {"record-expire-hours", copy_retention},
    {"record-expire-millis", copy_retention},
    {"longest-retry-millis", copy_optional<&Policy::longest_retry, &Parsed::longest_retry>},
    {"unknown-retention-millis", copy_optional<&Policy::unknown_retention, &Parsed::unknown_retention>},
    {"duplicate-handler", copy_field<&Policy::on_duplicate, &Parsed::on_duplicate>},
    {"wait-millis", copy_field<&Policy::wait, &Parsed::wait>},
    {"on-finished", copy_field<&Policy::on_finished, &Parsed::on_finished>},
    {"on-unknown", copy_field<&Policy::on_unknown, &Parsed::on_unknown>},
    {"unlisted", copy_field<&Policy::unlisted, &Parsed::unlisted>},
    {"on-store-failure", copy_field<&Policy::on_store_failure, &Parsed::on_store_failure>},
    {"fail-open", copy_field<&Policy::fail_open, &Parsed::fail_open>},
    {"retryable-exceptions", copy_field<&Policy::retryable_exceptions, &Parsed::retryable_exceptions>},
    {"final-exceptions", copy_field<&Policy::final_exceptions, &Parsed::final_exceptions>},
    {"unknown-exceptions", copy_field<&Policy::unknown_exceptions, &Parsed::unknown_exceptions>},
    {"max-request-bytes", copy_field<&Policy::max_request_bytes, &Parsed::max_request_bytes>},
    {"max-response-bytes", copy_field<&Policy::max_response_bytes, &Parsed::max_response_bytes>},
    {"budget-millis", copy_field<&Policy::budget, &Parsed::budget>},
    {"response-producer", copy_extension<&Policy::response_producer, &Parsed::response_producer>},
    {"exception-classifier", copy_extension<&Policy::exception_classifier, &Parsed::exception_classifier>},
    {"outcome-resolver", copy_extension<&Policy::outcome_resolver, &Parsed::outcome_resolver>},
    {"transaction-hooks", copy_extension<&Policy::transaction_hooks, &Parsed::transaction_hooks>},
    {"redactor", copy_extension<&Policy::redactor, &Parsed::redactor>},
});

config::Value value_from(const config::Row& row, std::string_view text) {
    if (row.kind != config::Kind::list) return config::standard_spelling(row, text);
    std::vector<std::string> items;
    while (!text.empty()) items.emplace_back(base::trim(base::next_piece(text, ',')));
    return items;
}

bool* flag_of(Policy& policy, std::string_view key) {
    if (key == "request-forms") return &policy.has_request_forms;
    if (key == "only-arguments") return &policy.has_only_arguments;
    if (key == "stays") return &policy.stays;
    if (key == "refusable") return &policy.can_be_refused;
    if (key == "spring") return &policy.has_spring_settings;
    if (key == "marks-writes") return &policy.marks_writes;
    return key == "local" ? &policy.is_local : nullptr;
}

std::string hint_for_unknown_key(std::string_view key, const std::string& operation) {
    if (const config::Row* row = config::find_row(key))
        return "set it in the configuration" + (row->operation ? ", under operations." + operation : std::string());
    std::vector<std::string_view> names{
        "own-key", "own-transaction", "request-forms",        "steps",  "step-of",  "step-kind", "undoes",
        "stays",   "local",           "business-fields.NAME", "extent", "refusable"};
    for (const PolicyKey& known : policy_keys) names.push_back(known.name);
    const auto near = config::nearest(key, names);
    return near ? "did you mean '" + std::string(*near) + "'?" : "see docs/reference/configuration.md";
}

}  // namespace

Result<Policy> policy_from(const std::string& operation, std::span<const std::string> settings, const Drivers& drivers,
                           const std::shared_ptr<TransactionHooks>& own_coordinator,
                           std::vector<config::Diagnostic>& warnings) {
    const config::Location at{.source = "operation '" + operation.substr(0, 80) + "'"};
    Policy policy{.operation = operation};
    config::Settings unused;
    Parsed parsed;
    parsed.operation = operation;
    std::vector<const PolicyKey*> given;
    std::vector<config::Diagnostic> faults;
    for (std::string_view text : settings) {
        const bool has_value = text.find('=') != std::string_view::npos;
        const std::string key(base::trim(base::next_piece(text, '=')));
        const auto known =
            std::find_if(policy_keys.begin(), policy_keys.end(), [&](const PolicyKey& one) { return one.name == key; });
        const config::Row* const row = config::find_row(key);
        if (!has_value) {
            faults.push_back({at, "the setting '" + key.substr(0, 80) + "' has no value", "write key=value"});
        } else if (key.starts_with("business-fields.")) {
            auto fields = policy.business_fields.value_or({});
            fields.push_back({key.substr(key.find('.') + 1), std::string(base::trim(text))});
            policy.business_fields = std::move(fields);
        } else if (key == "own-key") {
            policy.key_generator = std::make_shared<const OwnKey>();
            policy.caller_rule = "own key: " + std::string(text);
        } else if (key == "application" || key == "program") {
            (key == "program" ? policy.program : policy.application) = base::valid_text(base::trim(text), 200);
        } else if (key == "own-transaction") {
            if (text == "true") {
                policy.mode = Mode::hooked;
                policy.transaction_hooks = own_coordinator;
            } else if (text != "false") {
                faults.push_back({at, "own-transaction must be true or false", {}});
            }
        } else if (key == "steps" || key == "undoes") {
            std::vector<std::string>& names = key == "steps" ? policy.steps : policy.undoes;
            while (!text.empty()) names.emplace_back(base::trim(base::next_piece(text, ',')));
        } else if (key == "step-of") {
            policy.step_of = std::make_shared<const Policy>(Policy{.operation = std::string(base::trim(text))});
        } else if (key == "step-kind") {
            const auto kind = std::ranges::find(step_kinds, base::trim(text));
            if (kind == step_kinds.end())
                faults.push_back({at, "step-kind must be ordered, independent, optional or lookup", {}});
            else
                policy.step_kind = static_cast<StepKind>(kind - step_kinds.begin());
        } else if (key == "extent") {
            policy.undo_extent = base::trim(text) == "part" ? UndoExtent::part : UndoExtent::whole;
            if (base::trim(text) != "whole" && policy.undo_extent != UndoExtent::part)
                faults.push_back({at, "extent must be whole or part", {}});
        } else if (bool* const flag = flag_of(policy, key)) {
            *flag = text == "true";
            if (text != "true" && text != "false") faults.push_back({at, key + " must be true or false", {}});
        } else if (known == policy_keys.end() || row == nullptr) {
            faults.push_back(
                {at, "'" + key.substr(0, 80) + "' is not a setting of a policy", hint_for_unknown_key(key, operation)});
        } else {
            config::Value value = value_from(*row, base::trim(text));
            config::adopt_foreign_exceptions(key, value, at, warnings);
            if (auto complaint = config::assign(*row, {unused, parsed, {}}, value))
                faults.push_back({at, key + ": " + complaint->what, complaint->hint});
            given.push_back(&*known);
        }
    }
    if (std::count_if(given.begin(), given.end(), [](const PolicyKey* one) { return one->copy == copy_key_rule; }) > 1)
        faults.push_back({at, "more than one setting says where the key comes from", "keep only one of them"});
    if (!faults.empty()) return config::to_error(faults);
    if (auto found = runtime::find_extensions(unused, parsed, drivers); !found) return std::move(found).error();
    for (const PolicyKey* key : given) key->copy(policy, parsed);
    return policy;
}

}  // namespace nebis::c
