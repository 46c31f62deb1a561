// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"

#include <memory>
#include <string>
#include <utility>

namespace nebis::postgres {

/// Opens a transaction and tries an advisory lock in it. `key` is the lock function's argument list, in parentheses.
/// Returns false, with the transaction closed, if another session holds the lock.
Result<bool> try_transaction_lock(Connection& connection, const std::string& key, Deadline deadline);

/// An advisory lock that is held across transactions and is released at the latest when the process ends. On a direct
/// connection it is a session lock. Behind a pooler a second connection holds it in an open transaction, which has no
/// snapshot and so delays neither VACUUM nor CREATE INDEX CONCURRENTLY.
class ExclusiveLock {
public:
    ExclusiveLock(Options options, std::string key) : options_(std::move(options)), key_(std::move(key)) {}

    /// `connection` is the one that does the protected work. Returns false if another session holds the lock.
    Result<bool> try_take(Connection& connection, Deadline deadline);
    Result<void> release(Connection& connection, Deadline deadline);
    /// Whether the second connection has broken, which releases the lock.
    bool lost() const noexcept { return holder_ && !holder_->usable(); }
    /// Closes the second connection.
    void abandon() noexcept { holder_.reset(); }

private:
    Options options_;
    std::string key_;
    std::unique_ptr<Connection> holder_;
};

}  // namespace nebis::postgres
