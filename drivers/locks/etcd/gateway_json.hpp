// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// The bodies of etcd's JSON gateway. Keys and values are base64, 64-bit numbers are strings, and zeros are omitted.
namespace nebis::etcd {

/// The stored state of one key.
struct Kept {
    std::string value;
    std::int64_t mod_revision = 0;
    std::int64_t lease = 0;  ///< 0: none
};

struct TxnReply {
    bool succeeded = false;
    std::optional<Kept> kept;  ///< the value that was read, or the previous value of a put or delete
};

// ---- requests

std::string grant_body(std::int64_t ttl_seconds);
std::string lease_body(std::int64_t lease);  ///< for keep-alive and revoke
std::string login_body(std::string_view name, std::string_view password);

/// Transactions on one key. If the comparison fails, those marked `else_look` return the current value.
std::string put_if_absent(std::string_view key, std::string_view value, std::int64_t lease);           // else_look
std::string put_if_unchanged(std::string_view key, std::int64_t mod_revision, std::string_view value,  // else_look
                             std::int64_t lease);
/// Puts only if the current value is strictly between `low` and `high`. With `lease` 0, the key keeps its lease.
std::string put_if_between(std::string_view key, std::string_view low, std::string_view high, std::string_view value,
                           std::int64_t lease);
std::string delete_if_between(std::string_view key, std::string_view low, std::string_view high);

// ---- replies; **Errors**: `maybe_applied` with the code "etcd-reply" for a malformed reply

Result<TxnReply> read_txn(std::string_view body, std::string_view key);
Result<std::int64_t> read_lease_id(std::string_view body);  ///< of a grant
Result<std::int64_t> read_ttl(std::string_view body);       ///< of a keep-alive, in seconds; 0: no such lease
Result<std::string> read_token(std::string_view body);

/// Returns the text of an error that the gateway reports.
std::optional<std::string> read_report(std::string_view body);

}  // namespace nebis::etcd
