// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "database.hpp"
#include "failures.hpp"
#include "rows.hpp"
#include "session_settings.hpp"

namespace nebis::plain_sql {

/// One transaction on a borrowed connection. Statements are queued until a result is needed, and then sent in as few
/// round trips as the server allows. The destructor rolls back and returns the connection.
/// **Errors** are thrown. Only the commit of a write can throw `maybe_applied`.
class Transaction {
public:
    Transaction(Database& database, Purpose purpose, Deadline deadline);
    ~Transaction();
    Transaction(const Transaction&) = delete;
    Transaction& operator=(const Transaction&) = delete;

    const Database& database() const noexcept { return database_; }
    const Dialect& dialect() const noexcept { return dialect_; }
    Parameters& parameters() noexcept { return parameters_; }
    /// True if several statements travel as one.
    bool joins() const noexcept;

    /// Queues a statement that changes no data.
    void prepare(std::string sql) { queue_.push_back(std::move(sql)); }
    void write(std::string sql);
    /// Sends the queued statements.
    void flush();
    Rows query(std::string sql);
    /// Returns the first value of the first row.
    std::int64_t number(std::string sql) { return number_of(query(std::move(sql)).at(0).at(0)); }

    void commit();
    Rows query_and_commit(std::string sql);
    /// `query_and_commit` for a statement that writes.
    Rows write_returning(std::string sql);
    /// Returns the number of rows that the statement changed.
    std::size_t write_and_commit(const std::string& sql);

    // For MySQL, which takes one statement at a time. These two are in place of all calls above.
    /// Reads with the application's session settings. Call it first.
    Rows peek(std::string sql);
    /// Runs a statement that commits by itself, and returns the number of rows that it changed. It must change none
    /// unless the result of `lock_at_start` shows that this session has the locks.
    std::size_t write_alone(std::string sql);

    /// For the MySQL family: an expression that is 1 if it gets the named lock, and otherwise 0. `name` is SQL. The
    /// lock is released after the transaction.
    std::string named_lock(const std::string& name, int wait_seconds);
    /// Evaluates `locks` before the transaction's first statement, and returns an expression for the result.
    std::string lock_at_start(std::string locks);
    /// Fails, and closes the connection so that the pool can find a new primary.
    [[noreturn]] void refuse_read_only();
    /// Fails, because a driver has replaced the session that ran the opening statements.
    [[noreturn]] void refuse_changed_session();

private:
    enum class State : std::uint8_t { unopened, peeked, open, closed, broken };

    std::vector<SqlStatement> encode(Statements statements) const;
    void check_sizes(std::span<const SqlStatement> statements) const;
    Statements rollback_statements() const;
    /// Runs statements that clean up after the work, even a little past the deadline. Returns whether they succeeded.
    bool tidy(Statements statements);
    Replies run(std::span<const SqlStatement> statements, bool ends, Deadline deadline);
    /// Sends the queue, and returns the reply to its last statement.
    Reply send(bool then_commit);
    void sync_file();
    [[noreturn]] void fail_with(const Failure& failure, bool may_have_committed);

    Database& database_;
    const Purpose purpose_;
    const Deadline deadline_;
    std::unique_ptr<Connection> connection_;  ///< null once the watch has taken it over
    const Dialect dialect_;
    Parameters parameters_;
    Statements queue_;
    std::string first_locks_;
    std::vector<std::string> lock_names_;
    State state_ = State::unopened;
    bool wrote_ = false;
};

/// Returns the server's clock. Fails on a read-only server.
StoreMillis clock_of_primary(Transaction& transaction);

/// Calls `work` with a new transaction, which it must commit if it writes.
template <class Work>
auto transact(Database& database, Purpose purpose, Deadline deadline, Work work) {
    return catching([&] {
        Transaction transaction(database, purpose, deadline);
        return work(transaction);
    });
}

/// Calls `attempt` again, a few times at most, while its transaction loses a race.
template <class Attempt>
auto repeat_lost_races(Attempt attempt) {
    constexpr int max_tries = 4;
    auto result = attempt();
    for (int tries = 1; tries < max_tries && !result && lost_race(result.error()); ++tries) result = attempt();
    return result;
}

}  // namespace nebis::plain_sql
