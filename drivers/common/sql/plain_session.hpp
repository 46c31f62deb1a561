// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"
#include "toolkit/user_watch.hpp"

#include <memory>
#include <string>

namespace nebis::driver {

/// A connection to a store's database for statements on other tables. **Threads**: one at a time.
class PlainSession {
public:
    virtual ~PlainSession() = default;
    /// Runs and commits one statement. Returns the first value of its first row, or an empty text if it has no rows.
    virtual Result<std::string> value(const std::string& sql, Deadline deadline) = 0;
    virtual bool usable() noexcept = 0;
    virtual bool in_transaction() const noexcept = 0;
    virtual UserWatch& user() noexcept = 0;
};

/// A store in a database server implements this. The record table does not have to exist.
class PlainSessions {
public:
    virtual ~PlainSessions() = default;
    virtual Result<std::unique_ptr<PlainSession>> open_plain(Deadline deadline) const = 0;
};

template <class Connection>
class PlainSessionOn final : public PlainSession {
public:
    explicit PlainSessionOn(std::unique_ptr<Connection> connection) : connection_(std::move(connection)) {}

    Result<std::string> value(const std::string& sql, Deadline deadline) override {
        auto rows = connection_->query(sql, deadline);
        if (!rows) return std::move(rows).error();
        return rows->size() == 0 ? std::string() : std::string(rows->bytes(0, 0));
    }
    bool usable() noexcept override { return connection_->usable(); }
    bool in_transaction() const noexcept override { return connection_->in_transaction(); }
    UserWatch& user() noexcept override { return connection_->user(); }

private:
    std::unique_ptr<Connection> connection_;
};

}  // namespace nebis::driver
