// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/archive.hpp"
#include "nebis/extend.hpp"
#include "nebis/store.hpp"
#include "servers.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace nebis::test {

/// A connection of somebody else. Blocking; every error throws.
class SqlSession {
public:
    virtual ~SqlSession() = default;
    /// The first value of the first row, as text.
    virtual std::string run(const std::string& sql) = 0;
    /// The first two values of every row.
    virtual std::vector<std::pair<std::string, std::string>> pairs(const std::string& sql) = 0;
    /// The driver's `finish_in` on this connection.
    virtual Result<void> finish_in(const Execution& execution, const Response& response, const FinishIn& how) = 0;
};

/// Changes to the test server's driver options. An empty field changes nothing.
struct SqlOptions {
    std::string address = {};
    std::string database = {};
    std::string ca_file = {};  ///< enables TLS
    std::optional<std::chrono::milliseconds> statement_timeout = {};
    std::optional<std::size_t> connections = {};
    std::optional<std::chrono::milliseconds> connection_wait = {};
    ArchiveOptions archive = {};
    bool create_schema = true;
};

/// The stores and the runner of one driver `Database`.
struct SqlDatabase {
    std::function<std::shared_ptr<Store>(const std::string& table)> store;
    std::shared_ptr<TransactionRunner> runner;
};

/// PostgreSQL or MariaDB: what must hold on both is written once.
class SqlServer {
public:
    /// "postgres" or "mariadb"; a quick one. `clocks`: with a wall clock of its own, see `Server::clock`.
    static std::unique_ptr<SqlServer> start(const std::string& kind, bool clocks = false);
    /// A server that keeps every commit when it is killed.
    static std::unique_ptr<SqlServer> start_durable(const std::string& kind);
    static std::unique_ptr<SqlServer> start_with_tls(const std::string& kind);
    /// A primary whose commits wait for its standby.
    static std::unique_ptr<SqlServer> start_replicated(const std::string& kind);
    /// The process's one quick server of that kind, started by the first call.
    static SqlServer& shared(std::string_view kind);

    virtual ~SqlServer() = default;
    virtual Server& server() noexcept = 0;
    /// Its record table of that name, made when it is missing, reached at `address`: its own, or a proxy's.
    virtual std::shared_ptr<Store> store(const std::string& address, const std::string& table) const = 0;
    virtual std::unique_ptr<SqlSession> session() const = 0;
    /// Moves a table to a folder, which may lie on another disk.
    virtual void move_table(const std::string& table, const std::string& folder) const = 0;

    /// A store that has not connected yet.
    virtual std::shared_ptr<Store> store_with(const SqlOptions& changes,
                                              const std::string& table = "idempotent_record") const = 0;
    virtual SqlDatabase database(const SqlOptions& changes = {}) const = 0;
    /// Runs a statement in an `atomic` body. Returns the SQLSTATE or MariaDB's error number; empty on success.
    virtual std::string error_of(void* transaction, const std::string& sql) const = 0;
    /// Ends the connection of an `atomic` body from another session.
    virtual void terminate(void* transaction) const = 0;

    virtual bool is_postgres() const noexcept = 0;
    /// True when MySQL stands in for MariaDB: `make test-mysql`.
    virtual bool is_mysql() const = 0;
    /// The text for this server.
    std::string either(const std::string& postgres, const std::string& mariadb) const {
        return is_postgres() ? postgres : mariadb;
    }
    /// The driver's error code: "pool" gives "postgres-pool" or "mysql-pool".
    std::string code(const std::string& name) const { return either("postgres-", "mysql-") + name; }
};

}  // namespace nebis::test
