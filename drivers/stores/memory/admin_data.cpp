// SPDX-License-Identifier: Apache-2.0
#include "admin_data.hpp"

#include <algorithm>
#include <iterator>
#include <limits>

namespace nebis::memory {
namespace {

StoreMillis end_of_keep(StoreMillis now, std::int64_t keep_millis) {
    return now + std::clamp<std::int64_t>(keep_millis, 0, std::numeric_limits<std::int64_t>::max() / 2);
}

}  // namespace

void AdminData::add_entries(std::span<const SearchEntry> entries, StoreMillis now) {
    const std::lock_guard lock(mutex_);
    for (const SearchEntry& entry : entries) {
        const Serial serial = ++last_serial_;
        const StoreMillis expire_time = end_of_keep(now, entry.keep_millis);
        entry_expiry_.emplace_hint(entry_expiry_.end(), expire_time, serial);
        entries_.emplace_hint(entries_.end(), serial, StoredEntry{entry.trace_id, entry.tags, expire_time});
        if (entries_.size() > most_entries) erase_entry(entries_.begin()->first);
    }
}

void AdminData::erase_entry(Serial serial) noexcept {
    const auto at = entries_.find(serial);
    if (at == entries_.end()) return;
    entry_expiry_.erase({at->second.expire_time, serial});
    entries_.erase(at);
}

std::vector<std::string> AdminData::search(std::span<const std::int64_t> tags, std::size_t limit) const {
    const std::set<std::int64_t> wanted(tags.begin(), tags.end());
    const auto is_wanted = [&](std::int64_t tag) { return tag != 0 && wanted.contains(tag); };
    std::set<std::string> found;
    // Searches are rare and the entries are limited, while an index of the tags would cost time for every request.
    const std::lock_guard lock(mutex_);
    for (auto at = entries_.begin(); at != entries_.end() && found.size() < limit; ++at)
        if (std::ranges::any_of(at->second.tags, is_wanted)) found.insert(at->second.trace_id);
    return {found.begin(), found.end()};
}

std::size_t AdminData::size_of(const StoredNote& note) noexcept {
    constexpr std::size_t tree_nodes = 320;
    return tree_nodes + 2 * (note.key.first.size() + note.key.second.size()) + note.text.size();
}

void AdminData::put_notes(std::span<const Note> notes, StoreMillis now) {
    const std::lock_guard lock(mutex_);
    for (const Note& note : notes) {
        StoredNote stored{{note.topic, note.name}, note.text, end_of_keep(now, note.keep_millis)};
        if (const auto old = note_names_.find(stored.key); old != note_names_.end()) erase_note(old->second);
        const Serial serial = ++last_serial_;
        note_expiry_.emplace(stored.expire_time, serial);
        const StoredNote& added = notes_.emplace(serial, std::move(stored)).first->second;
        note_bytes_ += size_of(added);
        note_names_.emplace(added.key, serial);
        while (note_bytes_ > most_note_bytes) erase_note(notes_.begin()->first);
    }
}

void AdminData::erase_note(Serial serial) noexcept {
    const auto at = notes_.find(serial);
    if (at == notes_.end()) return;
    note_bytes_ -= size_of(at->second);
    note_names_.erase(at->second.key);
    note_expiry_.erase({at->second.expire_time, serial});
    notes_.erase(at);
}

std::vector<Note> AdminData::notes(std::string_view topic, std::string_view first, std::string_view last,
                                   std::size_t limit, StoreMillis now) const {
    const std::lock_guard lock(mutex_);
    const NoteKey end(topic, last);
    std::vector<Note> found;
    for (auto at = note_names_.lower_bound(NoteKey(topic, first));
         at != note_names_.end() && at->first <= end && found.size() < limit; ++at)
        if (const StoredNote& note = notes_.at(at->second); note.expire_time > now)
            found.push_back({note.key.first, note.key.second, note.text});
    return found;
}

void AdminData::put_audit(const AuditEntry& entry) {
    const std::lock_guard lock(mutex_);
    AuditEntry& stored = audit_.try_emplace(entry.id, entry).first->second;
    stored.result = entry.result;
    stored.detail = entry.detail;
    if (audit_.size() > most_audit_entries) audit_.erase(audit_.begin());
}

std::vector<AuditEntry> AdminData::audit(const AuditQuery& query) const {
    const std::lock_guard lock(mutex_);
    std::vector<AuditEntry> found;
    const auto end = query.before.empty() ? audit_.end() : audit_.lower_bound(query.before);
    for (auto at = std::make_reverse_iterator(end); at != audit_.rend() && found.size() < query.limit; ++at)
        if (query.record_id.empty() || at->second.record_id == query.record_id) found.push_back(at->second);
    return found;
}

std::size_t AdminData::expire(std::size_t limit, StoreMillis now) {
    const std::lock_guard lock(mutex_);
    const auto expire_from = [&](Index& expiry, auto erase) {
        std::size_t count = 0;
        for (; count < limit && !expiry.empty() && expiry.begin()->first <= now; ++count)
            (this->*erase)(expiry.extract(expiry.begin()).value().second);
        return count;
    };
    return expire_from(entry_expiry_, &AdminData::erase_entry) + expire_from(note_expiry_, &AdminData::erase_note);
}

}  // namespace nebis::memory
