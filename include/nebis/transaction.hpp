// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"

#include <cstdint>
#include <exception>
#include <optional>
#include <string>
#include <vector>

/// Finishes a record in a transaction of the application's own database library. `nebis/pqxx.hpp`, `nebis/soci.hpp`
/// and `nebis/drogon_orm.hpp` are built on this. See adapters/README.md.
///
/// - A connection to another database or schema than the records' is refused, and the body is rolled back.
/// - A route that catches a failed statement and responds with a success gets 500, if the transaction is lost.
/// - On PostgreSQL, the role and search path that the body sets also apply to its deferred triggers.
/// - At SERIALIZABLE, PostgreSQL may see a conflict between the records of different keys. One request gets 503, and
///   its retry runs.
namespace nebis {

/// Returns the UPDATE that finishes this attempt's record, with the operation's table, retention, size limit, sealing
/// and sender. Run it before the commit, and roll back unless it changes one row. Empty if the attempt has no record,
/// as in observe mode. `status` is `success` or `rejected`. **Errors**: roll back.
Result<std::optional<SqlStatement>> finish_statement(const Execution& execution, const Response& response,
                                                     RecordStatus status = RecordStatus::success);

/// The isolation level of a transaction that Nebis begins. `session` leaves the connection's own default.
enum class Isolation : std::uint8_t { session, read_committed, repeatable_read, serializable };

/// What a library knows of its transaction after the body, and Nebis cannot find out with SQL.
enum class TransactionState : std::uint8_t {
    unknown,
    not_begun,    ///< it got no connection
    rolled_back,  ///< by the body, or after a failed statement; the connection still works
    left,         ///< the body may have written outside it, as on a new connection
};

/// An idle connection that is borrowed for one attempt. Nebis begins and ends its transaction with SQL.
class SqlConnection {
public:
    virtual ~SqlConnection() = default;
    /// The address of the object that the body gets.
    virtual void* handle() = 0;
    /// Runs one statement without parameters, and returns the number of changed rows. Throws if it fails. The first
    /// line of the exception's text is logged, so it must not quote the statement.
    virtual std::int64_t execute(const std::string& sql) = 0;
    virtual TransactionState state() noexcept { return TransactionState::unknown; }
};

/// A transaction that the library has begun. Its destructor rolls back, unless `commit` was called.
class SqlTransaction : public SqlConnection {
public:
    virtual void commit() = 0;
};

/// Returns a runner for records in PostgreSQL, MariaDB or MySQL. It calls `borrow` for each attempt, on the handler's
/// thread. If that throws, the body does not run, and the caller is asked to retry.
std::shared_ptr<TransactionRunner> sql_runner(std::function<std::unique_ptr<SqlConnection>()> borrow);
std::shared_ptr<TransactionRunner> sql_runner(std::function<std::unique_ptr<SqlConnection>()> borrow,
                                              Isolation isolation);

/// A transaction of a non-blocking library. A function with `done` calls it once, or fails by throwing or dropping it.
/// After a failed statement or a rollback, the library must not run further statements outside the transaction.
class AsyncSqlTransaction {
public:
    using Done = std::function<void(std::exception_ptr failure, std::int64_t changed_rows)>;

    virtual ~AsyncSqlTransaction() = default;
    virtual void begin(Done done) = 0;
    /// The address of the object that the body gets.
    virtual void* handle() = 0;
    /// The parameters are texts. `sql` has the server's own placeholders: `$1` for PostgreSQL, and otherwise `?`.
    virtual void execute(std::string sql, std::vector<std::string> parameters, Done done) = 0;
    virtual void commit(Done done) = 0;
    /// Called unless the commit has succeeded, also while the body is still running. It must not throw.
    virtual void roll_back() = 0;
    /// Runs a task later, on a thread that may call `roll_back`. It is called from any thread.
    virtual void post(std::function<void()> task) = 0;
    /// Runs a statement before the body's first query. A transaction that begins with that query may defer it.
    virtual void execute_first(std::string sql, Done done) { execute(std::move(sql), {}, std::move(done)); }
    virtual TransactionState state() noexcept { return TransactionState::unknown; }
};

/// Returns a runner for `Handler::atomic_later`, which holds no thread. It calls `make` for each attempt, on the call's
/// executor. The body starts on the thread on which the transaction calls `done`.
std::shared_ptr<TransactionRunner> async_sql_runner(std::function<std::unique_ptr<AsyncSqlTransaction>()> make);

}  // namespace nebis
