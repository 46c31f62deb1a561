// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checker.hpp"
#include "oracle.hpp"

#include <map>
#include <set>
#include <utility>

namespace nebis::sim::programs {

/// What the application knows about one key. An attempt is named by its fencing token.
struct RequestLog {
    Block program;
    bool flag = false;
    /// The last attempt that threw an exception of its own after the faults had ended, with no step in doubt.
    std::uint64_t threw_at_rest = 0;
    std::vector<std::pair<std::uint64_t, LedgerEntry>> entries = {};  ///< each with the attempt that called the step
    std::set<std::uint64_t> undone_by = {};                           ///< the attempts whose callback asked to end it
    std::set<std::uint64_t> cancelled = {};                           ///< those after which an operator ended it

    struct Start {
        std::uint64_t attempt = 0;    ///< of the request
        std::size_t row_changes = 0;  ///< of the request's record, before the step's handler ran
        std::string name, item;
    };
    std::vector<Start> starts = {};

    bool has_rows = false;                   ///< the program runs in a transaction
    std::vector<std::uint64_t> booked = {};  ///< the attempts whose rows have committed

    // For the programs of `generate_with_undos`.
    bool has_undos = false;
    bool may_differ = false;   ///< it has met a bug or caught a failed undo, which a retry need not see again
    bool ran_at_rest = false;  ///< it has run since the faults ended, so a stop is no longer a passing one
    std::set<std::uint64_t> declined = {};                   ///< the attempts that returned a 402
    std::multimap<std::uint64_t, std::string> coupons = {};  ///< the items for which each attempt has asked for one
    std::map<std::uint64_t, std::string> standing_ids = {};  ///< the trace id of the entry that each attempt may write
    std::set<std::uint64_t> listed = {};                     ///< the attempts whose entries are open at the end
};

/// In the body of a response, the program's answer follows this text.
inline constexpr std::string_view answer_prefix = " saw ";

/// True if the key's last request may stay stopped: an effect remains or a step is unknown, and an undo was refused or
/// a retry may differ.
bool may_need_operator(const RequestLog& log, const proof::KeyHistory& history, bool has_unknown_step);

/// True if the key's last request stays open, because no retry gets past an exception of the program's own. A program
/// with declared undo steps throws one only after it has undone everything, which must end the request.
bool keeps_throwing(const RequestLog& log, const proof::KeyHistory& history);

/// Compares the log with the statuses of the key's record and with the clients' answers, at the end of a simulation.
std::optional<proof::Violation> check_request(const RequestLog& log, const proof::KeyHistory& history);

}  // namespace nebis::sim::programs
