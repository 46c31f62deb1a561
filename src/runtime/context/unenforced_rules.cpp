// SPDX-License-Identifier: Apache-2.0
#include "runtime/context/unenforced_rules.hpp"

#include "config/default_changes.hpp"
#include "telemetry/unenforced_rules.hpp"

namespace nebis::runtime {

void report_unenforced_rule(const EngineContext& engine, const OperationState& operation, base::BehaviourFlag flag,
                            telemetry::Event event) {
    const config::DefaultsRule rule = config::find_defaults_rule(flag).value();
    telemetry::UnenforcedRule& entry = telemetry::unenforced_rule(operation.metrics, rule.name);
    entry.cases.add();
    if (event.message.empty() || !entry.lines.admit(event)) return;
    // Without a chosen value, the advice agrees with that of `DefaultsNotice`.
    const std::string_view advised = operation.settings.defaults_chosen ? rule.since : config::defaults_names.back();
    const std::string hint = "to enforce this rule, set `defaults: " + std::string(advised) +
                             "` for the operation or under nebis.idempotent; see docs/operate/upgrade.md";
    event.level = telemetry::Level::warn;
    event.operation = *operation.name;
    event.rule = rule.name;
    event.hint = hint;
    engine.telemetry->log->write(event);
}

}  // namespace nebis::runtime
