// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checker.hpp"
#include "oracle.hpp"

#include <set>
#include <utility>

namespace nebis::sim::programs {

/// What the application knows about one key. An attempt is named by its fencing token.
struct RequestLog {
    Block program;
    bool flag = false;
    /// It has thrown an exception of its own after a failed step. A client's retry ends it, but the callback's does
    /// not.
    bool needs_client = false;
    std::vector<std::pair<std::uint64_t, LedgerEntry>> entries = {};  ///< each with the attempt that called the step
    std::set<std::uint64_t> undone_by = {};                           ///< the attempts whose callback asked to end it
    std::set<std::uint64_t> cancelled = {};                           ///< those after which an operator ended it
};

/// In the body of a response, the program's answer follows this text.
inline constexpr std::string_view answer_prefix = " saw ";

/// Compares the log with the statuses of the key's record and with the clients' answers, at the end of a simulation.
std::optional<proof::Violation> check_request(const RequestLog& log, const proof::KeyHistory& history);

}  // namespace nebis::sim::programs
