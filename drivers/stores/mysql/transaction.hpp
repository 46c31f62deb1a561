// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "commit_locks.hpp"

/// The transaction around the body of an `atomic` attempt: XA with one phase. While it is active the server refuses
/// whatever would end it, a COMMIT as well as DDL that commits by itself; after a deadlock it refuses further writes.
/// No other transaction of this server has a guard like that.
namespace nebis::mysql {

class Transaction {
public:
    /// `owner` makes its name, and that of its savepoint, one that no body meets by chance.
    Transaction(Connection& connection, const Options& options, const Owner& owner);

    // ---- parts of a script, in this order

    /// The session's settings for our own statements, whatever a body has left. Whoever ends a transaction leaves
    /// these: the next one begins with them. @ms becomes the server's clock.
    /// `for_writing` makes the script fail on a server that has become read-only.
    void write_ours(Script& script, bool for_writing = true) const;
    void write_start(Script& script) const;
    /// The settings for the body and its savepoint. `left`: until the attempt's deadline.
    void write_body(Script& script, std::chrono::milliseconds left) const;

    /// After the body: back to our own settings.
    void write_after_body(Script& script) const;
    /// Last: nothing more is written, and `fault_in` can tell.
    void write_end(Script& script, const CommitLocks& locks = {});

    /// Why nothing of the body may count, from the answer to a script with `write_after_body` and `write_end`.
    std::optional<Error> fault_in(const Result<Answers>& answers, const Script& script, Deadline deadline);

    /// After `write_end`. **Errors**: `maybe_applied` when nobody knows; else it is surely rolled back.
    Result<void> commit(Deadline deadline);
    /// Ends it if it is still there; spends the connection when that fails or when the body had tried to end it.
    void roll_back(Deadline deadline);

    // ---- rollbacks that notice changes to tables without transactions

    /// After the body. A statement that ended in a deadlock carries the warning of the rollback.
    void check_last_statement(Deadline deadline);
    /// Undoes the body's work and keeps the claim. False if that is impossible.
    bool undo_body(Deadline deadline);
    /// Ends the transaction but keeps the named locks, which `roll_back` releases. False if the server refused.
    bool abandon(Deadline deadline);
    /// Call this when the savepoint is gone: abandons the transaction and returns who ended it.
    Error why_it_ended(Deadline deadline);
    /// After `abandon`, before the next `write_start`.
    void restart() noexcept { state_ = State::active; }
    /// True if the server has warned that it could not undo everything.
    bool rollback_was_incomplete() const noexcept { return incomplete_; }

private:
    /// Runs a script that ends with a rollback, and reads the warnings of that.
    bool run_rollback(Script& script, Deadline deadline);
    void note_warnings(const Answer& warnings) noexcept;
    void write_named(Script& script, std::string_view verb, std::string_view rest = {}) const;
    /// Asks whether the body has tried to end it, unless that is plain.
    void write_question(Script& script);
    bool body_tried_to_end_it(const Answers& answers) const;

    Connection& connection_;
    const Options& options_;
    std::string name_;
    std::string savepoint_;
    std::optional<std::size_t> question_;  ///< its place in the script it was written into last
    bool incomplete_ = false;
    bool reusable_ = true;  ///< false: the connection must not return to the pool
    enum class State : std::uint8_t { active, idle, over } state_ = State::active;
};

}  // namespace nebis::mysql
