// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"
#include "servers.hpp"

#include <memory>
#include <string>

namespace nebis::test {

/// A connection of somebody else. Blocking; every error throws.
class SqlSession {
public:
    virtual ~SqlSession() = default;
    /// The first value of the first row, as text.
    virtual std::string run(const std::string& sql) = 0;
};

/// PostgreSQL or MariaDB: what must hold on both is written once.
class SqlServer {
public:
    /// "postgres" or "mariadb"; a quick one. `clocks`: with a wall clock of its own, see `Server::clock`.
    static std::unique_ptr<SqlServer> start(const std::string& kind, bool clocks = false);

    virtual ~SqlServer() = default;
    virtual Server& server() noexcept = 0;
    /// Its record table of that name, made when it is missing, reached at `address`: its own, or a proxy's.
    virtual std::shared_ptr<Store> store(const std::string& address, const std::string& table) const = 0;
    virtual std::unique_ptr<SqlSession> session() const = 0;
    /// Moves a table to a folder, which may lie on another disk.
    virtual void move_table(const std::string& table, const std::string& folder) const = 0;
};

}  // namespace nebis::test
