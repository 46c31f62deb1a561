// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "net/head.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

/// The messages of bindings/PROTOCOL.md, without I/O.
namespace nebis::gateway::receipt {

inline constexpr const char* all_paths = "/_nebis/receipts/**";
inline constexpr const char* acknowledgement_header = "Nebis-Receipt";
inline constexpr const char* id_header = "Nebis-Receipt-Id";
inline constexpr const char* path_header = "Nebis-Receipt-Path";
inline constexpr const char* signature_header = "Nebis-Receipt-Signature";
inline constexpr const char* writes_header = "Nebis-Receipt-Writes";

std::string path_of(std::string_view action);
/// Returns the header lines of a request. `id` and `path` may be empty.
std::string signed_headers(std::string_view secret, std::string_view action, std::string_view method,
                           std::string_view id, std::string_view path);

/// Returns the header lines that tell the middleware what it must not store of a response.
std::string omission_headers(bool replays_cookies);

struct Table {
    std::string identity;
    std::int64_t time = 0;
    bool reports_writes = false;  ///< the middleware sends `writes_header`
};

/// Returns nothing if the random number generator fails.
std::string new_id(const Table& table);

/// What the gateway has learnt about an attempt or a service. The first six are the outcomes of `close`.
enum class Finding : std::uint8_t {
    committed,
    closed,
    running,
    unsigned_row,
    expired,
    other_table,
    unanswered,
    no_middleware,
    bad_signature,
    outside_receipt,
};
inline constexpr auto finding_words =
    std::to_array<std::string_view>({"committed", "closed", "running", "unsigned", "expired", "other-table",
                                     "unanswered", "no-middleware", "bad-signature", "outside-receipt"});

/// Describes a finding that has not settled a record. The error's code is the finding's word.
Error error_for(Finding finding, std::string detail = {});
Finding finding_of(const Error& error) noexcept;

struct Closing {
    Finding finding = Finding::unanswered;
    Response response = {};  ///< if committed; a tombstone if the receipt has only the status
};

Result<Table> read_table(const Response& response);
Result<Closing> read_closing(const Response& response, std::string_view id);

/// What the head of the response to `run` says.
enum class Verdict : std::uint8_t {
    committed,       ///< the route's status rules apply, but the handler may have written
    uncommitted,     ///< the route's status rules apply
    failed,          ///< only closing decides; the client may see this response
    duplicate,       ///< only closing decides
    bad_signature,   ///< the same
    no_middleware,   ///< the same
    refused,         ///< the id was not accepted, and nothing ran
    outside,         ///< the application has answered, and may have acted outside a receipt
    unacknowledged,  ///< code without the middleware reports a success
};
Verdict judge(const Head& response);
constexpr bool is_acknowledged(Verdict verdict) noexcept {
    return verdict == Verdict::committed || verdict == Verdict::uncommitted;
}

/// Removes `writes_header`, and returns whether it said that the handler has committed no write.
bool take_denial_of_writes(Response& response);

}  // namespace nebis::gateway::receipt
