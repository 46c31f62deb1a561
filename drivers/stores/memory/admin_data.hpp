// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin_store.hpp"

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>

namespace nebis::memory {

/// The search entries, notes and audit entries of one data source. At a limit, the oldest are dropped.
/// **Threads**: safe. No request takes its mutex.
class AdminData {
public:
    static constexpr std::size_t most_entries = 100'000;
    static constexpr std::size_t most_note_bytes = std::size_t{32} << 20;
    static constexpr std::size_t most_audit_entries = 10'000;

    void add_entries(std::span<const SearchEntry> entries, StoreMillis now);
    std::vector<std::string> search(std::span<const std::int64_t> tags, std::size_t limit) const;
    void put_notes(std::span<const Note> notes, StoreMillis now);
    std::vector<Note> notes(std::string_view topic, std::string_view first, std::string_view last, std::size_t limit,
                            StoreMillis now) const;
    void put_audit(const AuditEntry& entry);
    std::vector<AuditEntry> audit(const AuditQuery& query) const;
    std::size_t expire(std::size_t limit, StoreMillis now);

private:
    /// Counts the writes, so a lower number is older.
    using Serial = std::uint64_t;
    /// Pairs of (expiry time, serial). The expiry is inserted before its item, so after a failed
    /// allocation it may refer to a serial that has no item.
    using Index = std::set<std::pair<std::int64_t, Serial>>;
    using NoteKey = std::pair<std::string, std::string>;

    struct StoredEntry {
        std::string trace_id;
        std::array<std::int64_t, 3> tags;
        StoreMillis expire_time;
    };
    struct StoredNote {
        NoteKey key;
        std::string text;
        StoreMillis expire_time;
    };

    static std::size_t size_of(const StoredNote& note) noexcept;
    void erase_entry(Serial serial) noexcept;
    void erase_note(Serial serial) noexcept;

    mutable std::mutex mutex_;
    Serial last_serial_ = 0;
    std::map<Serial, StoredEntry> entries_;
    Index entry_expiry_;
    std::map<Serial, StoredNote> notes_;
    std::map<NoteKey, Serial> note_names_;
    Index note_expiry_;
    std::size_t note_bytes_ = 0;
    std::map<std::string, AuditEntry> audit_;
};

}  // namespace nebis::memory
