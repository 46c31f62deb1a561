// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/fork.hpp"
#include "codec.hpp"
#include "connect_options.hpp"
#include "nebis/mysql.hpp"
#include "script.hpp"
#include "statement_monitor.hpp"

#include <span>
#include <string>
#include <utility>
#include <vector>

namespace nebis::mysql {

/// One connection that never blocks past a deadline. **Threads**: one at a time.
class Connection {
public:
    /// Connects and pins the session's settings: those on which a promise of the store rests.
    static Result<std::unique_ptr<Connection>> open(const Options& options, Deadline deadline);
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    /// The statements in one round trip (on Galera one by one), an answer for each of the decisive ones. The server
    /// runs none after one that failed. **Errors**: what the server answered to the first that failed; whatever
    /// transaction it was in is still open, so `tidy` next. `unavailable` when nothing was sent. `maybe_applied` when
    /// an answer was lost; then the connection is spent.
    Result<Answers> run(const Script& script, Deadline deadline);

    /// The same for one statement.
    Result<Answer> query(std::string_view sql, Deadline deadline);

    /// Rolls back and lets all advisory locks go; spends the connection when that fails.
    void tidy(Deadline deadline);

    /// For the body of an `atomic` transaction, whose calls block. Until `take_back`.
    MYSQL* lend() noexcept {
        watch_.body_begins();
        return handle_;
    }
    /// False: the body left it broken or busy; then it is spent.
    bool take_back() noexcept;
    /// Of the body that had it last: it has sent nothing but reads and writes of rows.
    bool lent_for_rows_only() const noexcept { return watch_.rows_only(); }
    bool body_may_have_named_transaction() const noexcept { return watch_.may_have_named_transaction(); }
    /// True if the last statement failed.
    bool last_statement_failed() const noexcept { return mysql_errno(handle_) != 0; }
    /// Statements that restore the database and the role that a body may have changed.
    const std::vector<std::string>& resets() const noexcept { return resets_; }
    void set_resets(std::vector<std::string> statements) { resets_ = std::move(statements); }

    bool is_mariadb() const noexcept { return mariadb_connection(handle_) != 0; }
    bool is_galera() const noexcept { return galera_; }
    void mark_as_galera() noexcept { galera_ = true; }
    /// The server's `max_allowed_packet` when this connection was opened.
    std::size_t max_packet() const noexcept { return longest_; }
    /// As the server said last.
    bool in_transaction() const noexcept { return (handle_->server_status & SERVER_STATUS_IN_TRANS) != 0; }
    /// Its number on the server.
    std::uint64_t number() const noexcept { return mysql_thread_id(handle_); }

    /// False: it must not be used again. Looks whether the server has hung up meanwhile, so that a restart costs an
    /// idle connection and not an unknown outcome.
    bool usable() noexcept;
    void spend() noexcept { spent_ = true; }

private:
    explicit Connection(MYSQL* handle) : handle_(handle) {}

    static Result<std::unique_ptr<Connection>> open_one(const Options& options, const Place& place,
                                                        const std::string& password, Deadline deadline);
    Result<void> pin(const Options& options, Deadline deadline);
    /// Waits for what the client library asks for; what came of it. False: the deadline came.
    bool wait(int& status, Deadline deadline);
    /// Goes on with a call of the library until it is done. False: the deadline came, the call was cut off.
    template <class Go>
    bool finish(int status, Deadline deadline, Go go);
    /// Sends one packet and appends the answers to its statements.
    Result<void> exchange(std::string_view sql, Answers& answers, Deadline deadline);
    Error fault();

    /// In a forked child the socket belongs to the parent, so the child must neither use nor close it.
    bool inherited() const noexcept { return base::process_generation() != generation_; }

    MYSQL* handle_;
    unsigned generation_ = base::process_generation();
    StatementMonitor watch_;
    std::size_t longest_ = 0;  ///< packet that the server takes
    std::vector<std::string> resets_;
    bool galera_ = false;
    bool spent_ = false;
};

}  // namespace nebis::mysql
