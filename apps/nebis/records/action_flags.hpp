// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/bulk.hpp"
#include "records/filter_flags.hpp"
#include "records/shared.hpp"

#include <optional>
#include <string>
#include <vector>

namespace nebis::app {

struct ResponseFlags {
    std::string status, body_file;
    std::optional<std::string> body;
    std::vector<std::string> headers;

    bool any() const noexcept { return body || !status.empty() || !body_file.empty() || !headers.empty(); }
};

/// The flags of `records settle`, `ask`, `accept` and `purge`.
struct ActionFlags : OperatorFlags {
    std::vector<std::string> ids;
    FilterFlags filter;  ///< with ids, its status is the one that the operator saw
    std::optional<std::uint64_t> version;
    std::optional<std::string> from;
    std::vector<std::string> match, meanings, explained;
    std::string outcome_column, encoding, delimiter, sheet, reason, exception_type, amount_unit, amount_sign;
    std::optional<std::string> booking_delay;
    ResponseFlags response, refusal;
    std::optional<std::size_t> confirm, confirm_free;
    bool happened = false, refused = false, did_not_happen = false, rows_repaired = false;
    bool all = false, again = false, yes = false, dry_run = false, free_unmentioned = false, complete = false;

    /// False if standard input is no terminal, or has been read as a file.
    bool can_ask() const;
};

void add_action_flags(CLI::App& command, bulk::Verb verb, ActionFlags& flags);
/// Reads the files that the flags name. **Errors**: `rejected_input` "invalid", and those of `read_input`.
Result<bulk::Request> request_of(bulk::Verb verb, const ActionFlags& flags);

/// Shows the plan, asks for its count, and applies it.
ExitCode act_on_many(const Admin& admin, const bulk::Request& request, const ActionFlags& flags);
void wait_for_caches(std::chrono::milliseconds cached_for);

}  // namespace nebis::app
