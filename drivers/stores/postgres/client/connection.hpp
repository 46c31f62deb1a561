// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "codec.hpp"
#include "connect_options.hpp"
#include "nebis/postgres.hpp"
#include "statements.hpp"

#include <unistd.h>

#include <initializer_list>
#include <optional>
#include <span>

namespace nebis::postgres {

/// What the server answered to a statement that failed.
Error answered(PGresult* result);

/// Milliseconds. Longer than the other sessions' own short transactions, short enough to be "at once" for a caller.
constexpr std::int64_t lock_timeout = 200;

struct Step {
    Sql sql;
    const Params* params = nullptr;
};

/// One connection that never blocks past a deadline. **Threads**: one at a time.
///
/// A direct connection pins its settings once and prepares named statements. Behind a pooler each transaction may run
/// in another server session, which other clients share. There every transaction sets what it needs for itself alone,
/// in the same round trip, and statements are unnamed.
class Connection {
public:
    /// Connects to the first address that answers and, if there are several, is writable. Pins the settings on which
    /// the store's guarantees rest.
    static Result<std::unique_ptr<Connection>> open(const Options& options, Deadline deadline);
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    /// Whether a pooler or another proxy that may change the server session is in between.
    bool pooled() const noexcept { return pooled_; }
    /// The role and the search path that the session started with.
    const Params& identity() const noexcept { return identity_; }

    /// Settings, each "name = value", for every later `query`. Call it outside of a transaction.
    Result<void> configure(std::initializer_list<std::string> settings, Deadline deadline);

    /// Prepares the statements of a table and goes over to pipelines. Only then `run`.
    Result<void> prepare(const std::string& table, Deadline deadline, Use use);

    /// Statements as text, one or several with semicolons, as one transaction; the rows of the last. Only before
    /// `prepare`.
    Result<Rows> query(const std::string& sql, Deadline deadline);

    /// One statement with parameters, which returns its rows in binary format. Only inside a transaction of `query`.
    Result<Rows> query(const std::string& sql, const Params& params, std::span<const Oid> types, Deadline deadline);

    /// A statement that can't run inside a transaction block. Behind a pooler it runs with the role's own settings.
    Result<Rows> query_alone(const std::string& sql, Deadline deadline);

    /// The steps in one round trip, as one transaction unless they say otherwise. **Errors**: what the server answered
    /// (then nothing is applied), `unavailable` when nothing was sent, else `maybe_applied`. After the last two the
    /// connection may be spent.
    Result<std::vector<Rows>> run(std::initializer_list<Step> steps, Deadline deadline);

    /// The same for a transaction that sets the server's time-outs by itself.
    Result<std::vector<Rows>> go_on(std::initializer_list<Step> steps, Deadline deadline);

    /// After an error of those two: the step that the server refused, if it came to that.
    std::optional<Sql> refused() const noexcept { return refused_; }

    /// For the body of an `atomic` transaction: blocking, no pipeline. Until `take_back`. Null: it broke.
    PGconn* lend() noexcept;
    enum class Left : std::uint8_t {
        open,     ///< a transaction, perhaps another one
        aborted,  ///< after an error no statement counts any more
        ended,    ///< no transaction
        unusable  ///< the connection broke, or something is under way on it
    };
    /// How the body left it.
    Left take_back() noexcept;
    bool in_transaction() const noexcept { return PQtransactionStatus(connection_) != PQTRANS_IDLE; }

    /// False: it must not be used again. Looks whether the server has hung up meanwhile, so that a restart costs an
    /// idle connection and not an unknown outcome.
    bool usable() noexcept;
    void spend() noexcept { spent_ = true; }

private:
    Connection(PGconn* connection, std::chrono::milliseconds statement_timeout);

    static Result<std::unique_ptr<Connection>> start(const Options& options, Parameters parameters, const Place& place);
    /// If it fails while `connecting`, the deadline came first, and another call continues the attempt.
    Result<void> log_in(bool must_be_writable, Deadline deadline);
    bool connecting() const noexcept { return polling_ == PGRES_POLLING_READING || polling_ == PGRES_POLLING_WRITING; }
    Result<void> pin_settings(Deadline deadline);
    static void on_notice(void* self, const PGresult* notice);

    /// False: the deadline came.
    bool wait(short events, Deadline deadline) const;
    Result<void> connect(Deadline deadline);
    Result<void> flush(Deadline deadline);
    /// The next result of a statement; null when it has no more.
    Result<PGresult*> next(Deadline deadline);
    /// Sends what is queued, and returns the rows of its last statement.
    Result<Rows> last_result(Deadline deadline);
    Error broken();
    Result<std::vector<Rows>> exchange(std::span<const Step> steps, const Params* timeouts, Deadline deadline);
    /// `exchange` behind a pooler, for steps that start outside of a transaction.
    Result<std::vector<Rows>> exchange_pooled(std::initializer_list<Step> steps, const Params* timeouts,
                                              Deadline deadline);
    bool send(const Step& step);

    /// In a forked child the socket is the parent's: the child neither uses it nor ends its session.
    bool inherited() const noexcept { return ::getpid() != process_; }

    PGconn* connection_;
    pid_t process_ = ::getpid();
    PostgresPollingStatusType polling_ = PGRES_POLLING_WRITING;
    bool pooled_ = false;
    Params identity_;
    std::string query_settings_;      ///< behind a pooler: what starts each transaction of `query`
    std::vector<std::string> texts_;  ///< behind a pooler: the statements, indexed by `Sql`
    bool unreplicated_ = false;       ///< the server warned that a commit didn't wait for its standby
    std::int64_t statement_timeout_;
    std::int64_t server_timeout_ = 0;  ///< what the server was told last
    std::optional<Sql> refused_;
    bool spent_ = false;
};

}  // namespace nebis::postgres
