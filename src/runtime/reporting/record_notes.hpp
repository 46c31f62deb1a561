// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"
#include "runtime/reporting/note_store.hpp"
#include "telemetry/record_feed.hpp"

#include <cstdint>
#include <span>
#include <string_view>

/// What is stored about a record beside the record table: its search entries, and why it is UNKNOWN.
namespace nebis::runtime {

/// The name of a cause begins with its record's id and a slash.
inline constexpr std::string_view cause_topic = "cause";
/// How long the cause of an unknown outcome and its search entry are kept.
inline constexpr std::chrono::milliseconds cause_retention = std::chrono::days(90);

/// The tag of a key or a request id. It is never 0.
std::int64_t search_tag(std::string_view text);
/// The tag of a record id; 0 if the text is none.
std::int64_t id_tag(std::string_view record_id);
SearchEntry search_entry(const telemetry::RecordFeed::Names& names);

/// A resolver gets no key without its caller: it could find nothing, and report that the effect did not happen.
enum class ViewFor : std::uint8_t { resolvers, operators };
/// Fills in all that an opened record shows. It moves the details out of `request_body`, so pass a record only once.
RecordView view_of(Record record, ViewFor reader = ViewFor::resolvers);
/// The request id that the record's requests get if they have none of their own.
std::string derived_request_id(const Record& record);

Note cause_note(const telemetry::RecordFeed::Unknown& unknown);
/// Sets `view.cause` from the notes, or else from what an UNKNOWN record itself shows. Returns false if the notes
/// cannot be read; pass null to use the record alone.
bool add_cause(const NoteStore* notes, RecordView& view);
/// The same for the UNKNOWN records of a list, in few reads.
void add_causes(const NoteStore* notes, std::span<RecordView> views);

}  // namespace nebis::runtime
