// SPDX-License-Identifier: Apache-2.0
#include "nebis/key_explainer.hpp"

#include "base/ascii.hpp"
#include "identify/expression/key_rule_lint.hpp"
#include "identify/request_forms.hpp"
#include "identify/trace_id.hpp"
#include "nebis/split.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/engine/extension_lookup.hpp"
#include "runtime/reporting/operation_note.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <unordered_map>

namespace nebis {
namespace {

/// The digests of a request's values, by name: "/order/id", "?page", "(path)".
using FieldDigests = std::map<std::string, std::size_t>;

void add_value(FieldDigests& fields, const std::string& name, std::string_view value) {
    constexpr std::size_t max_fields = 200;
    std::size_t& digest = fields[fields.size() < max_fields || fields.contains(name) ? name : "(further fields)"];
    digest = digest * 31 + std::hash<std::string_view>()(value);
}

void add_json(FieldDigests& fields, const std::string& pointer, const boost::json::value& value) {
    if (!value.is_object() || value.get_object().empty())
        return add_value(fields, pointer.empty() ? "(body)" : pointer, boost::json::serialize(value));
    for (const auto& member : value.get_object())
        add_json(fields, pointer + "/" + std::string(member.key()), member.value());
}

void add_pairs(FieldDigests& fields, const char* mark, std::string_view pairs) {
    while (!pairs.empty()) {
        std::string_view pair = base::next_piece(pairs, '&');
        const std::string_view name = base::next_piece(pair, '=');
        add_value(fields, mark + std::string(name), pair);
    }
}

FieldDigests digests_of(const Request& request) {
    FieldDigests fields;
    add_value(fields, "(method)", request.method);
    add_value(fields, "(path)", request.path);
    add_value(fields, "(credential)", request.binding);
    if (const auto* proxied = identify::proxied_form(request))
        add_value(fields, "(credential)", base::as_text(proxied->binding));
    add_pairs(fields, "?", request.query);
    boost::system::error_code error;
    if (const auto json = boost::json::parse(request.body, error); !error)
        add_json(fields, {}, json);
    else if (request.content_type.starts_with("application/x-www-form-urlencoded"))
        add_pairs(fields, "/", request.body);
    else
        add_value(fields, "(body)", request.body);
    return fields;
}

bool is_volatile(std::string_view name) { return identify::looks_unstable(name.substr(name.find_last_of("/?") + 1)); }

/// Up to five names of fields that differ. With `stable_only`, it leaves out those that look like times or random
/// values.
std::string differences(const FieldDigests& a, const FieldDigests& b, bool stable_only = false) {
    FieldDigests all = a;
    all.insert(b.begin(), b.end());
    std::string names;
    int count = 0;
    for (const auto& [name, digest] : all) {
        if ((a.contains(name) && b.contains(name) && b.at(name) == digest) || (stable_only && is_volatile(name)))
            continue;
        if (++count > 5) return names + " and more";
        names.append(names.empty() ? "" : ", ").append(name, 0, 80);
    }
    return names;
}

std::string joined_or(const std::vector<std::string>& items, const char* none) {
    std::string text;
    for (const std::string& item : items) text.append(text.empty() ? "" : ", ").append(item);
    return text.empty() ? none : text;
}

}  // namespace

struct KeyExplainer::State {
    using Kind = TrafficReport::Finding::Kind;
    struct First {
        std::size_t number;
        RequestHash hash;
        FieldDigests fields;
    };

    void note(Kind kind, std::string detail, std::size_t first, std::size_t second) {
        constexpr std::size_t max_findings = 50;
        auto& findings = report.findings;
        if (findings.size() >= max_findings) detail = "(others)";
        const auto same =
            std::ranges::find_if(findings, [&](const auto& f) { return f.kind == kind && f.detail == detail; });
        if (same == findings.end()) return findings.push_back({kind, std::move(detail), 1, first, second});
        ++same->requests;
    }

