// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dialect.hpp"
#include "sql/activity/server_activity.hpp"
#include "sql/schema_checks.hpp"

#include <mutex>

namespace nebis::plain_sql {

inline constexpr driver::TableNameRule table_names{55, "", true};

/// What a store shares with its sessions. **Threads**: safe.
class Database {
public:
    Database(std::shared_ptr<ConnectionSource> connections, Options its_options, std::string its_table);

    /// Empty until the server has answered once.
    std::optional<Dialect> dialect() const {
        const std::lock_guard lock(mutex_);
        return dialect_;
    }
    void set_dialect(const Dialect& dialect) {
        const std::lock_guard lock(mutex_);
        dialect_ = dialect;
    }

    /// A host's login may wait for a slow server beyond the deadline, as a statement does.
    Result<std::unique_ptr<Connection>> borrow(Purpose purpose, Deadline deadline);
    /// Borrows a connection for a query about the server's sessions.
    Result<driver::ActivityRows> query_activity(const std::string& sql, Deadline deadline) const;
    driver::SessionWatch& watch() noexcept { return watch_; }

    const std::shared_ptr<ConnectionSource> source;
    const Options options;
    const std::string table;

private:
    mutable std::mutex mutex_;  ///< guards `dialect_`
    std::optional<Dialect> dialect_;
    driver::SessionWatch watch_;  ///< last, because its thread uses the other members
};

}  // namespace nebis::plain_sql
