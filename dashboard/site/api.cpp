// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/api.hpp"

#include "base/ascii.hpp"
#include "dashboard/site/audit_actions.hpp"
#include "dashboard/site/bulk_api.hpp"
#include "dashboard/site/problem.hpp"
#include "dashboard/site/record_filter.hpp"
#include "nebis/version.hpp"
#include "telemetry/telemetry.hpp"

#include <algorithm>
#include <array>

namespace nebis::dashboard {
namespace {

constexpr std::string_view openapi_text =
#include "openapi.inc"
    ;

constexpr std::size_t max_audit_text_bytes = 1'024;

/// Returns the text in lower case, or nothing unless it has exactly that many hexadecimal digits.
std::optional<std::string> hex_id(std::string_view text, std::size_t digits) {
    if (text.size() != digits || std::ranges::any_of(text, [](char c) { return base::hex_value(c) < 0; }))
        return std::nullopt;
    std::string id(text);
    std::ranges::transform(id, id.begin(), base::lower);
    return id;
}

std::string hex_parameter(const Input& input, std::string_view name, std::size_t digits) {
    if (!input.has(name)) return {};
    auto id = hex_id(input.text(name, max_name_bytes), digits);
    if (!id) refuse_parameter(name, "must be " + std::to_string(digits) + " hexadecimal digits");
    return *std::move(id);
}

std::string record_id_of(const ApiCall& call) {
    auto id = hex_id(call.id, 16);
    if (!id)
        refuse(404, "record-not-found", "a record's id has 16 hexadecimal digits",
               "to find a record by its key or request id, use the search");
    return *std::move(id);
}

std::string string_or_null(const std::string& text) { return text.empty() ? "null" : base::json_string(text); }

base::JsonObject page_json(const RecordPage& page) {
    return base::JsonObject().raw("records", to_json(page.records)).raw("next", string_or_null(page.next));
}

std::string serve_session(const ApiCall& call) {
    constexpr std::array logins{"none", "password", "header"};
    const Visitor& visitor = call.visitor;
    return base::JsonObject()
        .raw("user", string_or_null(visitor.user))
        .text("role", visitor.may_act ? "operator" : "viewer")
        .flag("bodies", visitor.may_read_bodies)
        .text("login", logins.at(static_cast<std::size_t>(visitor.login)))
        .flag("analysis", call.settings.analysis)
        .text("version", version())
        .str();
}

std::string serve_status(const ApiCall& call) { return to_json(call.admin.status()); }

std::string serve_stats(const ApiCall& call) {
    const std::string range = call.input.has("range") ? call.input.text("range", max_name_bytes) : "1h";
    const std::string operation = call.input.text("operation", max_name_bytes);
    return to_json(call.admin.stats(parsed("range", parse_time_range(range)), operation).value());
}

std::string serve_operations(const ApiCall& call) {
    return base::JsonObject().raw("operations", to_json(call.admin.operations().value())).str();
}

std::string serve_records(const ApiCall& call) {
    return page_json(call.admin.list(record_filter_of(call.input)).value()).str();
}

std::string serve_count(const ApiCall& call) {
    const RecordCount count = call.admin.count(record_filter_of(call.input)).value();
    return base::JsonObject().number("records", count.records).flag("complete", count.complete).str();
}

std::string serve_search(const ApiCall& call) {
    const std::string text = call.input.text("text", max_search_bytes);
    if (text.empty())
        refuse_parameter("text", "is missing", "send a key, a business field, a request id or a record id");
    const RecordPage page = call.admin.search(text, call.input.text("cursor", max_cursor_bytes)).value();
    return page_json(page).number("scanned", page.scanned).flag("truncated", page.truncated).str();
}

std::string serve_record(const ApiCall& call) {
    const bool bodies = call.input.flag("bodies");
    if (bodies && !call.visitor.may_read_bodies)
        refuse(403, "forbidden", "stored requests and responses are hidden",
               call.visitor.login == Login::none ? "set dashboard.show-bodies: true"
                                                 : "add the user to dashboard.body-readers");
    const RecordView view = call.admin.show(record_id_of(call)).value();
    if (bodies) {
        const std::string reader = call.visitor.actor() + " at " + call.client;
        telemetry::log_of(call.admin.engine())
            .log.write({.message = "the bodies of a record were shown",
                        .operation = view.record.operation,
                        .key_hash = view.id,
                        .detail = reader});
    }
    return to_json(view, bodies);
}

std::string serve_audit(const ApiCall& call) {
    const std::size_t limit = call.input.number("limit", 1, 500).value_or(default_page_size);
    const AuditQuery query{hex_parameter(call.input, "record", 16), hex_parameter(call.input, "cursor", 32), limit + 1};
    auto entries = call.admin.audit(query).value();
    const bool more = entries.size() > limit;
    if (more) entries.resize(limit);
    return base::JsonObject()
        .raw("entries", to_json(entries))
        .raw("next", string_or_null(more ? entries.back().id : ""))
        .str();
}

std::string audit_action_json(const AuditAction& action) {
    const auto tally = [](const std::map<std::string, std::size_t>& counts) {
        base::JsonObject json;
        for (const auto& [name, count] : counts) json.number(name, count);
        return json.str();
    };
    return base::JsonObject()
        .raw("newest", to_json(action.newest))
        .text("oldest_id", action.oldest_id)
        .number("entries", action.entries)
        .raw("actions", tally(action.actions))
        .raw("results", tally(action.results))
        .str();
}

std::string serve_audit_actions(const ApiCall& call) {
    const AuditFilter filter{call.input.text("text", max_audit_text_bytes), call.input.word("action"),
                             hex_parameter(call.input, "cursor", 32),
                             call.input.number("limit", 1, 500).value_or(default_page_size)};
    const auto page = audit_actions(call.admin, filter).value();
    return base::JsonObject()
        .array("actions", page.actions, audit_action_json)
        .raw("next", string_or_null(page.next))
        .str();
}

Action action_of(const ApiCall& call, std::optional<RecordStatus> seen_status = {}) {
    call.input.require("version", "send the version of the record as you saw it");
    return {.record_id = record_id_of(call),
            .seen_version = call.input.number("version", 0, INT64_MAX).value_or(0),
            .seen_status = seen_status,
            .actor = call.visitor.actor(),
            .source = call.client.empty() ? "application" : "api " + call.client,
            .reason = call.input.text("reason", max_reason_bytes),
            .dry_run = call.input.flag("dry_run")};
}

/// Returns "null" if there is none or the audit table cannot be read.
std::string last_done_action(const Admin& admin, const std::string& record_id) {
    const auto entries = admin.audit({.record_id = record_id});
    if (!entries) return "null";
    const auto done = std::ranges::find_if(
        *entries, [&](const AuditEntry& entry) { return entry.result == "done" && entry.record_id == record_id; });
    return done == entries->end() ? "null" : to_json(*done);
}

const char* stale_detail(const ActionResult& result) {
    if (result.earlier_try == ActionResult::EarlierTry::applied) return "this was already applied";
    if (result.earlier_try == ActionResult::EarlierTry::uncertain)
        return "an earlier try of this may have been applied";
    return result.current ? "the record has changed since you saw it" : "the record is gone";
}

std::string action_json(const ApiCall& call, const Action& action, const ActionResult& result) {
    if (result.kind != ActionResult::Kind::stale) return to_json(result);
    const bool is_repeat = result.earlier_try != ActionResult::EarlierTry::none;
    const bool needs_status = !is_repeat && result.current && result.current->has_server_error() && !action.seen_status;
    throw Refusal({.status = 409,
                   .code = "stale",
                   .detail = stale_detail(result),
                   .hint = needs_status
                               ? "nothing was changed; to settle its stored server error, send its status as `corrects`"
                               : "nothing was changed; look at the record again",
                   .members = base::JsonObject()
                                  .raw("record", result.current ? to_json(*result.current) : "null")
                                  .text("earlier_try", to_string(result.earlier_try))
                                  .raw("last_action", last_done_action(call.admin, action.record_id))});
}

Resolution resolution_of(const Input& input) {
    const std::string outcome = input.word("outcome");
    const std::string exception_type = input.text("exception_type", max_name_bytes);
    if (!exception_type.empty() && outcome != "refused") refuse_parameter("exception_type", "goes only with refused");
    if (outcome == "did-not-happen") {
        for (const char* name : {"status", "body", "content_type"})
            if (!input.document(name).value_or("").empty())
                refuse_parameter(name, "does not go with did-not-happen", "the retry runs and gets its own response");
        return {Resolution::Kind::did_not_happen, {}};
    }
    if (outcome != "happened" && outcome != "refused")
        refuse_parameter("outcome", "must be happened, refused or did-not-happen");
    std::optional<int> status;
    if (const auto number = input.number("status", 200, 599)) status = static_cast<int>(*number);
    // A refusal must not reach the client as 200.
    if (outcome == "refused" && !status) status = 422;
    std::vector<Header> headers;
    if (std::string type = input.text("content_type", max_name_bytes); !type.empty())
        headers.push_back({"Content-Type", std::move(type)});
    if (!exception_type.empty()) headers.push_back(parsed("exception_type", exception_type_header(exception_type)));
    return {outcome == "happened" ? Resolution::Kind::happened : Resolution::Kind::refused,
            settled_response(status, input.document("body"), std::move(headers)).value(), input.flag("rows_repaired")};
}

std::string serve_settle(const ApiCall& call) {
    Action action = action_of(call);
    if (call.input.has("corrects"))
        action.seen_status = parsed("corrects", parse_record_status(call.input.text("corrects", max_name_bytes)));
    action.omits_status = call.resolution == nullptr && !call.input.has("status");
    action.omits_body = call.resolution == nullptr && !call.input.has("body");
    const Resolution resolution = call.resolution != nullptr ? *call.resolution : resolution_of(call.input);
    return action_json(call, action, call.admin.settle(action, resolution).value());
}

std::string serve_purge(const ApiCall& call) {
    call.input.require("status", "send the status of the record as you saw it");
    const auto status = parsed("status", parse_record_status(call.input.text("status", max_name_bytes)));
    const Action action = action_of(call, status);
    return action_json(call, action, call.admin.purge(action).value());
}

std::string serve_ask(const ApiCall& call) {
    const Action action = action_of(call);
    return action_json(call, action, call.admin.ask_again(action).value());
}

std::string serve_accept(const ApiCall& call) {
    const Action action = action_of(call);
    return action_json(call, action, call.admin.accept_difference(action).value());
}

std::string serve_acknowledge(const ApiCall& call) {
    const Action action = action_of(call);
    return action_json(call, action, call.admin.acknowledge(action).value());
}

std::string serve_openapi(const ApiCall& /*call*/) { return std::string(base::trim(openapi_text)); }

}  // namespace

const std::vector<ApiRoute>& api_routes() {
    static const std::vector<ApiRoute> routes{
        {"GET", "session", {}, serve_session},
        {"GET", "status", {}, serve_status},
        {"GET", "stats", {"range", "operation"}, serve_stats},
        {"GET", "operations", {}, serve_operations},
        {"GET",
         "records",
         {"status", "operation", "from", "to", "order", "archive", "cursor", "limit", "response_status", "unsettled",
          "unfinished", "standing"},
         serve_records},
        // The filters that can hold a key or personal data exist only here, to keep them out of URLs.
        {"POST",
         "records/list",
         {"status", "operation", "from", "to", "order", "archive", "cursor", "limit", "response_status", "caller",
          "contains", "fields", "unsettled", "unfinished", "standing"},
         serve_records},
        {"GET",
         "record-count",
         {"status", "operation", "from", "to", "archive", "response_status", "unsettled", "unfinished", "standing"},
         serve_count},
        {"POST", "records/search", {"text", "cursor"}, serve_search},
        {"GET", "records/{id}", {"bodies"}, serve_record},
        {"POST",
         "records/{id}/settle",
         {"version", "reason", "outcome", "status", "body", "content_type", "exception_type", "corrects",
          "rows_repaired", "dry_run"},
         serve_settle,
         true},
        {"POST", "records/{id}/purge", {"version", "status", "reason", "dry_run"}, serve_purge, true},
        {"POST", "records/{id}/ask", {"version", "reason", "dry_run"}, serve_ask, true},
        {"POST", "records/{id}/accept", {"version", "reason", "dry_run"}, serve_accept, true},
        {"POST", "records/{id}/acknowledge", {"version", "reason", "dry_run"}, serve_acknowledge, true},
        {"POST", "bulk/uploads", {"id", "offset", "content"}, serve_upload, true},
        {"POST", "bulk/columns", {"content", "upload", "sheet", "encoding", "delimiter"}, serve_file_columns, true},
        {"POST",
         "bulk/jobs",
         {"action", "records", "filter", "file", "outcome", "response", "refusal", "again", "free_unmentioned",
          "booking_delay", "complete", "explained", "rows_repaired"},
         serve_new_job,
         true},
        {"GET", "bulk/jobs/{id}", {"rows"}, serve_job, true},
        {"POST", "bulk/jobs/{id}/apply", {"count", "to_free", "reason"}, serve_apply_job, true},
        {"POST", "bulk/jobs/{id}/stop", {}, serve_stop_job, true},
        {"GET", "audit", {"record", "cursor", "limit"}, serve_audit},
        {"GET", "audit/actions", {"text", "action", "cursor", "limit"}, serve_audit_actions},
        // The text can be a key, which should stay out of URLs.
        {"POST", "audit/actions", {"text", "action", "cursor", "limit"}, serve_audit_actions},
        {"GET", "openapi.json", {}, serve_openapi},
    };
    return routes;
}

}  // namespace nebis::dashboard
