// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "transaction.hpp"

/// The named and advisory locks. Their names are those of the native drivers, with which they must agree.
namespace nebis::plain_sql {

/// Trace ids.
using Keys = std::vector<std::string_view>;

/// Tries the locks under which new keys are inserted. Call it before the first statement. Returns a text expression
/// with '1' for each key that this transaction may insert, and '0' for the others.
std::string try_key_locks(Transaction& transaction, const Keys& keys);
/// For PostgreSQL: an expression that is 1 if it gets that lock for the key in `column`.
std::string try_key_lock(const Transaction& transaction, const std::string& column);
bool has_key_locks(const Dialect& dialect) noexcept;

/// TiDB and H2 have no lock that can be tried without waiting. There, row locks keep concurrent passes apart.
bool try_maintenance_lock(Transaction& transaction);
bool try_schema_lock(Transaction& transaction);

/// Without a binary log, InnoDB shows a commit before it is on disk. The writer therefore holds a lock for each row
/// until COMMIT returns, and readers wait for it.
class CommitLocks {
public:
    explicit CommitLocks(Transaction& transaction) : transaction_(transaction) {}
    void add(const protocol::RowHead& written, std::string_view trace_id);
    /// The statement that takes the locks, for a caller that commits by itself.
    std::string statement() const { return "DO " + locks_; }
    void lock_and_commit();
    /// For `Transaction::write_alone`: takes these locks and those of the keys at the start. Returns a condition that
    /// is true if this session has them all.
    std::string take_with_key_locks(const Keys& keys);

private:
    Transaction& transaction_;
    std::string locks_;
};

/// A row's status, or `RecordRow::committing` if its commit takes more than a second.
std::string durable_status(const Dialect& dialect);

}  // namespace nebis::plain_sql
