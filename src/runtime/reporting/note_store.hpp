// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "runtime/backend/admin_client.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::runtime {

/// Milliseconds since the Unix epoch by this machine's clock.
StoreMillis wall_clock();

/// Returns an entry with a new id, the time, and texts that every store accepts.
AuditEntry new_audit_entry(std::string_view action, std::string_view actor, std::string_view source,
                           std::string_view reason);
std::string_view audit_action(Resolution::Kind kind);

/// The notes, search entries and audit log of a fleet, in its default data source. Fleets that share a database have
/// different default tables, so the name of that table is part of each topic. **Threads**: safe.
class NoteStore {
public:
    NoteStore(std::shared_ptr<AdminClient> client, std::string_view default_table);

    AdminClient& client() const noexcept { return *client_; }

    Result<void> put(std::vector<Note> notes, Deadline deadline = admin_deadline()) const;
    Result<std::vector<Note>> get(std::string_view topic, std::string_view first, std::string_view last,
                                  std::size_t limit, Deadline deadline = admin_deadline()) const;
    Result<std::vector<Note>> starting_with(std::string_view topic, const std::string& prefix,
                                            std::size_t limit) const {
        return get(topic, prefix, prefix + "~", limit);
    }
    /// Returns the text of one note; empty if there is none.
    Result<std::string> text(std::string_view topic, std::string_view name) const;

    /// The name under which the store keeps a topic.
    std::string stored_topic(std::string_view topic) const { return std::string(topic) + suffix_; }
    /// The topic of a stored note as it was given to `put`; empty if the note is not this fleet's.
    std::string_view topic_of(const Note& stored) const noexcept {
        const std::string_view topic = stored.topic;
        return topic.substr(0, topic.ends_with(suffix_) ? topic.size() - suffix_.size() : 0);
    }

    Result<void> put_audit(const AuditEntry& entry) const;

private:
    const std::shared_ptr<AdminClient> client_;
    const std::string suffix_;
};

}  // namespace nebis::runtime
