// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/archive.hpp"
#include "nebis/extend.hpp"
#include "nebis/fwd.hpp"
#include "nebis/login.hpp"
#include "nebis/store.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

struct st_mysql;  // the client library's MYSQL

/// A store in MariaDB 10.6 or newer, or MySQL 8.0 or newer.
namespace nebis::mysql {

/// The values of MySQL's `--ssl-mode`, from the weakest to the strictest.
enum class SslMode : std::uint8_t {
    disabled,         ///< no TLS
    preferred,        ///< TLS if the server offers it; the certificate is not checked
    required,         ///< TLS; the certificate is checked against `ca_file` only if that is set
    verify_ca,        ///< TLS with a certificate that an authority in `ca_file` has signed
    verify_identity,  ///< as `verify_ca`, and the certificate must name the server
};

struct Tls {
    bool enabled = false;        ///< without `mode`: true means `verify_identity`, false means `preferred`
    std::string ca_file = {};    ///< PEM of the authorities to trust; required to verify a certificate
    std::string cert_file = {};  ///< the client certificate (PEM), if the server requires one
    std::string key_file = {};   ///< its private key (PEM)
    std::optional<SslMode> mode = {};
    std::string server_name = {};  ///< the name that `verify_identity` expects; empty: the host of the address
};

struct Options {
    /// "host:port", "[v6]:port" or "unix:/path". Of several, the first writable server is used.
    std::vector<std::string> addresses = {"127.0.0.1:3306"};
    std::string database = {};  ///< required
    std::string username = {};
    std::string password = {};
    std::string password_file = {};  ///< read for each connection, so a new password needs no restart
    Tls tls = {};
    /// The time limit for connecting, including TLS and login. A call's deadline may be earlier.
    std::chrono::milliseconds connect_timeout{2000};
    /// MariaDB's time limit for one statement. Keep it below the lease. MySQL has no such limit for writes.
    std::chrono::milliseconds statement_timeout{5000};
    /// Refuse a server that acknowledges commits before they are on disk: `innodb_flush_log_at_trx_commit`, or
    /// `sync_binlog` with a binary log, is not 1.
    bool require_durable_commits = true;
    std::size_t connections = 8;  ///< the pool size for `atomic` handlers
    /// The longest wait for a free connection of that pool. A call's deadline may be earlier.
    std::chrono::milliseconds connection_wait{800};
    ArchiveOptions archive = {};
    bool create_schema = false;  ///< create missing tables when the store is verified or opened
    /// Accept a server that replicates from another one, if it is not read-only.
    bool allow_writable_replica = false;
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
    /// The database of one of the engine's data sources; an empty name means the default data source. Tries one
    /// connection, for at most `connect_timeout`; a server that is unavailable is no error.
    /// **Errors**: `misconfigured` if there is no such data source or it uses another driver; `unsupported`
    /// "mysql-galera-atomic" for a Galera node.
    static Result<Database> open(const Engine& engine, std::string_view data_source = {});

    const Options& options() const noexcept;
    const std::shared_ptr<detail::Pool>& pool() const noexcept { return pool_; }  ///< internal

private:
    std::shared_ptr<detail::Pool> pool_;
};

/// Returns the store for this table in `Options::database`. It connects on first use.
///
/// **Errors**: `verify` and `open` return `misconfigured` for a name that is not [a-z0-9_]{1,55} or ends in "_archive",
/// a failed login, a missing table or privilege, or a server that is read-only, is a replica, does not commit durably
/// or uses statement-based replication. Sessions return `unavailable` or `overloaded` if nothing was applied, and
/// `maybe_applied` if the reply to a commit was lost. No error contains a password or a raw key.
/// **Time**: every call returns by its deadline, except during a DNS lookup. Use IP addresses if that matters.
/// An engine's calls wait longer for a server that is slow but alive; see docs/operate/deploy.md.
/// **Threads**: safe.
std::shared_ptr<Store> store(Options options, std::string table = "idempotent_record");

inline std::shared_ptr<Store> store(const Database& database, std::string table = "idempotent_record") {
    return store(database.options(), std::move(table));
}

/// Registers the store driver "mysql" and its settings.
void add_to(Drivers& drivers);

/// Returns the transaction runner of this database. It serves the stores with the same addresses and database.
///
/// **Errors** with nothing applied: `overloaded` "mysql-pool" if no connection was free within `connection_wait`;
/// `misconfigured` "transaction-ended" if the body tried COMMIT, ROLLBACK, BEGIN or a statement with an implicit
/// commit; "transaction-aborted" if the body returned after a deadlock had rolled it back.
/// The kind is `maybe_applied` only if the reply to COMMIT was lost, or for "mysql-incomplete-rollback": the body wrote
/// to a non-transactional table and failed. The caller then gets `OutcomeUnknown`, and the record stays UNKNOWN until
/// it is settled.
/// **Time**: with `claim: inside`, a duplicate waits for the transaction that holds its key, up to the claim's
/// `lock_wait` and `statement_timeout`. It then gets the committed result or "in progress".
std::shared_ptr<TransactionRunner> runner(const Database& database);

/// Binds a body to this database. It is called as `body(request or arguments…, st_mysql*, Execution&)` and must write
/// its whole effect through that connection (a `MYSQL*`), so that the effect and the record commit together. The
/// isolation level is READ COMMITTED. The body must read all results before it returns.
///
/// The transaction is a one-phase XA transaction, so COMMIT, ROLLBACK, BEGIN, SET autocommit, DDL and LOCK TABLES fail,
/// and a body that tries one is rolled back with an error. A failed statement undoes only itself; a deadlock undoes
/// everything. The body must not reset the connection or change its user. Changed session settings persist, except for
/// the current database and the role.
/// **Time**: MariaDB stops statements at the attempt's deadline (MySQL stops only lock waits), and ends a transaction
/// that is idle for 10 s.
template <class Body>
Atomic<st_mysql*, std::decay_t<Body>> atomic(const Database& database, Body&& body) {
    return {runner(database), std::forward<Body>(body)};
}

/// For code that manages its own transaction: finishes the record through `transaction`, so that it commits or rolls
/// back with the effect. The transaction must be open and READ COMMITTED, with all results read. Overwrites the user
/// variables @us and @ms.
/// **Time**: waits at most one second for a locked row.
/// **Errors**: roll back after the code "fenced-off" (another attempt owns the record) or `overloaded` (the row was
/// locked). `misconfigured` has the code "no-transaction" or "isolation-level".
Result<void> finish_in(const Execution& execution, st_mysql* transaction, const Response& response,
                       const FinishIn& how = {});

}  // namespace nebis::mysql
