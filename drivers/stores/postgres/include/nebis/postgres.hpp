// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/archive.hpp"
#include "nebis/extend.hpp"
#include "nebis/login.hpp"
#include "nebis/store.hpp"

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

struct pg_conn;  // libpq's PGconn

namespace nebis {
class Engine;
}

/// A store in PostgreSQL 14 or newer.
namespace nebis::postgres {

struct Tls {
    bool enabled = false;        ///< verifies the certificate and its name, unless `mode` is set
    std::string ca_file = {};    ///< PEM of the authorities to trust; required to verify a certificate
    std::string cert_file = {};  ///< the client certificate (PEM), if the server requires one
    std::string key_file = {};   ///< its private key (PEM)
    /// libpq's `sslmode`: "disable", "allow", "prefer", "require", "verify-ca" or "verify-full". Empty: "verify-full"
    /// if `enabled`, else PGSSLMODE or "prefer". With `enabled`, a mode that permits plain text is refused.
    std::string mode = {};
};

struct Options {
    /// "host:port", "[v6]:port" or "unix:/folder/.s.PGSQL.5432". Of several, the first writable server is used.
    std::vector<std::string> addresses = {"127.0.0.1:5432"};
    std::string database = "postgres";
    std::string username = {};       ///< empty: libpq's default (PGUSER, or the system user)
    std::string password = {};       ///< if empty and there is no file: libpq's default (PGPASSWORD, .pgpass)
    std::string password_file = {};  ///< read for each connection, so a new password needs no restart
    Tls tls = {};
    /// The longest wait for a connection to one address, TLS and login included. A call's deadline may end it earlier:
    /// each address gets its share of the time left.
    std::chrono::milliseconds connect_timeout{2000};
    /// The server's time limit for one statement. Keep it below the lease. A call's deadline may be earlier.
    std::chrono::milliseconds statement_timeout{5000};
    std::size_t connections = 8;  ///< the pool size for `atomic` handlers
    /// The longest wait for a free connection of that pool. A call's deadline may be earlier.
    std::chrono::milliseconds connection_wait{800};
    ArchiveOptions archive = {};
    bool create_schema = false;  ///< create missing tables when the store is verified or opened
    LoginSource current_login = {};
};

namespace detail {
class Pool;
}

/// One database, with a connection pool for `atomic` handlers that connects on first use.
/// **Threads**: safe. **Lifetime**: a copyable handle; the pool lives as long as any copy or runner.
class Database {
public:
    explicit Database(Options options);
    /// The database of one of the engine's data sources; an empty name means the default one. Each call makes a pool
    /// of its own, so keep the result. **Errors**: `misconfigured` if there is no such data source or it uses another
    /// driver.
    static Result<Database> open(const Engine& engine, std::string_view data_source = {});

    const Options& options() const noexcept;
    const std::shared_ptr<detail::Pool>& pool() const noexcept { return pool_; }  ///< internal

private:
    std::shared_ptr<detail::Pool> pool_;
};

/// Returns the store for this table, which is found through the role's search path. It connects on first use.
///
/// **Errors**: `verify` and `open` return `misconfigured` for a name that is not [a-z0-9_]{1,55} or ends in "_archive",
/// a failed login, a missing table or privilege, an UNLOGGED table, or a read-only server. Sessions return
/// `unavailable` or `overloaded` if nothing was applied, and `maybe_applied` if the reply to a commit was lost. No
/// error contains a password or a raw key.
/// **Time**: every call returns by its deadline, except during a DNS lookup. Use IP addresses if that matters.
/// An engine's calls wait longer for a server that is slow but alive; see docs/operate/deploy.md.
/// **Threads**: safe.
std::shared_ptr<Store> store(Options options, std::string table = "idempotent_record");

inline std::shared_ptr<Store> store(const Database& database, std::string table = "idempotent_record") {
    return store(database.options(), std::move(table));
}

/// Registers the store driver "postgres" and its settings.
void add_to(Drivers& drivers);

/// Returns the transaction runner of this database. It serves the stores with the same addresses, database and role.
///
/// **Errors** with nothing applied: `overloaded` "postgres-pool" if no connection was free within `connection_wait`;
/// `misconfigured` "transaction-ended" if the body committed or rolled back itself; "transaction-aborted" if the body
/// returned after one of its statements had failed. The kind is `maybe_applied` only if the reply to COMMIT was lost.
/// **Time**: with `claim: inside`, a duplicate waits for the transaction that holds its key, up to the claim's
/// `lock_wait` and half of `statement_timeout`. It then gets the committed result or "in progress".
std::shared_ptr<TransactionRunner> runner(const Database& database);

/// Binds a body to this database. It is called as `body(request or arguments…, pg_conn*, Execution&)` and must write
/// its whole effect through that connection (a `PGconn*`), so that the effect and the record commit together. The
/// isolation level is READ COMMITTED. The connection is blocking and not in pipeline mode. The body must read all
/// results before it returns.
///
/// The body must not end the transaction. The server refuses its COMMIT, and refuses writes after its COMMIT or
/// ROLLBACK unless it explicitly asks for `READ WRITE` or `AND CHAIN`. Behind a connection pooler those writes cannot
/// be refused, so the record is left UNKNOWN. Changed session settings persist: use `SET LOCAL`, which may also change
/// the role and the search path.
/// **Time**: the server stops statements at the attempt's deadline, and ends a transaction that is idle for 10 s.
template <class Body>
Atomic<pg_conn*, std::decay_t<Body>> atomic(const Database& database, Body&& body) {
    return {runner(database), std::forward<Body>(body)};
}

/// For code that manages its own transaction: finishes the record through `transaction`, so that it commits or rolls
/// back with the effect. The transaction must be open, READ COMMITTED, blocking and not in pipeline mode. If its role
/// or search path hides the record, this write uses the connection's default ones.
/// **Time**: waits at most one second for a locked row.
/// **Errors**: roll back after the code "fenced-off" (another attempt owns the record) or `overloaded` (the row was
/// locked). `misconfigured` has the code "no-transaction" (none is open, or it has failed) or "isolation-level".
Result<void> finish_in(const Execution& execution, pg_conn* transaction, const Response& response,
                       const FinishIn& how = {});

}  // namespace nebis::postgres
