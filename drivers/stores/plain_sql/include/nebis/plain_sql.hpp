// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/archive.hpp"
#include "nebis/extend.hpp"
#include "nebis/migrate.hpp"
#include "nebis/store.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// A store in MySQL, MariaDB, PostgreSQL, H2 or TiDB that runs its statements on connections supplied by a host, such
/// as a JDBC pool. It detects the kind of server, and can share its tables with the native drivers.
namespace nebis::plain_sql {

/// One value of a result: `bytes` for binary columns and `text` (UTF-8) for character columns. A number may be
/// `integer` or decimal `text`. A boolean is the integer 0 or 1, and a TINYINT is never a boolean.
using Value = SqlStatement::Parameter;
using Row = std::vector<Value>;

/// The result of one statement. If it produces several results, the host reads them all and keeps the last result set.
struct Reply {
    std::vector<Row> rows;
    std::int64_t changed = 0;  ///< the update count, whether the connection counts matched or changed rows
};

struct Failure {
    std::string sqlstate;  ///< five characters; empty if there is none
    int vendor_code = 0;
    std::string message;  ///< may quote values; the store decides whether to show it
    bool sent = true;     ///< false only if the statement certainly did not reach the server
};

struct Replies {
    std::vector<Reply> replies;      ///< one for each statement that succeeded
    std::optional<Failure> failure;  ///< of the statement after those
    bool running = false;            ///< the failure is only that the deadline has passed; see `Connection::resume`
};

/// A borrowed connection to the primary server, in auto-commit mode and outside any transaction of the application.
/// The store starts and ends its transactions with SQL. The destructor returns the connection; by then the store has
/// either left the session as it found it, or called `discard`. **Threads**: used by the thread that borrowed it,
/// except after a statement has passed its deadline.
class Connection {
public:
    virtual ~Connection() = default;
    /// Runs the statements in order and stops at the first failure. A host may send them together, but never twice.
    /// Each `?` is a parameter, and no parameter is null. At the deadline it gives up with a failure. Never throws.
    /// It must not reconnect. For PostgreSQL, one text can hold several statements, separated by semicolons.
    virtual Replies run(std::span<const SqlStatement> statements, Deadline deadline) = 0;
    /// Takes the place of `run` for the statements of a transaction on MySQL, MariaDB or TiDB. A host whose driver may
    /// change servers between auto-committed statements turns auto-commit off here, and on again in `run`. With `ends`,
    /// the statements end the transaction, and the host may tell its driver so after they have succeeded.
    virtual Replies run_in_transaction(std::span<const SqlStatement> statements, bool /*ends*/, Deadline deadline) {
        return run(statements, deadline);
    }
    /// True if the statements go on after the deadline of `run`, whose result then says `running`.
    virtual bool can_resume() const noexcept { return false; }
    /// Waits longer for those statements, and returns all their replies again. Without a deadline it does not wait, and
    /// no further statement starts. The host then closes the connection: at once after `discard`, and otherwise when
    /// its statement has ended.
    virtual Replies resume(std::optional<Deadline> /*deadline*/) { return {}; }
    /// The session may still hold a transaction or a lock, so the host must close it and not reuse it.
    virtual void discard() noexcept = 0;
};

enum class Purpose : std::uint8_t {
    request,      ///< claims and reads
    finish,       ///< results of handlers that have run, possibly together with claims
    renewal,      ///< lease renewals, which must get a connection even if handlers hold the whole pool
    maintenance,  ///< start-up checks, schema changes, recovery, clean-up and admin sessions; may take long
};

/// With this error code, `borrow` may return early while the host goes on logging in or checking a connection. It is
/// then called again, with short deadlines, for as long as the request waits for a slow server.
inline constexpr std::string_view still_connecting = "host-connecting";

/// The host's pool. The store borrows one connection for each call, and never a second one while it holds the first.
/// **Threads**: safe.
class ConnectionSource {
public:
    virtual ~ConnectionSource() = default;
    /// Returns by the deadline and never throws.
    /// **Errors**: `overloaded` if the pool is full, `misconfigured` for a refused login, otherwise `unavailable`.
    virtual Result<std::unique_ptr<Connection>> borrow(Purpose purpose, Deadline deadline) = 0;
};

struct Options {
    bool create_schema = false;  ///< create missing tables when the store is verified or opened
    /// Refuse a MySQL, MariaDB or H2 server that acknowledges commits before they are on disk.
    bool require_durable_commits = true;
    /// Accept a MySQL or MariaDB server that replicates from another one, if it is not read-only.
    bool allow_writable_replica = false;
    ArchiveOptions archive = {};
};

/// Returns the store for this table, which connects on first use. **Threads**: safe.
std::shared_ptr<Store> store(std::shared_ptr<ConnectionSource> source, Options options = {},
                             std::string table = "idempotent_record");

/// Returns the migrations of this table. They create tables, and refuse to convert a table of another program.
std::shared_ptr<Migrations> migrations(std::shared_ptr<ConnectionSource> source, Options options = {},
                                       std::string table = "idempotent_record");

/// The keys under `datasources.NAME` that `options_of` reads, for a host that registers this store as a driver.
std::vector<DriverKey> keys();
Result<Options> options_of(const DriverSettings& settings);

}  // namespace nebis::plain_sql
