// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

/// Parked messages, for operators. Consumers list them in the store and carry out the requests that they find there, so
/// this needs no connection to a broker. `nebis parked` uses it.
///
/// **Threads**: safe. **Errors**: those of `Admin`.
namespace nebis {

/// What the store knows about a parked message. Its body and headers stay in the broker.
struct ParkedMessage {
    std::string id = {};  ///< 16 hex digits; the header `nebis-parked-id`
    std::string operation = {};
    std::string group = {};
    /// The broker's name, '/', and the queue or topic that has the message. '@' and the virtual host follow, except for
    /// the first one that the operation has consumed.
    std::string dead_letter = {};
    std::string reason = {};
    std::string detail = {};  ///< empty if records are sealed
    std::string position = {};
    std::string record_id = {};  ///< empty if the message has no key
    StoreMillis parked_at = 0;
    /// Why it stayed parked at the last try: a reason as in `messaging::Decision`, "not-found" or "broker-error".
    std::string last_result = {};
    std::string virtual_host = {};  ///< or namespace; empty if the broker has none
};

/// An empty member matches every message.
struct ParkedFilter {
    std::string operation = {};
    std::string group = {};
    std::vector<std::string> reasons = {};
    std::vector<std::string> ids = {};  ///< of messages or of their records
};

/// `list_parked` returns at most this many messages.
inline constexpr std::size_t max_listed_parked = 100'000;

/// Returns the matching messages, the oldest first. `progress` gets the size of each page that was read.
Result<std::vector<ParkedMessage>> list_parked(const Admin& admin, const ParkedFilter& filter,
                                               const std::function<void(std::size_t)>& progress = {});

enum class ParkedAction : std::uint8_t {
    resend,
    force_resend,  ///< also run a message that may have run before, if its record is gone
    discard,
};

/// Writes an audit entry for each message, and asks its consumers to act. The request expires after an hour. `who`
/// needs no record. Returns the request's id.
Result<std::string> request_parked_action(const Admin& admin, std::span<const ParkedMessage> messages,
                                          ParkedAction action, const Action& who);

enum class ParkedState : std::uint8_t { queued, kept, removed };

/// Returns how far a request has come for one of its messages. If that is `kept`, `message` is updated.
Result<ParkedState> check_parked_action(const Admin& admin, const std::string& request_id, ParkedMessage& message);

std::string to_json(const ParkedMessage& message);

}  // namespace nebis
