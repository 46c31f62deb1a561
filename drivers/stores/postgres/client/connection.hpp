// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "codec.hpp"
#include "connect_options.hpp"
#include "nebis/postgres.hpp"
#include "sql/activity/server_activity.hpp"
#include "statements.hpp"
#include "toolkit/user_watch.hpp"

#include <poll.h>
#include <unistd.h>

#include <initializer_list>
#include <optional>
#include <span>

namespace nebis::postgres {

/// Converts the server's reply to a failed statement into an `Error`.
Error answered(PGresult* result);

/// In milliseconds. It outlasts the short transactions of other sessions, but does not noticeably delay a caller.
constexpr std::int64_t lock_timeout = 200;

struct Step {
    Sql sql;
    const Params* params = nullptr;
};

/// One connection. It blocks past a deadline only if its `driver::SessionWatch` finds the server busy. **Threads**: one
/// at a time.
///
/// A direct connection applies its settings once and prepares named statements. Behind a pooler, each transaction may
/// run in a different server session that is shared with other clients. Each transaction then applies its settings
/// locally, in the same round trip, and statements are unnamed.
class Connection final : public driver::SessionWatch::Unanswered {
public:
    static constexpr auto family = driver::ServerFamily::postgres;

    /// Connects to the first address that responds. If there are several addresses, the server must also be writable.
    /// Applies the settings that the store's guarantees depend on.
    static Result<std::unique_ptr<Connection>> open(const Options& options, Deadline deadline,
                                                    const driver::Watched& watched = {});
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    /// Whether the connection goes through a pooler or another proxy that may switch the server session.
    bool pooled() const noexcept { return pooled_; }
    /// The role and the search path that the session started with.
    const Params& identity() const noexcept { return identity_; }

    /// Applies settings, each "name = value", to every later `query`. Call it outside a transaction.
    Result<void> configure(std::initializer_list<std::string> settings, Deadline deadline);

    /// Prepares the statements of a table and enters pipeline mode. Call it before `run`.
    Result<void> prepare(const std::string& table, Deadline deadline, Use use);

    /// Runs one or more statements, separated by semicolons, as one transaction. Returns the rows of the last one. Call
    /// it only before `prepare`.
    Result<Rows> query(const std::string& sql, Deadline deadline);

    /// Runs `settings` and then one statement with parameters, as one transaction in one round trip. Returns the
    /// statement's rows in binary format. Call it only before `prepare`, and on a connection without `configure`.
    /// **Errors**: as `run`.
    Result<Rows> transact(const std::string& settings, const std::string& sql, const Params& params,
                          std::span<const Oid> types, Deadline deadline);

    /// Runs a statement that is not allowed in a transaction block. Behind a pooler it uses the role's defaults.
    Result<Rows> query_alone(const std::string& sql, Deadline deadline);

    /// Runs the steps in one round trip, as one transaction unless they contain BEGIN, COMMIT or ROLLBACK.
    /// **Errors**: the server's error (nothing was applied), `unavailable` if nothing was sent, otherwise
    /// `maybe_applied`. After the last two the connection may be unusable.
    Result<std::vector<Rows>> run(std::initializer_list<Step> steps, Deadline deadline);

    /// Like `run`, for a transaction that sets the server's timeouts itself.
    Result<std::vector<Rows>> go_on(std::initializer_list<Step> steps, Deadline deadline);

    /// After `run` or `go_on` failed: the step that the server rejected, if any.
    std::optional<Sql> refused() const noexcept { return refused_; }

    /// Lends the connection to an `atomic` body until `take_back`, in blocking mode and without a pipeline. Returns
    /// null if the connection is broken.
    PGconn* lend() noexcept;
    enum class Left : std::uint8_t {
        open,     ///< a transaction is open, though perhaps not the original one
        aborted,  ///< the transaction failed and accepts no more statements
        ended,    ///< no transaction
        unusable  ///< the connection is broken, or a command is still in progress
    };
    /// Ends `lend` and returns the state in which the body left the connection.
    Left take_back() noexcept;
    bool in_transaction() const noexcept { return PQtransactionStatus(connection_) != PQTRANS_IDLE; }

    /// False if the connection must not be used again. It checks whether the server has closed it, so that a server
    /// restart causes a reconnect and not an unknown outcome.
    bool usable() noexcept;
    void spend() noexcept { spent_ = true; }
    const driver::Watched& watched() const noexcept { return watched_; }
    driver::UserWatch& user() noexcept { return user_; }

private:
    Connection(std::shared_ptr<PGconn> connection, std::chrono::milliseconds statement_timeout);

    bool has_reply() noexcept override { return wait(POLLIN, Deadline{}); }
    bool recover(Deadline deadline) override;

    static Result<std::unique_ptr<Connection>> start(const Options& options, Parameters parameters, const Place& place);
    /// If it fails and `connecting` is still true, the deadline has passed and another call can resume the attempt.
    Result<void> log_in(bool is_one_of_several, Deadline deadline);
    /// Makes the replies to the login a sign of life, for which it may pass its deadline. One of several addresses may
    /// be a standby, so it gets that only after all have failed.
    void wait_for_login(const driver::Watched& watched);
    bool connecting() const noexcept { return polling_ == PGRES_POLLING_READING || polling_ == PGRES_POLLING_WRITING; }
    Result<void> pin_settings(Deadline deadline);
    static void on_notice(void* self, const PGresult* notice);

    /// Returns false if the deadline passed.
    bool wait(short events, Deadline deadline) const;
    /// The same for the reply to a statement. The watch may take the connection over.
    bool await_reply(Deadline deadline);
    Result<void> connect(Deadline deadline);
    Result<void> flush(Deadline deadline);
    /// Returns the next result of a statement, or null after the last one.
    Result<PGresult*> next(Deadline deadline);
    /// Sends what is queued, and returns the rows of its last statement.
    Result<Rows> last_result(Deadline deadline);
    Error broken();
    Result<std::vector<Rows>> exchange(std::span<const Step> steps, const Params* timeouts, Deadline deadline);
    /// Sends the queued pipeline, and reads its replies up to the last of its `syncs`.
    Result<std::vector<Rows>> replies(std::span<const Step> steps, int syncs, Deadline deadline);
    /// `exchange` behind a pooler, for steps that start outside a transaction.
    Result<std::vector<Rows>> exchange_pooled(std::initializer_list<Step> steps, const Params* timeouts,
                                              Deadline deadline);
    bool send(const Step& step);

    /// True in a forked child. The socket belongs to the parent, so the child must not use it or end its session.
    bool inherited() const noexcept { return ::getpid() != process_; }

    PGconn* connection_;             ///< null once the watch has taken it over
    std::shared_ptr<PGconn> owner_;  ///< shared with the watch while a statement is unanswered
    pid_t process_ = ::getpid();
    PostgresPollingStatusType polling_ = PGRES_POLLING_WRITING;
    Place place_;
    bool has_replied_ = false, reports_replies_ = false;  ///< during the login
    bool pooled_ = false;
    Params identity_;
    driver::UserWatch user_;
    driver::Watched watched_;
    std::string query_settings_;      ///< behind a pooler: the SQL that starts each transaction of `query`
    std::vector<std::string> texts_;  ///< behind a pooler: the statements, indexed by `Sql`
    bool unreplicated_ = false;       ///< the server warned that a commit did not wait for its standby
    std::int64_t statement_timeout_;
    std::int64_t server_timeout_ = 0;  ///< the statement timeout last sent to the server
    std::optional<Sql> refused_;
    bool spent_ = false;
};

}  // namespace nebis::postgres
