// SPDX-License-Identifier: Apache-2.0
#include "runtime/reporting/questions.hpp"

#include "base/digest.hpp"
#include "base/json_writer.hpp"
#include "identify/forwarded.hpp"
#include "payload/response_size.hpp"
#include "runtime/attempt/coordinator.hpp"
#include "runtime/backend/parallel.hpp"
#include "runtime/context/own_rows.hpp"
#include "runtime/maintenance/abandoned_requests.hpp"
#include "runtime/maintenance/record_actions.hpp"
#include "runtime/reporting/json_fields.hpp"
#include "runtime/reporting/record_notes.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

constexpr std::string_view question_topic = "question";
constexpr std::int64_t question_millis = 60'000;
constexpr std::chrono::milliseconds resolver_time{3'000};
/// Limits the load on the resolver's service, and the delay of the reporter's other work.
constexpr std::size_t resolver_threads = 16;
constexpr std::chrono::milliseconds answering_time{2'000};

Resolution call_resolver(const config::OperationSettings& settings, RecordView view, Deadline deadline) {
    if (view.progress) return {};  // a resolver of code without steps cannot know how far they got
    try {
        const bool resolver_ends_hold =
            is_held(view.record) && settings.on_unknown == OnUnknown::ask && settings.outcome_resolver.object;
        if (settings.mode == Mode::hooked && !resolver_ends_hold)
            return ask_coordinator(*settings.transaction_hooks.object, view.record);
        view.record.outcome_ref = std::string(transaction_of(view.record.outcome_ref));
        OutcomeResolver& resolver = *settings.outcome_resolver.object;
        auto* const by_view = dynamic_cast<RecordResolver*>(&resolver);
        if (by_view) return by_view->resolve_record(view, deadline);
        if (!view.parent) return resolver.resolve(view.record, deadline);
        return resolver.resolve_for(view.record, {.principal = view.caller, .tenant = view.tenant}, view.key, deadline);
    } catch (...) {
        return {};
    }
}

}  // namespace

Result<std::string> answer_question(EngineContext& engine, const NoteStore& notes, const OperationState& operation,
                                    const Question& question) {
    if (!operation.settings.steps.empty())
        return ask_about_abandoned(engine, operation, question.trace_id, question.version);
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
    if (resolution.kind == Resolution::Kind::dont_know || !accepts_finding(engine, operation, record, resolution))
        return std::string("undecided");
    if (!payload::fits_setting(resolution.response, operation.settings.max_response_bytes) ||
        !payload::fits_store(resolution.response, target.store->response_limit()))
        resolution.response = {resolution.response.status, {}, {}, true};
    const auto settled = settle_record(target, record, resolution, question.reason,
                                       identify::evidence_of(operation.settings.outcome_resolver.object.get()));
    if (!settled) return settled.error();
    if (*settled && resolution.kind == Resolution::Kind::happened)
        report_recorded(operation.settings.transaction_hooks.object.get(), record.outcome_ref);
    return std::string(*settled ? audit_action(resolution.kind) : "stale");
}

Result<void> post_questions(const NoteStore& notes, std::span<const Question> questions) {
    std::vector<Note> posted;
    for (const Question& question : questions) {
        base::JsonObject json;
        json.text("operation", question.operation)
            .text("trace_id", base::to_base64url(question.trace_id))
            .number("version", question.version)
            .text("reason", question.reason);
        posted.push_back({std::string(question_topic), question.id, json.str(), question_millis});
    }
    return notes.put(std::move(posted));
}

Result<void> withdraw_questions(const NoteStore& notes, std::span<const std::string> ids) {
    std::vector<Note> expired;
    for (const std::string& id : ids) expired.push_back({std::string(question_topic), id, "{}", 0});
    return notes.put(std::move(expired));
}

Result<std::map<std::string, std::string>> answers_between(const NoteStore& notes, std::string_view first,
                                                           std::string_view last) {
    const auto found = notes.get(question_topic, first, last, 2 * max_open_questions);
    if (!found) return found.error();
    std::map<std::string, std::string> answers;
    for (const Note& note : *found)
        if (std::string answer = note_json::text(note_json::parse(note.text), "answer"); !answer.empty())
            answers[note.name] = std::move(answer);
    return answers;
}

Result<std::string> answer_to(const NoteStore& notes, const Question& question) {
    const auto text = notes.text(question_topic, question.id);
    if (!text) return text.error();
    return note_json::text(note_json::parse(*text), "answer");
}

Result<void> answer_questions(EngineContext& engine, const NoteStore& notes,
                              const std::function<std::shared_ptr<OperationState>(std::string_view)>& find) {
    const auto open = notes.starting_with(question_topic, {}, max_open_questions);
    if (!open) return open.error();
    std::vector<std::pair<Question, std::shared_ptr<OperationState>>> ours;
    for (const Note& note : *open) {
        const auto json = note_json::parse(note.text);
        Question question{note.name,
                          note_json::text(json, "operation"),
                          {},
                          note_json::count(json, "version"),
                          note_json::text(json, "reason")};
        const auto operation = find(question.operation);
        if (operation && operation->answers_questions() &&
            base::from_base64url(note_json::text(json, "trace_id"), question.trace_id))
            ours.emplace_back(std::move(question), operation);
    }
    std::vector<Result<std::string>> answers(ours.size(), std::string());
    const auto until = std::chrono::steady_clock::now() + answering_time;
    for_each_in_parallel(ours.size(), resolver_threads, [&](std::size_t i) {
        if (!engine.drain.closed() && std::chrono::steady_clock::now() < until)
            answers[i] = answer_question(engine, notes, *ours[i].second, ours[i].first);
    });
    std::vector<Note> replies;
    Result<void> asked;
    for (std::size_t i = 0; i < ours.size(); ++i) {
        if (!answers[i])
            asked = answers[i].error();
        else if (!answers[i]->empty())
            replies.push_back({std::string(question_topic), ours[i].first.id,
                               base::JsonObject().text("answer", *answers[i]).str(), question_millis});
    }
    const auto written = notes.put(std::move(replies));
    return written ? asked : written;
}

}  // namespace nebis::runtime
