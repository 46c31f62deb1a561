// SPDX-License-Identifier: Apache-2.0
// The C functions for steps and abandoned requests.
#include "call_handle.hpp"
#include "runtime/attempt/step_run.hpp"
#include "runtime/context/operation_state.hpp"
#include "runtime/engine/abandoned.hpp"

namespace nebis::c {
namespace {

static_assert(payload::returned_failure_header == NEBIS_RETURNED_FAILURE_HEADER);

nebis_certainty certainty_of_step(StepState::Status status) {
    switch (status) {
        case StepState::Status::done: return NEBIS_DONE;
        case StepState::Status::refused: return NEBIS_REJECTED;
        case StepState::Status::failed: return NEBIS_NOT_EXECUTED;
        case StepState::Status::unknown: break;
    }
    return NEBIS_UNKNOWN;
}

void run_abandoned(const nebis_operation& operation, const Request& request, nebis_abandoned_callback callback,
                   void* context) {
    OwnedCall call = begin_call(operation, request);
    const auto execution = call->execution();
    if (!execution) return;
    call->is_abandoned = true;
    const AbandonedRequest described = runtime::describe_abandoned(operation.open->engine, request, *execution);
    const std::size_t count = described.steps.size();
    std::vector<ResponseView> responses(count);
    std::vector<nebis_step_state> states(count);
    std::vector<const nebis_step_state*> pointers(count);
    for (std::size_t i = 0; i < count; ++i) {
        const StepState& step = described.steps[i];
        responses[i].show(step.response);
        states[i] = {bytes_of(step.name), bytes_of(step.item), certainty_of_step(step.status), responses[i].shown,
                     static_cast<int>(step.response.tombstone)};
        pointers[i] = &states[i];
    }
    RequestView view(request);
    view.shown.saved_arguments = bytes_of(request.saved->saved.arguments);
    const nebis_abandoned abandoned{&view.shown, pointers.data(), count, described.age.count(),
                                    static_cast<int>(described.can_resume)};
    callback(context, &abandoned, call.release());
}

}  // namespace
}  // namespace nebis::c

namespace api = nebis::c;

nebis_status nebis_report_step(const nebis_call* request, uint32_t step_id, nebis_step_report report) {
    if (request && request->was_forked()) return api::forked();
    return api::guarded([&] {
        const auto execution = request ? request->execution() : std::nullopt;
        if (!execution || !execution->state()->steps)
            return api::misuse("nebis_report_step: pass the call of a request with steps whose handler is running");
        nebis::runtime::StepRun& run = *execution->state()->steps;
        const nebis::Store* const store = execution->state()->store;
        // With a single writer, the mark would wait for the transaction that waits for it.
        if (report == NEBIS_REQUEST_BEFORE_EFFECT && store && !store->traits().single_writer) {
            const auto marked = run.mark_own_effect();
            return marked ? NEBIS_OK : api::fail(marked.error());
        }
        if (report >= NEBIS_REQUEST_BEFORE_EFFECT && report <= NEBIS_REQUEST_HAD_NO_EFFECT) {
            run.set_own_effect(report != NEBIS_REQUEST_HAD_NO_EFFECT);
            return NEBIS_OK;
        }
        bool known = report == NEBIS_STEP_INTERRUPTED || report == NEBIS_REQUEST_COMMITS_NO_ROWS;
        if (report == NEBIS_STEP_INTERRUPTED) run.interrupt();
        if (report == NEBIS_REQUEST_COMMITS_NO_ROWS) run.set_commits_no_rows();
        if (report == NEBIS_STEP_WROTE_NOTHING) known = run.set_wrote_nothing(step_id);
        if (report == NEBIS_STEP_NEEDS_NO_VALUE) known = run.set_needs_no_value(step_id);
        if (report == NEBIS_STEP_UNREADABLE) known = run.stop_at_unusable_result(step_id).has_value();
        if (report == NEBIS_STEP_LOST_ROWS)
            known = run.stop_at_unusable_result(step_id, nebis::runtime::StepRun::Unusable::rows).has_value();
        return known ? NEBIS_OK : api::misuse("nebis_report_step: pass the step_id of an answer, and a known report");
    });
}

nebis_status nebis_on_abandoned(nebis_operation* operation, nebis_abandoned_callback callback, void* context) {
    if (!operation || !callback) return api::misuse("nebis_on_abandoned: an argument is null");
    return api::guarded([&] {
        operation->abandoned =
            nebis::runtime::watch_abandoned(operation->operation, [=](const nebis::Request& request) {
                api::run_abandoned(*operation, request, callback, context);
            }).value();
        return NEBIS_OK;
    });
}

nebis_status nebis_pause_abandoned(nebis_operation* operation, int paused) {
    if (!operation) return api::misuse("nebis_pause_abandoned: the operation is null");
    operation->operation.state()->abandoned.set_paused(paused != 0);
    return NEBIS_OK;
}

nebis_status nebis_begin_undo(nebis_call* call) {
    if (call && call->was_forked()) return api::forked();
    const auto execution = call && call->is_abandoned ? call->execution() : std::nullopt;
    if (!execution) return api::misuse("nebis_begin_undo: pass the call of an abandoned request, before it ends");
    execution->state()->steps->begin_undo();
    return NEBIS_OK;
}

int nebis_allow_second_run(const nebis_call* request, uint32_t step_id) {
    const auto execution = request && !request->was_forked() ? request->execution() : std::nullopt;
    return static_cast<int>(execution && execution->state()->steps &&
                            execution->state()->steps->allow_second_run(step_id));
}

int nebis_has_step_effects(const nebis_call* request) {
    const auto execution = request && !request->was_forked() ? request->execution() : std::nullopt;
    return static_cast<int>(!execution || !execution->state()->steps || execution->state()->steps->may_have_effects());
}
