// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "file.hpp"

#include <memory>

namespace nebis::sqlite {

/// Waits until another connection, in any process, commits to the file. inotify reports writes to the write-ahead log,
/// and SQLite's `data_version` shows whether they were committed. Slow polling is the fallback if no event arrives.
class ChangeWatch {
public:
    explicit ChangeWatch(std::shared_ptr<detail::File> file);
    ~ChangeWatch();
    ChangeWatch(const ChangeWatch&) = delete;
    ChangeWatch& operator=(const ChangeWatch&) = delete;

    /// Returns true if something was committed since the last call returned. **Threads**: one at a time.
    bool wait(Deadline deadline);

private:
    bool changed();
    void watch_log();
    /// Waits for an inotify event until `until`. Returns true if one arrived.
    bool listen(Deadline until);

    std::shared_ptr<detail::File> file_;
    std::unique_ptr<Connection> connection_;
    Statement data_version_;
    std::int64_t seen_ = -1;
    int inotify_ = -1;
    bool watching_ = false;
    Deadline flush_until_ = {};  ///< until this time, the last write to the log may still become a commit
    std::size_t step_ = 0;       ///< the number of quick checks since the last event
};

}  // namespace nebis::sqlite
