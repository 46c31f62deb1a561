// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"
#include "runtime/reporting/note_store.hpp"
#include "telemetry/record_feed.hpp"

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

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
/// Equal for two values of a business field that are the same decimal number, such as 12.5 and 12.50.
std::string_view comparable_field(std::string_view value);
/// The tag of a business field's value, in any case. It differs from that of a key with the same text.
std::int64_t field_tag(std::string_view value);
/// The tag of the steps that an operator has settled for the request with this record id.
std::int64_t settled_step_tag(std::string_view request_id);

/// The entry for a record's id, key and request id.
SearchEntry search_entry(const telemetry::RecordFeed::Names& names);
/// Append all entries of a record. Those for its business fields have two each, beside the id by which they are erased.
/// With sealing, fields get none, because a tag would confirm a guess of the value.
void append_entries(std::vector<SearchEntry>& entries, const telemetry::RecordFeed::Names& names, bool sealing);
void append_entries(std::vector<SearchEntry>& entries, const RecordView& view, std::int64_t retention_millis,
                    bool sealing);
/// `AdminSession::add_entries` for any number.
Result<void> add_all_entries(AdminSession& session, std::span<const SearchEntry> entries, Deadline deadline);

/// A resolver gets no key without its caller: it could find nothing, and report that the effect did not happen.
enum class ViewFor : std::uint8_t { resolvers, operators };
/// Fills in all that an opened record shows. It moves the details out of `request_body`, so pass a record only once.
RecordView view_of(Record record, ViewFor reader = ViewFor::resolvers);
/// The request id that the record's requests get if they have none of their own.
std::string derived_request_id(const Record& record);

Note cause_note(const telemetry::RecordFeed::Unknown& unknown);
/// Gives the record's new version the cause of the one that it replaces.
Result<void> copy_cause(const NoteStore& notes, const Record& replaced, std::uint64_t new_version);
/// Sets `view.cause` from the notes, or else from what an UNKNOWN record itself shows. Returns false if the notes
/// cannot be read; pass null to use the record alone.
bool add_cause(const NoteStore* notes, RecordView& view);
/// The same for the UNKNOWN records of a list, in few reads.
void add_causes(const NoteStore* notes, std::span<RecordView> views);

}  // namespace nebis::runtime
