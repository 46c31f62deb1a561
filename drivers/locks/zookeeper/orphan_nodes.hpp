// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "session.hpp"

#include <map>
#include <vector>

namespace nebis::zookeeper {

/// Tracks the nodes that this process may still own. They live as long as its session, so a lock that is never
/// released, or whose release was lost, must be deleted after it expires. **Threads**: safe.
class OrphanNodes {
public:
    using Stamp = std::uint64_t;

    void note(const std::string& path, const Owner& owner, std::int64_t lease_millis);
    Stamp stamp(const std::string& path) const;  ///< 0: not tracked
    /// Stops tracking the path, unless `note` was called for it after `stamp` was read.
    void forget(const std::string& path, Stamp stamp);
    /// Deletes this session's expired nodes, for at most half a second. A node with the noted owner expires by the
    /// monotonic clock, whatever its value says, because the wall clock may have stepped back. A node with another
    /// owner expires by the wall clock, `now_millis`.
    void sweep(Session& session, std::int64_t now_millis);

private:
    using Clock = std::chrono::steady_clock;
    struct Noted {
        Clock::time_point until;
        Stamp stamp = 0;
        Owner owner;
    };
    std::vector<std::pair<std::string, Noted>> due() const;
    void look_later(const std::string& path, Stamp stamp);

    mutable std::mutex mutex_;
    std::map<std::string, Noted> noted_;
    Stamp last_ = 0;
};

}  // namespace nebis::zookeeper
