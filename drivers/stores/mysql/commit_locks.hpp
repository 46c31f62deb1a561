// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/script.hpp"
#include "nebis/store.hpp"

#include <span>
#include <string>
#include <string_view>

namespace nebis::mysql {

/// Keeps readers from acting on a commit that is not durable. Without a binary log, InnoDB makes a commit visible
/// before it is on disk, and a crash undoes it. So the writer holds a lock, named after the row's status, owner and
/// key, until COMMIT returns, and readers wait for that lock. The commit and the release are sent together, so a
/// paused client blocks no reader.
class CommitLocks {
public:
    CommitLocks& add(std::span<const BeginRequest> begins);
    CommitLocks& add(std::span<const FinishRequest> finishes);
    /// Ends a script: takes the locks, commits, and releases all named locks of the session.
    void write_commit(Script& script) const;
    /// Adds an assignment that takes the locks to a SET statement. The caller commits and releases the locks.
    void write_assignment(Script& script) const;

private:
    void add(RecordStatus status, const Owner& owner, std::string_view trace_id);

    std::string taking_;
};

/// `record_columns` for readers that act on the result. If a row's commit does not finish within one second, its status
/// reads as `committing`.
std::string_view durable_columns();
inline constexpr std::string_view committing = "committing";

}  // namespace nebis::mysql
