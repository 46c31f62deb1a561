// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

/// Erases what Nebis has stored about one caller. This is what `nebis erase` runs; see docs/operate/data.md.
namespace nebis {

struct EraseRequest {
    std::string caller;
    std::string tenant = {};  ///< empty: the caller has none
    /// Keeps unexpired records without their request and response, so that a retry does not run again. The trace id
    /// remains, and may show the tenant, the caller and the key.
    bool keep_keys = true;
    bool dry_run = false;
    std::string actor = {}, source = {}, reason = {};  ///< for the audit log; the reason must not name the caller
    /// Gets the name of the current step and the number of items since its last call, on the calling thread.
    std::function<void(const std::string& step, std::size_t items)> progress = {};
};

/// What was erased, or would be in a dry run.
struct EraseResult {
    std::size_t deleted = 0;     ///< records
    std::size_t keys_kept = 0;   ///< records that remain without their request and response
    StoreMillis kept_until = 0;  ///< when the last of those expires
    std::size_t archived = 0, files = 0, causes = 0, summaries = 0;
    std::size_t search_entries = 0;     ///< counted once for each record
    std::vector<std::string> problems;  ///< why data of this caller may remain, each with its remedy
    std::vector<std::string> warnings;
};
std::string to_json(const EraseResult& result);

/// Reads every table and archive of the fleet. Records that are in progress or unknown stay, and are reported as a
/// problem. It is safe while instances run, and can be repeated after an interruption.
/// **Time**: at least five seconds, in which instances drop what they have in memory.
/// **Errors**: those of `Admin`; `unsupported` for a store without TransferSession.
Result<EraseResult> erase_caller(const Admin& admin, const EraseRequest& request);

}  // namespace nebis
