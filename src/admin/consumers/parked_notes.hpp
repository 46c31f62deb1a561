// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/parked.hpp"

/// The stored form of parked messages, and of operators' requests about them.
namespace nebis::admin {

inline constexpr const char* parked_topic = "parked";
inline constexpr const char* parked_request_topic = "parked-request";
inline constexpr std::size_t parked_page_size = 1'000;

struct ParkedEntry {
    ParkedMessage message;
    std::string trace_id = {};  ///< only while it waits for its record to be settled
    std::string answered = {};  ///< the id of the request that `message.last_result` answers
    std::uint32_t tries = 0;
    StoreMillis next_try = 0;
    StoreMillis missing_since = 0;  ///< if the last result is "not-found"
};

struct ParkedRequest {
    std::string id;
    ParkedAction action = ParkedAction::resend;
    AuditEntry audit = {};
};

/// The start of the names of all notes about the message's dead-letter queue.
std::string parked_prefix(const ParkedMessage& message);
/// Follows the prefix in the names of messages with an unknown outcome, so that consumers can read only those.
inline constexpr const char* unknown_infix = "u.";
/// The name of a message's entry, and of a request about it.
std::string parked_name(const ParkedMessage& message);

Note parked_note(const ParkedEntry& entry);
Note parked_note(const ParkedMessage& message, const ParkedRequest& request);
ParkedEntry read_parked_entry(std::string_view text);
/// Returns nothing for an action that this release does not know.
std::optional<ParkedRequest> read_parked_request(std::string_view text);

/// Shows the notes whose name starts with `prefix` to `visit`, page by page, while it returns true.
Result<void> visit_parked_notes(const Engine& engine, const char* topic, const std::string& prefix,
                                const std::function<bool(const std::vector<Note>&)>& visit);
/// Writes up to `parked_page_size` entries.
Result<void> put_parked_audits(const Engine& engine, std::span<const AuditEntry> entries);

/// True if a consumer takes the message up again when an operator has dealt with its record.
inline bool waits_for_record(const ParkedMessage& message) noexcept {
    return message.reason == "outcome-unknown" || message.reason == "stopped";
}

}  // namespace nebis::admin
