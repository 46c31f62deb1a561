// SPDX-License-Identifier: Apache-2.0
// The operator's side of parked messages.
#include "admin/admin_state.hpp"
#include "admin/consumers/parked_notes.hpp"
#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "base/json_writer.hpp"
#include "base/owner_id.hpp"

#include <algorithm>

namespace nebis {
namespace {

bool matches_parked_filter(const ParkedFilter& filter, const ParkedMessage& message) {
    const auto allows = [](const std::vector<std::string>& values, const std::string& value) {
        return values.empty() || (!value.empty() && std::ranges::find(values, value) != values.end());
    };
    return (filter.operation.empty() || filter.operation == message.operation ||
            filter.operation == config::without_service(message.operation)) &&
           (filter.group.empty() || filter.group == message.group) && allows(filter.reasons, message.reason) &&
           (allows(filter.ids, message.id) || allows(filter.ids, message.record_id));
}

AuditEntry parked_audit_entry(const ParkedMessage& message, ParkedAction action, const Action& who) {
    const char* const verb = action == ParkedAction::discard ? "discard" : "resend";
    AuditEntry entry = runtime::new_audit_entry(verb, who.actor, who.source, who.reason);
    entry.operation = base::valid_text(message.operation, 255);
    entry.record_id = message.record_id;
    entry.detail = "message " + message.id + " from " + message.position + ", parked as " + message.reason +
                   (action == ParkedAction::force_resend ? "; forced" : "");
    return entry;
}

}  // namespace

Result<std::vector<ParkedMessage>> list_parked(const Admin& admin, const ParkedFilter& filter,
                                               const std::function<void(std::size_t)>& progress) {
    std::vector<ParkedMessage> found;
    auto read = admin::visit_parked_notes(admin.engine(), admin::parked_topic, {}, [&](const std::vector<Note>& page) {
        for (const Note& note : page) {
            ParkedMessage message = admin::read_parked_entry(note.text).message;
            if (matches_parked_filter(filter, message)) found.push_back(std::move(message));
            if (found.size() == max_listed_parked) return false;
        }
        if (progress) progress(page.size());
        return true;
    });
    if (!read) return std::move(read).error();
    std::ranges::sort(found, {}, &ParkedMessage::parked_at);
    return found;
}

Result<std::string> request_parked_action(const Admin& admin, std::span<const ParkedMessage> messages,
                                          ParkedAction action, const Action& who) {
    if (base::trim(who.reason).empty())
        return Error(ErrorKind::rejected_input, "a reason is required for the audit log").with_code("reason-missing");
    if (who.reason.size() > 2'000) return admin::invalid("the reason has more than 2000 bytes");
    std::string id = base::to_hex(base::new_owner_id().bytes);
    while (!messages.empty() && !who.dry_run) {
        const auto page = messages.first(std::min<std::size_t>(messages.size(), 200));
        messages = messages.subspan(page.size());
        std::vector<AuditEntry> audits;
        std::vector<Note> requests;
        for (const ParkedMessage& message : page) {
            audits.push_back(parked_audit_entry(message, action, who));
            requests.push_back(admin::parked_note(message, {id, action, audits.back()}));
        }
        auto written = admin::put_parked_audits(admin.engine(), audits);
        if (written) written = admin.state().core.notes().put(std::move(requests));
        if (!written) return std::move(written).error();
    }
    return id;
}

Result<ParkedState> check_parked_action(const Admin& admin, const std::string& request_id, ParkedMessage& message) {
    const auto text = admin.state().core.notes().text(admin::parked_topic, admin::parked_name(message));
    if (!text) return text.error();
    if (text->empty()) return ParkedState::removed;
    admin::ParkedEntry entry = admin::read_parked_entry(*text);
    if (entry.answered != request_id) return ParkedState::queued;
    message = std::move(entry.message);
    return ParkedState::kept;
}

std::string to_json(const ParkedMessage& message) {
    base::JsonObject json;
    json.text("id", message.id).text("operation", message.operation).text("group", message.group);
    json.text("dead_letter", message.dead_letter).text("reason", message.reason).text("detail", message.detail);
    json.text("position", message.position).text("record_id", message.record_id);
    json.text("parked_at", format_time(message.parked_at)).text("last_result", message.last_result);
    json.text("virtual_host", message.virtual_host);
    return json.str();
}

}  // namespace nebis
