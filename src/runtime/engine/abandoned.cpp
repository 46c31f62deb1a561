// SPDX-License-Identifier: Apache-2.0
#include "runtime/engine/abandoned.hpp"

#include "base/exception_info.hpp"
#include "runtime/attempt/step_run.hpp"
#include "runtime/engine/core.hpp"
#include "telemetry/telemetry.hpp"

#include <algorithm>

namespace nebis {
namespace {

StepState::Status abandoned_status(const payload::JournalEntry& entry) {
    using State = payload::JournalEntry::State;
    switch (entry.state) {
        case State::finished: return StepState::Status::done;
        case State::refused: return StepState::Status::refused;
        case State::started: return StepState::Status::unknown;
        default: return StepState::Status::failed;
    }
}

/// An exception must not end the request, whatever the operation lists as final.
AbandonedAction ask_callback(const AbandonedCallback& callback, const AbandonedRequest& request, bool shows_text) {
    try {
        return callback(request);
    } catch (const std::exception& failure) {
        request.undo();
        const std::string text = "the callback for abandoned requests threw " + base::type_name(typeid(failure));
        if (shows_text) throw std::runtime_error(text + ": " + failure.what());
        throw base::Own<std::runtime_error>(text);
    }
}

}  // namespace

const StepState* AbandonedRequest::find(std::string_view name, std::string_view item) const noexcept {
    const auto found =
        std::ranges::find_if(steps, [&](const auto& one) { return one.name == name && one.item == item; });
    return found == steps.end() ? nullptr : &*found;
}

bool AbandonedRequest::is_done(std::string_view name, std::string_view item) const noexcept {
    return std::ranges::any_of(steps, [&](const StepState& step) {
        return step.name == name && (item.empty() || step.item == item) && step.status == StepState::Status::done;
    });
}

const Execution& AbandonedRequest::undo() const {
    execution.state()->steps->begin_undo();
    return execution;
}

AbandonedWatch::~AbandonedWatch() {
    if (runner_) runner_->close();
}

void detail::save_arguments(Request& request, std::string arguments) {
    request.saved = std::make_shared<const runtime::SavedCall>(runtime::SavedCall{{.arguments = std::move(arguments)}});
}

std::string_view detail::saved_arguments(const Request& request) noexcept {
    return request.saved ? request.saved->saved.arguments : std::string_view();
}

Result<AbandonedWatch> runtime::watch_abandoned(const Operation& operation, AbandonedRunner::Run run) {
    OperationState& state = *operation.state();
    const auto refuse = [&](const char* why, const char* hint) {
        return Error(ErrorKind::misconfigured,
                     "operation '" + *state.name + "' cannot get a callback for abandoned requests, because " + why, {},
                     hint);
    };
    if (state.settings.steps.empty()) return refuse("it has no steps", "list its steps, or give it a resolver");
    if (!state.abandoned.open(std::move(run))) return refuse("it has one", "register only one");
    state.note_is_outdated = true;
    return AbandonedWatch({operation.state(), &state.abandoned});
}

AbandonedRequest runtime::describe_abandoned(const Engine& engine, const Request& request, const Execution& execution) {
    const StepRun& run = *execution.state()->steps;
    const Record& record = *abandoned_record(&request);
    AbandonedRequest described{
        request, execution, {}, std::chrono::milliseconds(record.now - record.create_time), run.may_resume()};
    for (auto& [entry, found] : run.earlier_steps()) {
        if (payload::is_spilled(found.response))
            found.response = engine.core()->context()->answer_files.whole(found.response);
        auto status = found.lost ? StepState::Status::unknown : abandoned_status(entry);
        if (found.undone && !found.lost) status = StepState::Status::failed;  // or the callback would undo it again
        described.steps.push_back({std::move(entry.name), std::move(entry.item), status, std::move(found.response)});
    }
    return described;
}

AbandonedWatch on_abandoned(const Engine& engine, const Operation& operation, Handler handler,
                            AbandonedCallback callback) {
    return detail::on_abandoned_with(
        engine, operation, handler.runner(), [handler](const Request&) { return handler; }, std::move(callback));
}

AbandonedWatch detail::on_abandoned_with(const Engine& engine, const Operation& operation,
                                         std::shared_ptr<TransactionRunner> runner,
                                         std::function<Handler(const Request&)> handler_for,
                                         AbandonedCallback callback) {
    // It returns only if the handler is to run.
    const auto decide = [engine, handler_for = std::move(handler_for), callback = std::move(callback)](
                            const Request& request, const Execution& execution) {
        const AbandonedRequest abandoned = runtime::describe_abandoned(engine, request, execution);
        const AbandonedAction action = ask_callback(callback, abandoned, telemetry::log_of(engine).exception_text);
        if (action == AbandonedAction::resume && execution.state()->steps->may_resume()) return handler_for(request);
        abandoned.undo();
        if (action == AbandonedAction::end) throw Rejected("The request was not finished, and has been cancelled.");
        if (action == AbandonedAction::wait) throw runtime::CallbackWaits();
        throw base::Own<std::runtime_error>("the callback has asked to resume a request that cannot resume");
    };
    const auto in_transaction = [decide](const Request& request, void* transaction, Execution& execution) {
        return decide(request, execution).in_transaction()(request, transaction, execution);
    };
    const auto plain = [decide](const Request& request, Execution execution, const Completion& completion) {
        const Handler own = decide(request, execution);
        own.later() ? own.later()(request, execution, completion)
                    : completion.answer(own.blocking()(request, execution));
    };
    const Handler deciding = runner ? Handler::atomic(std::move(runner), in_transaction) : Handler::later(plain);
    return runtime::watch_abandoned(operation,
                                    [=](const Request& request) { engine.run(operation, request, deciding); })
        .value();
}

}  // namespace nebis