    const config::OperationSettings settings;
    const identify::Identifier identifier;
    TrafficReport report = {};
    std::unordered_map<std::string, First> by_trace_id = {};
    std::unordered_map<std::string, const First*> by_stable_content = {};
};

Result<KeyExplainer> KeyExplainer::make(const Configuration& configuration, const Drivers& drivers,
                                        const Policy& policy) {
    const auto tokens = runtime::token_service(configuration.settings());
    if (!tokens) return tokens.error();
    const auto loaded = runtime::load_extensions(configuration, drivers);
    if (!loaded) return loaded.error();
    auto settings = runtime::check_operation(configuration.settings(), policy, *loaded, *tokens);
    if (!settings) return std::move(settings).error();
    auto identifier = runtime::make_identifier(configuration.settings(), *settings, *loaded, *tokens);
    if (!identifier) return std::move(identifier).error();
    return KeyExplainer(std::make_shared<State>(State{*std::move(settings), *std::move(identifier)}));
}

std::vector<std::string> KeyExplainer::configured_operations(const Configuration& configuration) {
    std::vector<std::string> names;
    for (const auto& [name, overrides] : configuration.settings().operations) names.push_back(name);
    return names;
}

std::string KeyExplainer::rule() const { return runtime::describe_key_rule(state_->settings); }
std::vector<std::string> KeyExplainer::warnings() const { return state_->identifier.warnings(); }

KeyExplanation KeyExplainer::explain(const Request& request) const {
    const config::OperationSettings& settings = state_->settings;
    const identify::IdentifyRules& rules = state_->identifier.rules();
    KeyExplanation out;
    const auto step = [&](const char* name, std::string result) { out.steps.emplace_back(name, std::move(result)); };
    step("operation", settings.operation);
    step("rule", rule());
    const auto identity = state_->identifier.identify(request);
    if (!identity) out.error = identity.error();
    if (identity && !identity->keyed) step("key", "none; the request runs without protection");
    if (!identity || !identity->keyed) return out;

    step("source", runtime::describe_key_source(identity->source == rules.key.kind() ? rules.key
                                                : identity->source == KeyRule::Kind::expression
                                                    ? KeyRule(rules.key.text())
                                                    : KeyRule(identity->source, {}, rules.key.fields())));
    step("key", identity->key);
    if (rules.scope != Scope::shared) step("tenant", request.tenant.empty() ? "none" : request.tenant);
    if (rules.scope == Scope::caller)
        step("caller", !request.binding.empty()     ? "bound to the request's credential"
                       : !request.principal.empty() ? request.principal
                       : rules.scope_header.empty() ? "none"
                                                    : "a digest of the header " + rules.scope_header);
    step("stored key", identity->trace_id);
    if (identity->trace_id.starts_with(identify::hashed_tag))
        step("hashed because", "it would be longer than 128 bytes, is not plain ASCII, or has a credential");
    out.record_id = telemetry::key_hash(identity->trace_id);
    step("record id", out.record_id);
    const auto tables = config::record_tables_of(settings);
    const config::TableName& table = tables[shard_hash(identity->trace_id) % tables.size()];
    step("table", table.data_source + "/" + table.table);
    if (rules.compare == Compare::key) {
        step("request hash", "none; every request with this key gets the first response");
        return out;
    }
    std::vector<std::string> ignored = identify::default_noise(rules.default_noise), parts;
    ignored.insert(ignored.end(), rules.noise.begin(), rules.noise.end());
    for (const auto& [name, present] : {std::pair{"method", !request.method.empty()},
                                        {"path", !request.path.empty()},
                                        {"query", !request.query.empty()},
                                        {"content type", !request.content_type.empty()},
                                        {"body", !request.body.empty()},
                                        {"credential", !request.binding.empty()}})
        if (present) parts.emplace_back(name);
    for (const std::string& name : rules.hash_headers) parts.push_back("header " + name);
    step("compared", joined_or(parts, "nothing"));
    step("ignored fields", joined_or(ignored, "none"));
    step("request hash", base::to_hex(identity->hash.digest).substr(0, 32));
    return out;
}

void KeyExplainer::add(const Request& request, std::size_t number) {
    using Kind = State::Kind;
    State& state = *state_;
    ++state.report.requests;
    const auto identity = state.identifier.identify(request);
    if (!identity) return state.note(Kind::refused, identity.error().message(), number, 0);
    if (!identity->keyed) {
        ++state.report.keyless;
        return;
    }
    const FieldDigests fields = digests_of(request);
    const auto [entry, is_new] =
        state.by_trace_id.try_emplace(identity->trace_id, State::First{number, identity->hash, fields});
    const State::First& first = entry->second;
    if (!is_new) {
        ++state.report.repeats;
        if (first.hash != identity->hash) {
            const std::string names = differences(first.fields, fields);
            state.note(Kind::mismatch, names.empty() ? "(headers)" : names, first.number, number);
        } else if (std::string names = differences(first.fields, fields, true); !names.empty()) {
            state.note(Kind::merged, std::move(names), first.number, number);
        }
        return;
    }
    ++state.report.keys;
    std::string content;
    const auto scope = request.header(state.settings.scope_header);
    for (const std::string& part : {request.tenant, request.principal, scope && *scope ? **scope : std::string()})
        base::append_framed(content, part);
    for (const auto& [name, digest] : fields)
        if (!is_volatile(name)) base::append_framed(content, name + "=" + std::to_string(digest));
    const auto [similar, is_first] = state.by_stable_content.try_emplace(base::to_hex(base::sha256(content)), &first);
    if (!is_first)
        state.note(Kind::split, differences(similar->second->fields, fields), similar->second->number, number);
}

TrafficReport KeyExplainer::traffic() const { return state_->report; }

}  // namespace nebis
