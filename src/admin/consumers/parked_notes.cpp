// SPDX-License-Identifier: Apache-2.0
#include "admin/consumers/parked_notes.hpp"

#include "base/digest.hpp"
#include "base/json_writer.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/reporting/json_fields.hpp"

#include <algorithm>
#include <array>

namespace nebis::admin {
namespace {

/// In the order of ParkedAction.
constexpr auto parked_action_names = std::to_array<std::string_view>({"resend", "force-resend", "discard"});

constexpr std::chrono::milliseconds parked_entry_retention = std::chrono::days(90);
constexpr std::chrono::milliseconds parked_request_retention = std::chrono::hours(1);

}  // namespace

std::string parked_prefix(const ParkedMessage& message) {
    std::string framed;
    for (const std::string* part : {&message.operation, &message.group, &message.dead_letter})
        base::append_framed(framed, base::valid_text(*part));
    return base::to_hex(base::sha256(framed)).substr(0, 32) + '.';
}

std::string parked_name(const ParkedMessage& message) {
    return parked_prefix(message) + (waits_for_record(message) ? unknown_infix : "p.") + message.id;
}

Note parked_note(const ParkedEntry& entry) {
    const ParkedMessage& message = entry.message;
    base::JsonObject json;
    json.text("id", message.id).text("operation", message.operation).text("group", message.group);
    json.text("dead_letter", message.dead_letter).text("reason", message.reason).text("detail", message.detail);
    json.text("position", message.position).text("record_id", message.record_id).number("time", message.parked_at);
    json.text("result", message.last_result).text("trace_id", entry.trace_id).text("answered", entry.answered);
    json.number("tries", entry.tries).number("next_try", entry.next_try).number("missing_since", entry.missing_since);
    json.text("virtual_host", message.virtual_host);
    return {parked_topic, parked_name(message), json.str(), parked_entry_retention.count()};
}

ParkedEntry read_parked_entry(std::string_view text) {
    const auto json = runtime::note_json::parse(text);
    const auto field = [&](const char* name) { return runtime::note_json::text(json, name); };
    const auto number = [&](const char* name) { return runtime::note_json::count(json, name); };
    return {.message = {.id = field("id"),
                        .operation = field("operation"),
                        .group = field("group"),
                        .dead_letter = field("dead_letter"),
                        .reason = field("reason"),
                        .detail = field("detail"),
                        .position = field("position"),
                        .record_id = field("record_id"),
                        .parked_at = static_cast<StoreMillis>(number("time")),
                        .last_result = field("result"),
                        .virtual_host = field("virtual_host")},
            .trace_id = field("trace_id"),
            .answered = field("answered"),
            .tries = static_cast<std::uint32_t>(number("tries")),
            .next_try = static_cast<StoreMillis>(number("next_try")),
            .missing_since = static_cast<StoreMillis>(number("missing_since"))};
}

Note parked_note(const ParkedMessage& message, const ParkedRequest& request) {
    const AuditEntry& audit = request.audit;
    base::JsonObject json;
    json.text("id", request.id).text("action", parked_action_names.at(static_cast<std::size_t>(request.action)));
    json.text("audit_id", audit.id).number("time", audit.time).text("actor", audit.actor).text("source", audit.source);
    json.text("verb", audit.action).text("operation", audit.operation).text("record_id", audit.record_id);
    json.text("reason", audit.reason).text("detail", audit.detail);
    return {parked_request_topic, parked_name(message), json.str(), parked_request_retention.count()};
}

std::optional<ParkedRequest> read_parked_request(std::string_view text) {
    const auto json = runtime::note_json::parse(text);
    const auto field = [&](const char* name) { return runtime::note_json::text(json, name); };
    const auto action = std::find(parked_action_names.begin(), parked_action_names.end(), field("action"));
    if (action == parked_action_names.end()) return std::nullopt;
    return ParkedRequest{.id = field("id"),
                         .action = static_cast<ParkedAction>(action - parked_action_names.begin()),
                         .audit = {.id = field("audit_id"),
                                   .time = static_cast<StoreMillis>(runtime::note_json::count(json, "time")),
                                   .actor = field("actor"),
                                   .source = field("source"),
                                   .action = field("verb"),
                                   .operation = field("operation"),
                                   .record_id = field("record_id"),
                                   .reason = field("reason"),
                                   .result = "started",
                                   .detail = field("detail")}};
}

Result<void> visit_parked_notes(const Engine& engine, const char* topic, const std::string& prefix,
                                const std::function<bool(const std::vector<Note>&)>& visit) {
    for (std::string first = prefix;;) {
        const auto page = engine.core()->notes().get(topic, first, prefix + '~', parked_page_size);
        if (!page) return page.error();
        if (page->empty() || !visit(*page)) return {};
        first = page->back().name + '!';
    }
}

Result<void> put_parked_audits(const Engine& engine, std::span<const AuditEntry> entries) {
    if (entries.empty()) return {};
    return engine.core()->notes().client().run(
        [&](AdminSession& session, Deadline deadline) { return session.put_audits(entries, deadline); });
}

}  // namespace nebis::admin
