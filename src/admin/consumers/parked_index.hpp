// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/consumers/parked_notes.hpp"

#include <map>

namespace nebis::admin {

/// A consumer's side of the notes about one dead-letter queue. The broker has the messages; these notes only describe
/// them, and a review of the queue corrects them. **Threads**: safe. **Errors**: the store's.
class ParkedIndex {
public:
    /// Writes that are collected, so that many share a commit. The maps are by `parked_name`.
    struct Changes {
        std::map<std::string, std::optional<ParkedEntry>> entries;  ///< nothing: delete the entry
        std::vector<std::string> taken_requests;
        std::vector<AuditEntry> audits;
    };

    /// `origin` is the queue's virtual host or namespace, if it has one.
    ParkedIndex(Engine engine, Operation operation, std::string group, std::string dead_letter, std::string origin);

    /// True if the store has no admin tables, so that trying again does not help.
    static bool is_missing(const Error& error);

    /// Returns a message with only the members that name this queue.
    const ParkedMessage& queue() const noexcept { return queue_; }
    /// False if the queue's notes have the names of release 0.4.0, which gave all origins the same.
    bool has_own_names() const noexcept { return queue_.dead_letter != shared_dead_letter_; }
    /// The name that release 0.4.0 gave this message's entry.
    std::string shared_name(ParkedMessage message) const;
    /// Clears what it has written.
    Result<void> write(Changes& changes, std::chrono::milliseconds step_limit = std::chrono::seconds(5)) const;

    /// These return about `max_listed_parked` at most.
    Result<std::map<std::string, ParkedEntry>> entries() const;
    Result<std::map<std::string, ParkedRequest>> requests() const;
    Result<bool> has_requests() const;

    /// Returns the status of the entry's record if that is settled, and the next try of the message is due.
    Result<std::optional<RecordStatus>> settled_status(const ParkedEntry& entry) const;
    /// Checks the next 200 entries with an unknown outcome. `cursor` starts empty, and wraps around.
    Result<bool> has_settled(std::string& cursor) const;

    /// Returns the consumer that reviews the queue now; empty if there is none.
    Result<std::string> reviewer() const;
    /// The name is kept for a minute. An empty name removes it.
    Result<void> set_reviewer(const std::string& name) const;
    /// True if a review was completed in the last 24 hours.
    Result<bool> was_reviewed() const;
    Result<void> set_reviewed() const;

private:
    const Engine engine_;
    const Operation operation_;
    const std::string shared_dead_letter_;
    const ParkedMessage queue_;
    const std::string prefix_ = parked_prefix(queue_);
};

}  // namespace nebis::admin
