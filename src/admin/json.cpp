// SPDX-License-Identifier: Apache-2.0
// The JSON of the admin API and of `-o json`.
#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "base/input/utf8.hpp"
#include "base/json_writer.hpp"
#include "identify/forwarded.hpp"
#include "nebis/admin.hpp"

#include <algorithm>

namespace nebis {
namespace {

using base::JsonObject;

std::string status_word(RecordStatus status) {
    std::string word(to_string(status));
    std::ranges::transform(word, word.begin(), base::lower);
    return word;
}

std::string text_or_null(bool known, std::string_view text) { return known ? base::json_string(text) : "null"; }

void add_body(JsonObject& json, std::string_view body) {
    constexpr std::size_t max_bytes = 1 << 20;
    const bool is_text = base::valid_text(body) == body;
    std::string shown = is_text ? base::valid_text(body, max_bytes) : base::to_base64url(body.substr(0, max_bytes));
    if (!is_text) {
        std::ranges::replace(shown, '-', '+');
        std::ranges::replace(shown, '_', '/');
        shown.append((4 - shown.size() % 4) % 4, '=');
    }
    json.text("body", shown).text("encoding", is_text ? "text" : "base64").flag("truncated", body.size() > max_bytes);
}

std::string response_json(const std::optional<Response>& response, bool bodies) {
    if (!response) return "null";
    JsonObject json;
    json.number("status", response->status)
        .number("bytes", response->body.size())
        .flag("tombstone", response->tombstone);
    if (!bodies) return json.str();
    json.array("headers", response->headers, [](const Header& header) {
        return JsonObject().text("name", header.name).text("value", header.value).str();
    });
    add_body(json, response->body);
    return json.str();
}

std::string request_json(const std::string& body, bool bodies) {
    if (body.empty()) return "null";
    JsonObject json;
    json.number("bytes", body.size());
    if (bodies) add_body(json, body);
    return json.str();
}

std::string cause_json(const std::optional<UnknownCause>& cause) {
    if (!cause) return "null";
    return JsonObject()
        .text("kind", cause->kind)
        .text("summary", cause->summary())
        .text("exception_type", cause->exception_type)
        .text("detail", cause->detail)
        .text("request_id", cause->request_id)
        .text("method", cause->method)
        .text("path", cause->path)
        .str();
}

std::string step_json(const StepView& step) {
    const bool started = !step.record_id.empty();
    return JsonObject()
        .text("name", step.name)
        .text("item", step.item)
        .raw("id", text_or_null(started, step.record_id))
        .raw("status", text_or_null(started, status_word(step.status)))
        .flag("awaits_outcome", step.awaits_outcome)
        .number("attempts", step.attempts)
        .raw("created", text_or_null(started, format_time(step.create_time)))
        .raw("updated", text_or_null(started, format_time(step.update_time)))
        .flag("started", started || step.started)
        .flag("may_have_effect", step.may_have_effect)
        .flag("failure_is_final", step.failure_is_final)
        .raw("difference", text_or_null(!step.difference.empty(), step.difference))
        .str();
}

std::string progress_json(const std::optional<RequestProgress>& progress) {
    if (!progress) return "null";
    return JsonObject()
        .flag("unfinished", progress->unfinished)
        .flag("resumable", progress->resumable)
        .text("resume_until", format_time(progress->resume_until))
        .array("steps", progress->steps, step_json)
        .flag("truncated", progress->truncated)
        .flag("has_time_limit", progress->has_time_limit)
        .flag("stopped", progress->stopped)
        .text("stop_reason", progress->stop_reason)
        .flag("has_difference", progress->has_difference)
        .flag("undoing", progress->undoing)
        .flag("purge_changes_keys", progress->purge_changes_keys)
        .array("refused_undos", progress->refused_undos, [](const std::string& id) { return base::json_string(id); })
        .str();
}

std::string standing_json(const RecordView& view) {
    if (!view.standing) return "null";
    const auto effect_json = [](const StandingEffects::Effect& effect) {
        return JsonObject().text("step", effect.step).text("item", effect.item).text("key", effect.key).str();
    };
    return JsonObject()
        .flag("open", view.awaits_acknowledgement())
        .text("request", view.standing->record_id)
        .number("count", view.standing->count)
        .array("effects", view.standing->effects, effect_json)
        .str();
}

std::string parent_json(const std::optional<StepParent>& parent) {
    if (!parent) return "null";
    return JsonObject()
        .text("id", parent->record_id)
        .text("item", parent->item)
        .flag("correctable", parent->correctable)
        .raw("key", text_or_null(!parent->key.empty(), parent->key))
        .raw("operation", text_or_null(!parent->operation.empty(), parent->operation))
        .flag("open", parent->is_open)
        .str();
}

std::string return_value_json(const std::optional<ReturnValue>& value) {
    if (!value) return "null";
    return JsonObject()
        .flag("void", value->is_void)
        .text("shape", value->shape)
        .flag("has_status", value->has_status)
        .array("refusal_types", value->refusal_types, base::json_string)
        .str();
}

std::string with_counts(JsonObject json, const RequestCounts& counts) {
    return json.number("requests", counts.requests())
        .number("fresh", counts.fresh)
        .number("replays", counts.replays)
        .number("in_progress", counts.in_progress)
        .number("mismatches", counts.mismatches)
        .number("unknown", counts.unknown)
        .number("other", counts.other)
        .number("duplicates", counts.duplicates())
        .decimal("duplicate_rate", counts.duplicate_rate())
        .str();
}

std::string lease_json(const LeaseAdvice& lease) {
    using Verdict = LeaseAdvice::Verdict;
    const bool measured = lease.verdict != Verdict::too_few, above = lease.p99 == LeaseAdvice::above_all;
    return JsonObject()
        .number("millis", lease.lease.count())
        .text("verdict", !measured                        ? "too-few"
                         : lease.verdict == Verdict::fits ? "fits"
                                                          : "too-short")
        .number("attempts", lease.attempts)
        .raw("p99_millis", measured && !above ? std::to_string(lease.p99.count()) : "null")
        .flag("p99_above_10s", above)
        .raw("advised_millis", measured ? std::to_string(lease.advised.count()) : "null")
        .str();
}

}  // namespace

std::string UnknownCause::summary() const {
    if (kind == "exception" && !exception_type.empty()) return "The handler threw " + exception_type + ".";
    if (kind == "upstream-failure") return "The upstream failed after the request was sent.";
    if (kind == "lost-owner") return "The instance stopped renewing its lease: it crashed, hung or lost the store.";
    return "The attempt ended without a known outcome. Its instance's log has the cause.";
}

std::string to_json(std::string_view text) { return base::json_string(text); }

std::string to_json(const RecordView& view, bool bodies) {
    const Record& record = view.record;
    JsonObject fields;
    for (const Header& field : view.fields) fields.text(field.name, field.value);
    // Details that cannot be read may name another key, and a gateway sends none.
    const bool has_provider_key = !record.provider_key.empty() && view.bodies_error.empty() && view.forwarded.empty();
    const std::string receipt(identify::forwarded_value(view.forwarded, identify::forwarded_receipt));
    return JsonObject()
        .text("id", view.id)
        .text("operation", record.operation)
        .text("status", status_word(record.status))
        .number("version", record.version)
        .number("attempts", record.attempts)
        .raw("key", text_or_null(view.readable || !view.key.empty(), view.key))
        .raw("caller", text_or_null(view.readable, view.caller))
        .raw("tenant", text_or_null(view.readable, view.tenant))
        .raw("method", text_or_null(!view.method.empty(), view.method))
        .raw("path", text_or_null(!view.path.empty(), view.path))
        .raw("request_id", text_or_null(!view.request_id.empty(), view.request_id))
        .raw("fields", fields.str())
        .raw("response_status", view.response_status ? std::to_string(*view.response_status) : "null")
        .text("created", format_time(record.create_time))
        .text("updated", format_time(record.update_time))
        .text("expires", format_time(record.expire_time))
        .raw("lease_expires",
             text_or_null(record.status == RecordStatus::processing, format_time(record.lease_expire_time)))
        .number("age_millis", std::max<StoreMillis>(0, record.now - record.create_time))
        .text("instance", record.instance)
        .text("outcome_ref", record.outcome_ref)
        .raw("receipt", text_or_null(!receipt.empty(), receipt))
        .text("request_hash", base::to_hex(record.request_hash.digest).substr(0, 32))  // the rest may hash a credential
        .text("data_source", view.data_source)
        .text("table", view.table)
        .flag("archived", view.archived)
        .flag("has_resolver", view.has_resolver)
        .flag("awaits_outcome", view.awaits_outcome)
        .flag("has_server_error", view.has_server_error())
        .flag("correctable", view.correctable)
        .flag("rows_missing", view.rows_missing)
        .raw("provider_key", text_or_null(has_provider_key, record.provider_key))
        .raw("return_value", return_value_json(view.return_value))
        .raw("progress", progress_json(view.progress))
        .raw("parent", parent_json(view.parent))
        .raw("standing", standing_json(view))
        .raw("cause", cause_json(view.cause))
        .raw("response", response_json(record.response, bodies))
        .raw("request", request_json(record.request_body, bodies))
        .text("bodies_error", view.bodies_error)
        .str();
}

std::string_view to_string(ActionResult::EarlierTry earlier) noexcept {
    using enum ActionResult::EarlierTry;
    return earlier == applied ? "applied" : earlier == uncertain ? "uncertain" : "none";
}

std::string to_json(const ActionResult& result) {
    constexpr const char* words[] = {"done", "stale", "undecided", "queued"};
    return JsonObject()
        .text("result", words[static_cast<int>(result.kind)])
        .raw("record", result.current ? to_json(*result.current) : "null")
        .number("cached_for_millis", result.cached_for.count())
        .text("earlier_try", to_string(result.earlier_try))
        .str();
}

std::string to_json(const AuditEntry& entry) {
    return JsonObject()
        .text("id", entry.id)
        .text("time", format_time(entry.time))
        .text("actor", entry.actor)
        .text("source", entry.source)
        .text("action", entry.action)
        .text("operation", entry.operation)
        .text("record_id", entry.record_id)
        .number("version", entry.version)
        .text("reason", entry.reason)
        .text("result", entry.result)
        .text("detail", entry.detail)
        .str();
}

std::string to_json(const Stats& stats) {
    const auto point = [](const Stats::Point& one) {
        return with_counts(JsonObject().text("time", format_time(one.time)), one.counts);
    };
    const auto operation = [](const Stats::OperationCounts& one) {
        return with_counts(JsonObject().text("operation", one.operation), one.counts);
    };
    const auto duplicates = [](const auto& one) {
        return JsonObject()
            .text("operation", one.operation)
            .text("caller", one.caller)
            .number("duplicates", one.duplicates);
    };
    const auto key = [&](const Stats::Key& one) {
        return duplicates(one)
            .text("record_id", one.record_id)
            .raw("key", text_or_null(!one.key.empty(), one.key))
            .str();
    };
    const auto anomaly = [](const Anomaly& one) {
        return JsonObject()
            .text("kind", one.kind == Anomaly::Kind::jumped ? "jumped" : "vanished")
            .text("operation", one.operation)
            .decimal("rate", one.rate)
            .decimal("usual_rate", one.usual_rate)
            .str();
    };
    return JsonObject()
        .text("from", format_time(stats.from))
        .text("to", format_time(stats.to))
        .number("step_millis", stats.step.count())
        .raw("totals", with_counts({}, stats.totals))
        .array("series", stats.series, point)
        .array("operations", stats.operations, operation)
        .array("callers", stats.callers, [&](const Stats::Caller& one) { return duplicates(one).str(); })
        .array("keys", stats.keys, key)
        .array("anomalies", stats.anomalies, anomaly)
        .array("observed", stats.observed,
               [](const Stats::Observed& one) {
                   return JsonObject()
                       .text("operation", one.operation)
                       .text("would", one.would)
                       .number("requests", one.requests)
                       .str();
               })
        .flag("truncated", stats.truncated)
        .str();
}

std::string to_json(const OperationInfo& operation) {
    return JsonObject()
        .text("name", operation.name)
        .text("key_rule", operation.key_rule)
        .text("mode", operation.mode)
        .text("enforcement", operation.enforcement)
        .text("on_unknown", operation.on_unknown)
        .number("retention_millis", operation.retention.count())
        .flag("has_resolver", operation.has_resolver)
        .array("tables", operation.tables, base::json_string)
        .array("warnings", operation.warnings, base::json_string)
        .raw("counts", with_counts({}, operation.counts))
        .raw("lease", lease_json(operation.lease))
        .str();
}

std::string to_json(const FleetStatus& status) {
    const auto backend = [](const FleetStatus::Backend& one) {
        return JsonObject()
            .text("name", one.name)
            .text("driver", one.driver)
            .text("kind", one.is_lock ? "lock" : "store")
            .flag("available", one.error.empty())
            .text("error", one.error)
            .decimal("latency_millis", static_cast<double>(one.latency.count()) / 1e3)
            .flag("needs_migration", one.needs_migration)
            .str();
    };
    const auto open = [](const Backlog::Open& one) {
        return JsonObject()
            .text("operation", one.operation)
            .text("status", status_word(one.status))
            .number("records", one.records)
            .number("oldest_millis", one.oldest_millis)
            .str();
    };
    std::size_t unknown = 0, processing = 0;
    for (const Backlog::Open& one : status.open)
        (one.status == RecordStatus::unknown ? unknown : processing) += one.records;
    return JsonObject()
        .text("now", format_time(status.now))
        .array("backends", status.backends, backend)
        .array("open", status.open, open)
        .array("abandoned", status.abandoned, open)
        .array("unfinished", status.unfinished, open)
        .array("standing", status.standing, open)
        .array("problems", status.problems, open)
        .number("unknown", unknown)
        .number("processing", processing)
        .number("count_limit", BacklogCensus::most_rows)
        .str();
}

}  // namespace nebis
