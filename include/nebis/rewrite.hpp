// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Lists all rows of a table and rewrites their bodies, so that they can be sealed with a new key. A store's session
/// can optionally implement RowRewriter.
namespace nebis {

/// Rows in the byte order of their trace ids.
struct RowPage {
    std::vector<Record> rows;    ///< as stored, not unsealed
    std::size_t unreadable = 0;  ///< damaged rows that were skipped
    std::string last;            ///< the cursor for the next page; empty on the last page
};

/// Writes both bodies if trace_id, version, owner, status and update_time are still those of `seen`. No other column
/// changes, not even update_time. A write in the same millisecond as the read could go unnoticed, so rewrite only rows
/// that have been unchanged for a second.
struct RewriteRequest {
    const Record* seen = nullptr;
    std::string_view request_body;
    const Response* response = nullptr;  ///< null if `seen` has no response
};

/// Threads, deadlines and errors are those of the StoreSession that implements it.
class RowRewriter {
public:
    virtual ~RowRewriter() = default;
    /// Returns at most `limit` rows. `after` is `last` of the previous page, or empty for the first page.
    virtual Result<RowPage> page(std::string_view after, std::size_t limit, Deadline deadline) = 0;
    /// The result is true if the row was durably written, and false if it has changed, is deleted or is locked. The
    /// requests are unique and in the order of the page.
    virtual void rewrite(std::span<const RewriteRequest> in, std::span<Result<bool>> out, Deadline deadline) = 0;
    /// Returns a rewriter for the archive table, or null if there is none. There a key can occur several times, with
    /// growing versions. The rewriter may outlive this session, and is for one thread at a time.
    virtual Result<std::unique_ptr<RowRewriter>> archive(Deadline) { return std::unique_ptr<RowRewriter>(); }
};

}  // namespace nebis
