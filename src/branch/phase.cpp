// SPDX-License-Identifier: Apache-2.0
#include "branch/phase.hpp"

#include "branch/branch_request.hpp"
#include "runtime/context/operation_state.hpp"

namespace nebis::branch {
namespace {

using State = PhaseState::Kind;

/// Returns the setting that a branch needs and does not have; empty if all are safe.
std::string_view needed_setting(const config::OperationSettings& settings, bool may_repeat) {
    if (settings.mode != Mode::execute && settings.mode != Mode::atomic) return "`mode: execute` or `mode: atomic`";
    if (settings.key != header(key_header)) return "its own key rule; remove the configured one";
    if (settings.enforcement != Enforcement::enforce) return "`enforcement: enforce` and `enabled: true`";
    if (settings.on_store_failure != OnStoreFailure::deny) return "`on-store-failure: deny`";
    if (settings.on_finished != OnFinished::replay) return "`on-finished: replay`";
    if (settings.compare != Compare::key) return "`compare: key`";
    if (may_repeat || settings.mode == Mode::atomic) return {};
    // A cancel would take over the record of a try that may have reserved something, and release nothing.
    if (settings.on_unknown == OnUnknown::retry) return "an atomic body, `on-unknown: hold` or `on-unknown: ask`";
    if (settings.unknown_retention) return "an atomic body, or no limit on the retention of unknown outcomes";
    return {};
}

PhaseState finished(bool rejected, Response response) {
    if (rejected) return {State::rejected, std::move(response.body)};
    return {response.status == cancelled_status ? State::cancelled : State::done, std::move(response.body)};
}

}  // namespace

Result<Phase> Phase::open(const Engine& engine, Policy policy, Handler handler, bool may_repeat) {
    policy.key = header(key_header);
    policy.key_generator = nullptr;
    policy.key_required = true;
    policy.scope = Scope::shared;
    policy.compare = Compare::key;
    policy.enforcement = Enforcement::enforce;
    policy.on_store_failure = OnStoreFailure::deny;
    policy.on_finished = OnFinished::replay;
    policy.on_duplicate = OnDuplicate::refuse;
    if (!policy.mode) policy.mode = handler.runner() ? Mode::atomic : Mode::execute;
    if (!policy.retention) policy.retention = std::chrono::hours(7 * 24);
    auto operation = engine.operation(policy, handler);
    if (!operation) return std::move(operation).error();
    if (const auto needed = needed_setting(operation->state()->settings, may_repeat); !needed.empty())
        return Error(ErrorKind::misconfigured, "operation '" + policy.operation + "' is not safe for a branch", {},
                     "it needs " + std::string(needed));
    return Phase(engine, *std::move(operation), std::move(handler));
}

PhaseState Phase::cancel(const Request& request) const {
    const auto marker = [](auto&&...) { return Response{cancelled_status, {}, "cancelled"}; };
    const Handler handler = handler_.runner() ? Handler::atomic(handler_.runner(), marker) : Handler(marker);
    PhaseState state = run(request, handler);
    // The payload is only for an outcome resolver. A try with an invalid one never ran, and must still be cancelled.
    return state.kind == State::invalid ? run(without_payload(request), handler) : state;
}

PhaseState Phase::run(const Request& request, const Handler& handler) const {
    Answer answer = engine_.run(operation_, request, handler);
    if (answer.unprotected) return {State::unavailable, "the branch's records are switched off"};
    switch (answer.outcome) {
        case Outcome::fresh:
        case Outcome::replayed:
            if (answer.failure && !answer.rejected) return {State::unavailable, "the branch failed; see its log"};
            if (!answer.recorded) return {State::in_progress, "the result is not yet stored"};
            // A result from another thread of this process may not be stored yet.
            return answer.joined ? read(request) : finished(answer.rejected, std::move(answer.response));
        case Outcome::in_progress:
        case Outcome::fenced_off: return {State::in_progress, "another call is running"};
        case Outcome::outcome_unknown: return {State::in_progress, "the outcome of an earlier call is unknown"};
        default: break;
    }
    const bool invalid =
        answer.outcome == Outcome::refused && answer.error && answer.error->kind() == ErrorKind::rejected_input;
    return {invalid ? State::invalid : State::unavailable,
            answer.error ? answer.error->message() : std::string(to_string(answer.outcome))};
}

PhaseState Phase::read(const Request& request) const {
    auto found = engine_.inspect(operation_, without_payload(request));
    if (!found) return {State::unavailable, found.error().message()};
    if (!*found || (*found)->status == RecordStatus::fail) return {State::absent};
    const Record& record = **found;
    if (!is_terminal(record.status)) return {State::in_progress, "another call is running, or its outcome is unknown"};
    if (!record.response) return {State::unavailable, "the record has lost its response"};
    return finished(record.status == RecordStatus::rejected, *record.response);
}

}  // namespace nebis::branch
