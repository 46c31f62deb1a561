// SPDX-License-Identifier: Apache-2.0
#include "base/rules/route_rules.hpp"

#include "base/digest.hpp"
#include "identify/visitor.hpp"
#include "nebis/engine.hpp"
#include "payload/step_journal.hpp"
#include "runtime/attempt/classify_exception.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/reporting/request_series.hpp"

namespace nebis::base {

static_assert(returned_failure_header == payload::returned_failure_header);

bool names_no_key(const Operation& operation) {
    const config::OperationSettings& settings = operation.state()->settings;
    return settings.key == KeyRule() && !settings.key_generator;
}

bool falls_back_to_content(const Operation& operation, const Request& request) {
    const runtime::OperationState& state = *operation.state();
    if (!names_no_key(operation)) return false;
    const auto identity = identify::Identification(state.identifier, request).key();
    return identity && identity->source == KeyRule::Kind::all_parameters;
}

std::string content_digest(const Operation& operation, const Request& request) {
    const auto hash = operation.state()->identifier.hash(request, identify::current_scheme);
    return hash ? to_hex(hash->digest) : std::string();
}

bool leaves_key_unstated(const Engine& engine, const Policy& policy) {
    const config::Settings& all = engine.core()->context()->settings;
    const auto own = all.operations.find(policy.operation);
    if (all.where.contains("key-rule") || (own != all.operations.end() && own->second.contains("key-rule")))
        return false;
    const auto settings = config::resolve(all, policy);
    return settings && settings->key == KeyRule() && !settings->key_generator;
}

bool should_wait_for_double_click(const Engine& engine, const Policy& policy) {
    const config::Settings& all = engine.core()->context()->settings;
    if (policy.on_duplicate || policy.on_finished || all.where.contains("duplicate-handler")) return false;
    const auto settings = config::resolve(all, policy);
    return settings && settings->key == KeyRule() && !settings->key_generator && settings->mode != Mode::mark;
}

Result<std::uint64_t> note_request(const Engine& engine, const Operation& operation, const Request& request) {
    const config::OperationSettings& settings = operation.state()->settings;
    // A caller that changes its address stays in its series.
    const Request noted = identify::without_visitor(request);
    const auto trace_id = engine.trace_id(operation, noted);
    if (!trace_id) return trace_id.error();
    return runtime::note_latest_request(engine.core()->notes(), noted, *trace_id, settings.retention,
                                        std::chrono::steady_clock::now() + settings.budget / 2);
}

std::function<bool()> watch_old_records(const Engine& engine, std::string operation) {
    return [weak = std::weak_ptr(engine.core()->context()), name = std::move(operation)] {
        const auto context = weak.lock();
        const auto state = context ? context->find_operation(name) : nullptr;
        return !state || state->uses_old_keys();
    };
}

bool asks_resolver(const Operation& operation) {
    const config::OperationSettings& settings = operation.state()->settings;
    return settings.mode == Mode::execute && settings.steps.empty() && settings.on_unknown == OnUnknown::ask;
}

std::string key_expression_of(const Operation& operation) {
    const KeyRule& key = operation.state()->settings.key;
    return key.kind() == KeyRule::Kind::expression ? std::string(key.text()) : std::string();
}

std::vector<std::string> unused_sections(const Engine& engine) {
    const config::Settings& all = engine.core()->context()->settings;
    std::vector<std::string> unused;
    for (const auto& [name, overrides] : all.operations)
        if (!engine.core()->registry().find(name) && !all.adapter_operations.contains(name)) unused.push_back(name);
    return unused;
}

}  // namespace nebis::base
