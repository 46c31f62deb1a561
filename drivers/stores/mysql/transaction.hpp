// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "commit_locks.hpp"

/// The one-phase XA transaction around the body of an `atomic` attempt. While it is active, the server refuses every
/// statement that would end it, including COMMIT and DDL with an implicit commit. After a deadlock it refuses further
/// writes. Ordinary transactions have no such protection.
namespace nebis::mysql {

class Transaction {
public:
    /// The names of the transaction and its savepoint derive from `owner`, so a body cannot use them by accident.
    Transaction(Connection& connection, const Options& options, const Owner& owner);

    // ---- parts of a script, in this order

    /// Restores the session settings for Nebis's own statements, which a body may have changed, and sets @ms to the
    /// server's clock. Every transaction must end with these settings, because the next one starts with them.
    /// `for_writing` makes the script fail on a server that has become read-only. Also takes `locks`.
    void write_ours(Script& script, bool for_writing = true, const CommitLocks& locks = {}) const;
    void write_start(Script& script) const;
    /// Applies the body's settings and sets its savepoint. `left` is the time until the attempt's deadline.
    void write_body(Script& script, std::chrono::milliseconds left) const;

    /// Releases the body's savepoint, restores Nebis's settings and takes `locks`.
    void write_after_body(Script& script, const CommitLocks& locks) const;
    /// Adds the checks that `fault_in` reads, and sends XA END. It must come last in the script.
    void write_end(Script& script);

    /// Checks the answers to a script with `write_after_body` and `write_end`. An error means: do not commit.
    std::optional<Error> fault_in(const Result<Answers>& answers, const Script& script, Deadline deadline);

    /// Call this after `write_end`. **Errors**: `maybe_applied` if the outcome is unknown; otherwise nothing committed.
    Result<void> commit(Deadline deadline);
    /// Rolls back an open transaction. Marks the connection unusable if that fails or the body tried to end it.
    void roll_back(Deadline deadline);

    // ---- rollbacks that notice changes to tables without transactions

    /// Call this after the body. If its last statement deadlocked, that statement carries the rollback's warning.
    void check_last_statement(Deadline deadline);
    /// Undoes the body's work and keeps the claim. False if that is impossible.
    bool undo_body(Deadline deadline);
    /// Ends the transaction but keeps the named locks, which `roll_back` releases. False if the server refused.
    bool abandon(Deadline deadline);
    /// Call this when the savepoint is gone: abandons the transaction and returns an error that says what ended it.
    Error why_it_ended(Deadline deadline);
    /// After `abandon`, before the next `write_start`.
    void restart() noexcept { state_ = State::active; }
    /// True if the server has warned that it could not undo everything.
    bool rollback_was_incomplete() const noexcept { return incomplete_; }

private:
    /// Runs a script that ends with a rollback, and reads the rollback's warnings.
    bool run_rollback(Script& script, Deadline deadline);
    void note_warnings(const Answer& warnings) noexcept;
    void write_named(Script& script, std::string_view verb, std::string_view rest = {}) const;
    /// Adds the query that shows whether the body tried to end the transaction, unless it only read and wrote rows.
    void write_question(Script& script);
    bool answers_match(const Answers& answers, const Script& script) const;
    bool body_tried_to_end_it(const Answers& answers) const;

    Connection& connection_;
    const Options& options_;
    std::string name_;
    std::string savepoint_;
    std::optional<std::size_t> question_;  ///< the index of the query that `write_question` added last
    bool incomplete_ = false;
    bool reusable_ = true;  ///< false: the connection must not return to the pool
    enum class State : std::uint8_t { active, idle, over } state_ = State::active;
};

}  // namespace nebis::mysql
