// SPDX-License-Identifier: Apache-2.0
#include "runtime/reporting/questions.hpp"

#include "base/digest.hpp"
#include "base/json_writer.hpp"
#include "payload/response_size.hpp"
#include "runtime/attempt/coordinator.hpp"
#include "runtime/maintenance/record_actions.hpp"
#include "runtime/reporting/json_fields.hpp"
#include "runtime/reporting/record_notes.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

constexpr std::string_view question_topic = "question";
constexpr std::int64_t question_millis = 60'000;
constexpr std::chrono::milliseconds resolver_time{3'000};

Resolution call_resolver(const config::OperationSettings& settings, const RecordView& view, Deadline deadline) {
    try {
        if (settings.mode == Mode::hooked) return ask_coordinator(*settings.transaction_hooks.object, view.record);
        OutcomeResolver& resolver = *settings.outcome_resolver.object;
        auto* const by_view = dynamic_cast<RecordResolver*>(&resolver);
        return by_view ? by_view->resolve_record(view, deadline) : resolver.resolve(view.record, deadline);
    } catch (...) {
        return {};
    }
}

/// Returns an empty text if another instance is asking the resolver.
Result<std::string> answer_question(EngineContext& engine, const NoteStore& notes, const OperationState& operation,
                                    const Question& question) {
    const auto target = RecordTarget::of(engine, operation, question.trace_id);
    auto found = find_record(*target.store, target.trace_id);
    if (!found) return std::move(found).error();
    if (!*found || (*found)->version != question.version) return std::string("stale");
    // If another instance has settled it for this question, that one writes the answer.
    if ((*found)->status != RecordStatus::unknown) return std::string();
    const auto view = std::make_shared<RecordView>(view_of(**std::move(found)));
    const Record& record = view->record;
    add_cause(&notes, *view);

    const Deadline deadline = std::chrono::steady_clock::now() + resolver_time;
    const RenewRequest reserve{record.trace_id, record.version, record.owner, resolver_time.count(), true};
    const auto reserved = run_job<RenewOutcome>(*target.store, std::make_shared<StoreJob>(reserve, deadline, view));
    if (!reserved) return reserved.error();
    if (reserved->kind != RenewOutcome::Kind::renewed) return std::string();

    Resolution resolution = call_resolver(operation.settings, *view, deadline);
    if (resolution.kind == Resolution::Kind::dont_know) return std::string("undecided");
    if (!payload::fits_setting(resolution.response, operation.settings.max_response_bytes) ||
        !payload::fits_store(resolution.response, target.store->response_limit()))
        resolution.response = {resolution.response.status, {}, {}, true};
    const auto settled = settle_record(target, record, resolution, question.reason);
    if (!settled) return settled.error();
    if (*settled && resolution.kind == Resolution::Kind::happened)
        report_recorded(operation.settings.transaction_hooks.object.get(), record.outcome_ref);
    return std::string(*settled ? audit_action(resolution.kind) : "stale");
}

}  // namespace

Result<void> post_question(const NoteStore& notes, const Question& question) {
    base::JsonObject json;
    json.text("operation", question.operation)
        .text("trace_id", base::to_base64url(question.trace_id))
        .number("version", question.version)
        .text("reason", question.reason);
    return notes.put({{std::string(question_topic), question.id, json.str(), question_millis}});
}

Result<std::string> answer_to(const NoteStore& notes, const Question& question) {
    const auto text = notes.text(question_topic, question.id);
    if (!text) return text.error();
    return note_json::text(note_json::parse(*text), "answer");
}

Result<void> answer_questions(EngineContext& engine, const NoteStore& notes,
                              const std::function<std::shared_ptr<OperationState>(std::string_view)>& find) {
    const auto open = notes.starting_with(question_topic, {}, 200);
    if (!open) return open.error();
    for (const Note& note : *open) {
        const auto json = note_json::parse(note.text);
        Question question{note.name,
                          note_json::text(json, "operation"),
                          {},
                          note_json::count(json, "version"),
                          note_json::text(json, "reason")};
        const auto operation = find(question.operation);
        if (!operation || !operation->rules.resolver || engine.drain.closed() ||
            !base::from_base64url(note_json::text(json, "trace_id"), question.trace_id))
            continue;
        const auto answer = answer_question(engine, notes, *operation, question);
        if (!answer) return answer.error();
        if (answer->empty()) continue;
        const std::string text = base::JsonObject().text("answer", *answer).str();
        if (auto written = notes.put({{std::string(question_topic), note.name, text, question_millis}}); !written)
            return written;
    }
    return {};
}

}  // namespace nebis::runtime
