// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/script.hpp"
#include "nebis/store.hpp"

#include <span>
#include <string>
#include <string_view>

namespace nebis::mysql {

/// Without a binary log InnoDB shows a commit to others before it is on disk, and a crash takes it back. So whoever
/// commits a record holds a lock, named after what he wrote, until COMMIT has returned; who reads that waits for it.
/// Commit and release travel together: a client that stands still keeps nobody waiting.
class CommitLocks {
public:
    CommitLocks& add(std::span<const BeginRequest> begins);
    CommitLocks& add(std::span<const FinishRequest> finishes);
    /// The end of a script. All named locks of the session go with it.
    void write_commit(Script& script) const;
    /// For whoever commits and lets them go by himself: values that take them, each behind a comma.
    std::string_view taking() const noexcept { return taking_; }

private:
    void add(RecordStatus status, const Owner& owner, std::string_view trace_id);

    std::string taking_;
};

/// `record_columns` for readers who act on what they see. A row whose commit isn't over within a second has the status
/// `committing`.
std::string_view durable_columns();
inline constexpr std::string_view committing = "committing";

}  // namespace nebis::mysql
