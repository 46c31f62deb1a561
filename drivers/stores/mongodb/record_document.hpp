// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/document.hpp"
#include "nebis/store.hpp"

#include <span>

/// A record as a document. README.md shows one.
namespace nebis::mongodb {

enum class Bodies : std::uint8_t { none, heads, whole };

/// Each call gives the document a new random `stamp`.
Doc encode_record(const Record& record);
/// What replaces a deleted record until the server removes it at `remove_at`.
Doc encode_tombstone(std::string_view trace_id, StoreMillis remove_at);
inline bool is_tombstone(View document) { return document.has("remove_at"); }

/// **Errors**: `corrupt`.
Result<Record> decode_record(View document, StoreMillis now, Bodies bodies = Bodies::whole);
/// Skips damaged documents.
std::vector<Record> decode_records(std::span<const Doc> documents, StoreMillis now, Bodies bodies = Bodies::whole);
/// The projection that leaves out what `decode_record` does not need.
Doc fields_for(Bodies bodies);

inline std::int64_t code_of(RecordStatus status) { return static_cast<std::int64_t>(status); }
/// The filter for a record that still has the version, status and update_time of `seen`.
Doc unchanged(const Record& seen);

}  // namespace nebis::mongodb
