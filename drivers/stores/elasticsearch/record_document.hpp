// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "json.hpp"
#include "nebis/store.hpp"

/// A record as a document; README.md shows one.
namespace nebis::elasticsearch {

/// How much of its two bodies a record is read with.
enum class Bodies : std::uint8_t { none, start, whole };

/// The SHA-256 in hex, because an id is limited to 512 bytes of UTF-8 and appears in the server's logs.
std::string document_id(std::string_view trace_id);
/// Returns 128 random bits as text.
std::string random_id();

/// Hex keeps the byte order, so lists can sort by it.
std::string hex_of(std::string_view bytes);
std::optional<std::string> bytes_of_hex(std::string_view hex);

/// The fields of a claim that do not depend on the clock.
JsonObject claim_fields(const BeginRequest& request);
JsonObject record_fields(const Record& record);
void add_request_body(JsonObject& fields, std::string_view body);
void add_response(JsonObject& fields, const Response* response);
/// The version, status and update_time.
JsonObject seen_fields(const Record& record);

/// False for a missing document and for a tombstone.
inline bool holds_record(const Json& document) { return document.is_object() && !flag_at(document, "deleted"); }

/// The `_source` filter of a search.
const char* source_with(Bodies bodies);
/// `now` is the time of the document's last write. **Errors**: `corrupt`.
Result<Record> read_record(const Json& document, Bodies bodies = Bodies::whole);

}  // namespace nebis::elasticsearch
