// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dialect.hpp"
#include "sql/schema_checks.hpp"

#include <mutex>

namespace nebis::plain_sql {

inline constexpr driver::TableNameRule table_names{55, "", true};

/// What a store shares with its sessions. **Threads**: safe.
class Database {
public:
    Database(std::shared_ptr<ConnectionSource> connections, Options its_options, std::string its_table)
        : source(std::move(connections)), options(its_options), table(std::move(its_table)) {}

    /// Empty until the server has answered once.
    std::optional<Dialect> dialect() const {
        const std::lock_guard lock(mutex_);
        return dialect_;
    }
    void set_dialect(const Dialect& dialect) {
        const std::lock_guard lock(mutex_);
        dialect_ = dialect;
    }

    const std::shared_ptr<ConnectionSource> source;
    const Options options;
    const std::string table;

private:
    mutable std::mutex mutex_;  ///< guards `dialect_`
    std::optional<Dialect> dialect_;
};

}  // namespace nebis::plain_sql
