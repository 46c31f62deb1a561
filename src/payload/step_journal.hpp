// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/policy.hpp"
#include "nebis/store.hpp"
#include "protocol/step_facts.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The journal of an open request with steps: which steps it has started, and which failures it has acted on.
///
/// An attempt writes it as the response of the request's record, before each step's handler. A take-over clears that
/// column, so the new claim carries the journal behind its line of details. The format is a list of `size:bytes` items.
/// Readers ignore further items at the end of a list.
namespace nebis::payload {

struct JournalEntry {
    using State = protocol::StepStatus;
    /// How the last attempt differed from this entry.
    enum class Difference : char { none = '-', skipped = 's', arguments = 'a' };

    std::string name, item;
    StepKind kind = StepKind::ordered;
    State state = State::not_started;
    Difference difference = Difference::none;
    bool may_be_skipped = false;  ///< an operator has accepted that
    bool wrote_nothing = false;
    std::string arguments = {};                   ///< a digest; empty if any arguments fit
    Response failure = {};                        ///< for `failed_for_good`
    std::vector<std::string> failure_types = {};  ///< of a C++ exception: its own type, and then its bases
    protocol::Returned returned = protocol::Returned::success;
    bool follows_failed_undo = false;
    bool is_refused_undo = false;  ///< it has stopped the request, and an operator may change its outcome

    /// Returns "charge", or "ship[item]".
    std::string label() const { return item.empty() ? name : name + "[" + item + "]"; }
};

struct StepJournal {
    std::uint32_t attempt = 0;                  ///< the attempt of the record that may use this copy from its claim
    bool complete = true;                       ///< false: steps may have started that have no entry
    bool undoing = false;                       ///< the callback for abandoned requests has started to undo it
    std::vector<std::string> first_names = {};  ///< the steps that the first attempt declared
    std::string stop_reason = {};               ///< why the last attempt was stopped; it names no item
    std::vector<JournalEntry> entries = {};
    std::uint64_t listed_by = 0;  ///< the version of an attempt that may have written a standing entry
    /// The request may have had an effect outside its steps, so no attempt continues it. It is also stored as
    /// `undoing`, which has that meaning for readers that do not know it.
    bool own_effect = false;

    /// Lets the next attempt differ as the last one did. Returns false if there is nothing to accept.
    bool accept_difference();
};

inline constexpr std::string_view own_effect_reason =
    "it has had an effect outside its steps, which a retry would repeat";

/// A binding adds this header to a value that reports a failure in other ways than by its status.
inline constexpr std::string_view returned_failure_header = "Nebis-Returned-Failure";
/// Marks the result of a request that has left nothing behind but a step's refusal. Other content may take its key.
inline constexpr std::string_view declined_header = "Nebis-Declined";
/// Marks the refusal that an operator has given a step.
inline constexpr std::string_view operator_header = "Nebis-Settled";

bool has_mark(const Response& response, std::string_view header) noexcept;
void set_mark(Response& response, std::string_view header);
void remove_mark(Response& response, std::string_view header) noexcept;

protocol::Returned returned_by(const Response& value) noexcept;

std::string encode_journal(const StepJournal& journal);
std::optional<StepJournal> decode_journal(std::string_view bytes);

Response journal_response(const StepJournal& journal);
bool is_journal(const Response& response) noexcept;

/// Reads the journal of a whole, opened record that still has its details. It is incomplete if the record has none,
/// like those of release 0.4.0.
StepJournal read_journal(const Record& record);

}  // namespace nebis::payload
