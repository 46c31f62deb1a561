// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// The line that may begin the column `request_body`. It says what the record is about:
///
///     nebis1:3fa9c1d2e4b5a697 TAB method=POST TAB path=/payments TAB .order=SO-1 LF body
///
/// The digits are the start of the record's request hash, so a body that an earlier release stored is not taken for
/// this line. Names with a dot in front are business fields. Values are bytes, with the escapes \\, \t, \n and \0.
/// Readers skip names that they do not know.
namespace nebis::payload {

inline constexpr std::string_view details_mark = "nebis1:";
/// The `outcome_ref` of a FAIL record whose attempt never ended, and had marked no write.
inline constexpr std::string_view unwritten_reference = "nebis:no-write";
inline constexpr std::size_t max_fields = 8;
/// A list has at most this many bytes of a stored request or response.
inline constexpr std::size_t listed_bytes = 4096;

/// What the record of a request with steps says about them.
struct StoredSteps {
    std::string run;  ///< random, and part of each step's trace id; empty if the request has no steps
    std::vector<std::string> names;
    std::int64_t resume_millis = 0;  ///< after its creation, all finished steps are certainly kept for this long
    std::vector<Header> binding;     ///< of the sender, who alone may resume it; also without steps
    bool keys_from_run = false;      ///< the steps' keys depend on `run`, and not on the request's key
    /// The sizes of the journal and of the saved request, which stand in this order between the line and the body. A
    /// first attempt has a journal of size 0, and release 0.4.0 has none.
    std::optional<std::size_t> journal_bytes = {};
    std::size_t saved_bytes = 0;
    bool counts_database_steps = false;  ///< false in older records; see `StepEffect::local`
    /// A step undoes a part of an effect. The line then has `parts-run` in place of `run`, so release 0.6.0, which
    /// would take that step for an alternative, does not resume the request.
    bool has_parts = false;
};

/// What the record of a step says about its request.
struct StoredParent {
    std::string trace_id;  ///< empty if the record is not a step
    std::string run, item;
    std::string key = {};  ///< only if the trace id is a digest
};

/// What an entry of standing_entry.hpp says: `failed=<record id>`, `effects=<count>`, and `effect=<step>:<key>:<item>`.
struct StoredStanding {
    struct Effect {
        std::string step, item, key;
    };
    std::string record_id;  ///< of the request
    std::size_t count = 0;  ///< may exceed the size of `effects`
    std::vector<Effect> effects;
};

struct RecordDetails {
    std::string method, path, request_id;
    std::string tenant, caller, key;  ///< only if the trace id is a digest
    bool caller_is_secret = false;    ///< the caller is a credential, and was left out
    std::vector<Header> fields;
    std::string marks;          ///< of a gateway's request; see identify/senders/field_marks.hpp
    bool marks_writes = false;  ///< `writes=marked`; see runtime/attempt/write_marks.hpp
    std::string provider_key;   ///< `provider=`; see runtime/attempt/provider_key.hpp
    StoredSteps steps;
    StoredParent parent;
    StoredStanding standing;
    std::vector<Header> forwarded;  ///< `forwarded=name:value`; see identify/forwarded.hpp
};

bool is_field_name(std::string_view name) noexcept;

/// These append to a line, and skip an empty value. A field's value is trimmed and shortened to 256 bytes.
void append_detail(std::string& line, std::string_view name, std::string_view value);
void append_field(std::string& line, std::string_view name, std::string_view value);
void append_binding(std::string& line, std::span<const Header> binding);
void append_steps(std::string& line, const StoredSteps& steps);
void append_parent(std::string& line, const StoredParent& parent);
void append_standing(std::string& line, const StoredStanding& standing);

/// Returns the start of a line, without its hash.
std::string start_details();
/// Writes the hash into a line from `start_details`.
void bind_details(std::string& line, const RequestHash& hash) noexcept;
bool starts_with_details(std::string_view stored, const RequestHash& hash) noexcept;
/// The size of the line with its line feed; 0 if there is no complete line.
std::size_t details_size(std::string_view stored, const RequestHash& hash) noexcept;

/// Reads the line of an opened record.
RecordDetails read_details(const Record& record);
/// The headers that bind a response to the request's sender. Empty if the claim has stored none.
std::vector<Header> claimed_binding(const Record& record);
/// The parts of the column `request_body`. A part is short or empty if the column was cut.
struct SnapshotParts {
    std::string_view line, journal, saved, body;
};
SnapshotParts split_snapshot(const Record& record, const StoredSteps& steps) noexcept;
/// Removes the line, a journal and a saved request from an opened record, which then has only the request's own body.
RecordDetails take_details(Record& record);

}  // namespace nebis::payload
