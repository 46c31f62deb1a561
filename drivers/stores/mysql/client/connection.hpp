// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/fork.hpp"
#include "codec.hpp"
#include "connect_options.hpp"
#include "nebis/mysql.hpp"
#include "script.hpp"
#include "sql/activity/server_activity.hpp"
#include "statement_monitor.hpp"
#include "toolkit/user_watch.hpp"

#include <span>
#include <string>
#include <utility>
#include <vector>

namespace nebis::mysql {

/// One connection. It blocks past a deadline only if its `driver::SessionWatch` finds the server busy. **Threads**: one
/// at a time.
class Connection final : public driver::SessionWatch::Unanswered {
public:
    static constexpr auto family = driver::ServerFamily::mysql;

    /// Connects and applies the session settings that the store's guarantees depend on.
    static Result<std::unique_ptr<Connection>> open(const Options& options, Deadline deadline,
                                                    const driver::Watched& watched = {});
    ~Connection() override;
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    /// Sends the statements in one round trip (on Galera, one by one). The server stops at the first that fails. On
    /// success there is an answer for at least the first `script.decisive()` statements.
    /// **Errors**: the server's error, after which a transaction may still be open, so call `tidy`; `unavailable` if
    /// nothing was sent; `maybe_applied` if an answer was lost, which makes the connection unusable.
    Result<Answers> run(const Script& script, Deadline deadline);

    /// Like `run`, for one statement.
    Result<Answer> query(std::string_view sql, Deadline deadline);

    /// The number of the error with which the server answered the last `run`; 0 if it sent none.
    unsigned refusal() const noexcept { return refusal_; }

    /// Rolls back and releases all named locks. If that fails, the connection becomes unusable.
    void tidy(Deadline deadline);

    /// Lends the handle to an `atomic` body until `take_back`. The body's calls block.
    MYSQL* lend() noexcept {
        watch_.body_begins();
        was_lent_ = true;
        return handle_;
    }
    /// False if the body left the connection broken or busy. It is then unusable.
    bool take_back() noexcept;
    /// True if the last body only read and wrote rows.
    bool lent_for_rows_only() const noexcept { return watch_.rows_only(); }
    bool body_may_have_named_transaction() const noexcept { return watch_.may_have_named_transaction(); }
    /// True if the last statement failed.
    bool last_statement_failed() const noexcept { return mysql_errno(handle_) != 0; }
    /// Statements that restore the database and the role that a body may have changed.
    const std::vector<std::string>& resets() const noexcept { return resets_; }
    void set_resets(std::vector<std::string> statements) { resets_ = std::move(statements); }

    bool is_mariadb() const noexcept { return mariadb_; }
    bool is_tidb() const noexcept { return tidb_; }
    void mark_as_tidb() noexcept { tidb_ = true; }
    bool is_galera() const noexcept { return galera_; }
    void mark_as_galera() noexcept { galera_ = true; }
    /// The server's `max_allowed_packet` when this connection was opened.
    std::size_t max_packet() const noexcept { return longest_; }
    /// The state that the server reported last.
    bool in_transaction() const noexcept { return (handle_->server_status & SERVER_STATUS_IN_TRANS) != 0; }
    /// The server's id of this connection.
    std::uint64_t number() const noexcept { return mysql_thread_id(handle_); }

    /// False if the connection must not be used again. Also checks whether the server has closed it, so that a server
    /// restart costs only an idle connection and causes no unknown outcome.
    bool usable() noexcept;
    void spend() noexcept { spent_ = true; }
    const driver::Watched& watched() const noexcept { return watched_; }
    driver::UserWatch& user() noexcept { return user_; }

private:
    /// Continues a library call that waits for a reply, and discards what it reads. Returns the call's status.
    using Resume = int (*)(MYSQL*, int events);

    explicit Connection(MYSQL* handle) : handle_(handle) {}

    bool has_reply() noexcept override;
    bool recover(Deadline deadline) override;

    /// Called for each reply during a login.
    using OnReply = std::function<void()>;
    static Result<std::unique_ptr<Connection>> open_one(const Options& options, const Place& place, const Login& login,
                                                        const OnReply& note_reply, Deadline deadline);
    Result<void> pin(const Options& options, Deadline deadline);
    /// Waits for the socket events in `status`, and replaces them with those that occurred. False at the deadline.
    bool wait(int& status, Deadline deadline);
    /// Continues a non-blocking library call until it is done. False if the deadline passed and the call was aborted.
    template <class Go>
    bool finish(int status, Deadline deadline, Go go);
    /// The same for a call that reads a reply. At the deadline, the watch may take the handle over, with `resume`.
    template <class Go>
    bool read(int status, Deadline deadline, Go go, Resume resume);
    bool hand_to_watch(Deadline sent, Resume resume) noexcept;
    template <class Go>
    void abort(Go go) noexcept;
    /// Sends one packet and appends the answers to its statements.
    Result<void> exchange(std::string_view sql, Answers& answers, Deadline deadline);
    Error fault();

    /// In a forked child the socket belongs to the parent, so the child must neither use nor close it.
    bool inherited() const noexcept { return base::process_generation() != generation_; }

    MYSQL* handle_;
    unsigned generation_ = base::process_generation();
    StatementMonitor watch_;
    driver::UserWatch user_;
    driver::Watched watched_;  ///< set after the login
    std::size_t longest_ = 0;  ///< the largest packet that the server accepts
    std::vector<std::string> resets_;
    unsigned refusal_ = 0;
    bool mariadb_ = false;
    bool tidb_ = false;
    bool galera_ = false;
    bool spent_ = false;
    bool was_lent_ = false;
    Resume unanswered_ = nullptr;  ///< the call that the watch has taken over
};

}  // namespace nebis::mysql
