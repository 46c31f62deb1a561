// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"
#include "protocol/record_rules.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::driver {

/// The SQL with which a program's transaction claims a key for `claim: inside`. It leaves nothing in the session, and
/// on MySQL it reads no table, because that would start the transaction's snapshot before the handler takes its locks.
class ClaimStatements {
public:
    enum class Failure : std::uint8_t {
        blocked,  ///< another transaction has the key; ours is unharmed
        locked,   ///< the row has changed, and ours may now hold a lock on it
        aborted,  ///< a conflict after which ours must be rolled back
        other,
    };

    /// **Errors**: `misconfigured` for an unknown dialect.
    static Result<ClaimStatements> make(std::string_view dialect, const std::string& table);

    /// The statement changes one row if it claims the key. It inserts `row`, or replaces a row that is still `old`.
    SqlStatement claim(const BeginRequest& request, const protocol::RowHead& row,
                       const std::optional<protocol::RowHead>& old) const;
    /// The statement changes one row if the attempt still has its record; see `nebis_mark_statement`.
    SqlStatement mark(std::string_view trace_id, std::uint64_t version, const Owner& owner,
                      std::string_view hold_mark) const;
    /// Statements to run before a take-over, in reverse order. One of them reports the row's id as a generated id.
    std::vector<SqlStatement> find_row_id(std::string_view trace_id) const;
    /// Adds the primary key to an UPDATE. Through the key's index, MariaDB would also lock the gap before the key, and
    /// so block the claims of other keys until the transaction ends.
    static void add_row_id(SqlStatement& update, std::int64_t row_id);
    /// When the client must cancel the statement, because SQL cannot limit its wait for a lock. 0: never.
    int timeout_seconds() const noexcept;
    /// `sqlstate` is null for a statement that changed no row.
    Failure classify(const char* sqlstate, int vendor_code) const noexcept;

private:
    enum class Dialect : std::uint8_t { mariadb, mysql, tidb, postgres, h2 };

    ClaimStatements(Dialect dialect, const std::string& table);

    Dialect dialect_;
    std::string table_, insert_, update_, mark_;
};

}  // namespace nebis::driver
