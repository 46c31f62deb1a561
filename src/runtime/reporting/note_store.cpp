// SPDX-License-Identifier: Apache-2.0
#include "runtime/reporting/note_store.hpp"

#include "base/digest.hpp"
#include "base/json_writer.hpp"
#include "base/owner_id.hpp"

#include <utility>

namespace nebis::runtime {

StoreMillis wall_clock() {
    return std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now()).time_since_epoch().count();
}

AuditEntry new_audit_entry(std::string_view action, std::string_view actor, std::string_view source,
                           std::string_view reason) {
    const auto micros = static_cast<std::uint64_t>(
        std::chrono::floor<std::chrono::microseconds>(std::chrono::system_clock::now()).time_since_epoch().count());
    Owner id = base::new_owner_id();
    for (std::size_t i = 0; i < sizeof micros; ++i) id.bytes[i] = static_cast<unsigned char>(micros >> (56 - 8 * i));
    AuditEntry entry;
    entry.id = base::to_hex(id.bytes);
    entry.time = static_cast<StoreMillis>(micros / 1000);
    entry.actor = base::valid_text(actor, 255);
    entry.source = base::valid_text(source, 255);
    entry.action = action;
    entry.reason = base::valid_text(reason, 2'000);
    entry.result = "started";
    return entry;
}

std::string_view audit_action(Resolution::Kind kind) {
    switch (kind) {
        case Resolution::Kind::happened: return "happened";
        case Resolution::Kind::refused: return "refused";
        default: return "did-not-happen";
    }
}

NoteStore::NoteStore(std::shared_ptr<AdminClient> client, std::string_view default_table)
    : client_(std::move(client)), suffix_("." + base::to_hex(base::sha256(default_table)).substr(0, 8)) {}

Result<void> NoteStore::put(std::vector<Note> notes, Deadline deadline) const {
    if (notes.empty()) return {};
    for (Note& note : notes) note.topic += suffix_;
    return client_->run([&](AdminSession& session, Deadline until) { return session.put_notes(notes, until); },
                        deadline);
}

Result<std::vector<Note>> NoteStore::get(std::string_view topic, std::string_view first, std::string_view last,
                                         std::size_t limit, Deadline deadline) const {
    return client_->run([&](AdminSession& session,
                            Deadline until) { return session.notes(stored_topic(topic), first, last, limit, until); },
                        deadline);
}

Result<std::string> NoteStore::text(std::string_view topic, std::string_view name) const {
    auto found = get(topic, name, name, 1);
    if (!found) return std::move(found).error();
    return found->empty() ? std::string() : std::move(found->front().text);
}

Result<void> NoteStore::put_audit(const AuditEntry& entry) const {
    return client_->run([&](AdminSession& session, Deadline deadline) { return session.put_audit(entry, deadline); });
}

}  // namespace nebis::runtime
