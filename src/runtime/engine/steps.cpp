// SPDX-License-Identifier: Apache-2.0
// The functions of nebis/step.hpp.
#include "nebis/step.hpp"
#include "runtime/attempt/step_run.hpp"
#include "runtime/engine/core.hpp"

namespace nebis {

Request step_request(const Execution& parent, std::string item) {
    return {.step = std::make_shared<const runtime::StepCall>(runtime::StepCall{parent.state(), std::move(item)})};
}

Request detail::step_request_with(const runtime::StepCall& call, StepArguments arguments) {
    return {.step = std::make_shared<const runtime::StepCall>(
                runtime::StepCall{call.parent, call.item, std::move(arguments.bytes), arguments.partial, true})};
}

void detail::report_unreadable_value(const runtime::StepCall& call, Answer& answer) noexcept {
    runtime::StepRun& run = *call.parent->steps;
    if (answer.outcome == Outcome::unavailable) return run.interrupt();  // memory ran out
    try {
        if (run.allow_second_run(answer.step_id)) {
            answer.error = Error(ErrorKind::unavailable, "the step must run again").with_code(second_run_code);
        } else if (auto stopped = run.stop_at_unusable_result(answer.step_id)) {
            answer.message = stopped->message();
            answer.error = std::move(stopped);
        }
    } catch (const std::bad_alloc&) {
        run.interrupt();
    }
}

Result<Operation> Engine::step_operation(const Policy& parent, Policy policy, const TransactionRunner* runner) const {
    policy.operation = parent.operation + "." + policy.operation;
    policy.step_of = std::make_shared<const Policy>(parent);
    return operation(policy, runner, {});
}

Result<void> fakes::fail_step(const Engine& engine, std::string_view step, StepFault fault) {
    const auto found = engine.core()->registry().find(step);
    if (!found || found->settings.parent.empty())
        return Error(ErrorKind::misconfigured, "there is no step '" + std::string(step) + "'", {},
                     "write <parent>.<step>, and register the step first");
    found->next_fault = fault;
    return {};
}

}  // namespace nebis
