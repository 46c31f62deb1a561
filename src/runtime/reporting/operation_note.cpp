// SPDX-License-Identifier: Apache-2.0
#include "runtime/reporting/operation_note.hpp"

#include "base/json_writer.hpp"
#include "config/key_table.hpp"
#include "nebis/detail/defaults.hpp"
#include "runtime/reporting/json_fields.hpp"

#include <algorithm>
#include <iterator>
#include <mutex>
#include <utility>

namespace nebis::runtime {
namespace {

constexpr std::int64_t day_millis = 86'400'000;

std::string comma_separated(const std::vector<std::string>& items) {
    std::string text;
    for (const std::string& item : items) text.append(text.empty() ? "" : ", ").append(item);
    return text;
}

}  // namespace

std::string describe_key_source(const KeyRule& rule) {
    const auto text_or = [&](const char* usual) { return rule.text().empty() ? usual : rule.text(); };
    switch (rule.kind()) {
        case KeyRule::Kind::header: return "header " + text_or(nebis::detail::default_key_header);
        case KeyRule::Kind::token: return "one-time token " + text_or("X-Idempotent-Token");
        case KeyRule::Kind::expression: return "expression " + rule.text();
        case KeyRule::Kind::fields: return "fields " + comma_separated(rule.fields());
        case KeyRule::Kind::all_parameters: return "a hash of all parameters";
        case KeyRule::Kind::generator: return "generator " + text_or("in code");
        case KeyRule::Kind::automatic: break;
    }
    return rule.text().empty() ? "automatic" : "automatic, with the expression " + rule.text();
}

std::string describe_key_rule(const config::OperationSettings& settings) {
    if (!settings.parent.empty()) return "a step of " + settings.parent;
    std::string text = describe_key_source(settings.key_generator ? generator({}) : settings.key);
    text += settings.scope == Scope::caller   ? ", per caller"
            : settings.scope == Scope::tenant ? ", per tenant"
                                              : ", shared";
    if (!settings.noise.empty()) text += ", ignoring " + comma_separated(settings.noise);
    return text;
}

OperationNote OperationNote::of(const config::Settings& global, const config::OperationSettings& settings) {
    config::Settings unused;
    config::OperationSettings copy = settings;
    const auto word = [&](std::string_view key) {
        return comma_separated(config::value_of(*config::find_row(key), {unused, copy, {}}).items);
    };
    OperationNote note;
    note.info.name = config::stored_name(settings);
    note.info.key_rule = describe_key_rule(settings);
    note.info.mode = word("mode");
    note.info.enforcement = word("enforcement");
    note.info.on_unknown = word("on-unknown");
    note.info.retention = settings.retention;
    note.info.has_resolver = settings.outcome_resolver.given() || settings.mode == Mode::hooked;
    for (const config::TableName& name : config::record_tables_of(settings))
        note.info.tables.push_back(name.data_source + "/" + name.table);
    note.info.steps = settings.steps;
    note.info.lease.lease = settings.lease;
    note.unknown_retention = settings.unknown_retention;
    note.lock = settings.lock_name;
    note.local_cache = settings.local_cache;
    note.max_response_bytes = settings.max_response_bytes;
    note.sealed = !global.seal.keys.empty();
    return note;
}

OperationNote OperationNote::of(const config::Settings& global, const OperationState& operation) {
    OperationNote note = of(global, operation.settings);
    note.info.warnings = operation.warnings;
    {
        const std::lock_guard lock(operation.route_warnings_mutex);
        std::ranges::copy(operation.route_warnings, std::back_inserter(note.info.warnings));
    }
    note.values = operation.values.form();
    note.value_description = operation.values.description();
    note.has_own_rows = operation.has_own_rows;
    return note;
}

std::optional<ReturnValue> OperationNote::return_value() const {
    if (values == ValueForm::any) return std::nullopt;
    return ReturnValue{values == ValueForm::none, value_description.shape, value_description.has_status,
                       value_description.refusal_types};
}

Note OperationNote::write() const {
    base::JsonObject json;
    json.text("key_rule", info.key_rule)
        .text("mode", info.mode)
        .text("enforcement", info.enforcement)
        .text("on_unknown", info.on_unknown)
        .number("retention", info.retention.count())
        .flag("resolver", info.has_resolver)
        .array("tables", info.tables, base::json_string)
        .array("warnings", info.warnings, base::json_string)
        .number("lease", info.lease.lease.count())
        .text("lock", lock)
        .number("local_cache", local_cache.count())
        .number("max_response_bytes", max_response_bytes)
        .flag("sealed", sealed);
    if (values != ValueForm::any) json.text("values", values == ValueForm::json ? "json" : "none");
    if (!value_description.shape.empty())
        json.text("value_shape", value_description.shape).flag("value_lacks_status", !value_description.has_status);
    if (!value_description.refusal_types.empty())
        json.array("refusal_types", value_description.refusal_types, base::json_string);
    if (has_own_rows) json.flag("own_rows", true);
    if (unknown_retention) json.number("unknown_retention", unknown_retention->count());
    if (!info.steps.empty()) json.array("steps", info.steps, base::json_string);
    if (!old_keys.keys_digest.empty())
        json.text("keys", old_keys.keys_digest)
            .number("old_keys_before", old_keys.before)
            .flag("old_keys_ended", old_keys.has_ended);
    return {std::string(operation_topic), info.name, json.str(), info.retention.count() + 90 * day_millis};
}

OperationNote OperationNote::read(const Note& note) {
    const auto json = note_json::parse(note.text);
    const auto millis = [&](std::string_view name) { return std::chrono::milliseconds(note_json::count(json, name)); };
    OperationNote read;
    read.info.name = note.name;
    read.info.key_rule = note_json::text(json, "key_rule");
    read.info.mode = note_json::text(json, "mode");
    read.info.enforcement = note_json::text(json, "enforcement");
    read.info.on_unknown = note_json::text(json, "on_unknown");
    read.info.retention = millis("retention");
    read.info.has_resolver = note_json::flag(json, "resolver");
    read.info.tables = note_json::texts(json, "tables");
    read.info.warnings = note_json::texts(json, "warnings");
    read.info.steps = note_json::texts(json, "steps");
    read.info.lease.lease = millis("lease");
    if (const auto retention = millis("unknown_retention"); retention.count() > 0) read.unknown_retention = retention;
    read.lock = note_json::text(json, "lock");
    read.local_cache = millis("local_cache");
    read.max_response_bytes = note_json::count(json, "max_response_bytes");
    const std::string form = note_json::text(json, "values");
    read.values = form == "json" ? ValueForm::json : form == "none" ? ValueForm::none : ValueForm::any;
    read.value_description = {note_json::text(json, "value_shape"), !note_json::flag(json, "value_lacks_status"),
                              note_json::texts(json, "refusal_types")};
    read.has_own_rows = note_json::flag(json, "own_rows");
    read.sealed = note_json::flag(json, "sealed");
    read.old_keys = {note_json::text(json, "keys"), millis("old_keys_before").count(),
                     note_json::flag(json, "old_keys_ended")};
    return read;
}

Note refused_rule_note(const std::string& operation, const KeyRuleChange& change) {
    base::JsonObject json;
    json.text("stored", change.stored).text("digest", change.accepted).text("rule", change.rule);
    return {std::string(refused_rule_topic), operation, json.str(), 7 * day_millis};
}

KeyRuleChange read_refused_rule(std::string_view text) {
    const auto json = note_json::parse(text);
    return {note_json::text(json, "stored"), note_json::text(json, "digest"), note_json::text(json, "rule")};
}

}  // namespace nebis::runtime
