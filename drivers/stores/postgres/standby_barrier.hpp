// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "client/errors.hpp"

#include <atomic>
#include <cstdint>

namespace nebis::postgres {

/// A commit whose wait for the synchronous standby was canceled is visible on the primary, so reading it back would
/// report it as durable. After such a commit, a store's sessions first wait until the standby has caught up.
/// **Threads**: safe.
class StandbyBarrier {
public:
    void note(const Error& error) noexcept {
        if (is_unreplicated(error)) ++canceled_;
    }

    /// Returns at once unless such a commit is outstanding. **Errors**: never `maybe_applied`.
    Result<void> pass(Connection& connection, Deadline deadline) {
        const std::uint64_t canceled = canceled_.load();
        if (canceled == confirmed_.load() || connection.in_transaction()) return {};
        if (auto waited = connection.run({{Sql::await_standby}}, deadline); !waited)
            return Error(ErrorKind::unavailable, "the synchronous standby of PostgreSQL hasn't confirmed a commit",
                         waited.error().message(), "check the standby in pg_stat_replication")
                .with_code("postgres-standby");
        confirmed_ = canceled;  // an older value from a slower thread only causes another wait
        return {};
    }

private:
    std::atomic<std::uint64_t> canceled_{0}, confirmed_{0};
};

}  // namespace nebis::postgres
