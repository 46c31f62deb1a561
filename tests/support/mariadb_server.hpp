// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "eventually.hpp"
#include "mysql_dialect.hpp"
#include "nebis/mysql.hpp"
#include "servers.hpp"

#include <chrono>
#include <string>

struct st_mysql;

/// Real MariaDB servers for tests.
namespace nebis::test {

/// A connection of the administrator, who has all rights: blocking, and every error throws.
class ForeignMysql {
public:
    /// `flags` as mysql_real_connect takes them.
    explicit ForeignMysql(const std::string& address, unsigned long flags = 0);
    ~ForeignMysql();
    ForeignMysql(const ForeignMysql&) = delete;
    ForeignMysql& operator=(const ForeignMysql&) = delete;

    /// The first value of the first row, as text.
    std::string run(const std::string& sql, unsigned column = 0);
    /// The sum of the server's counters whose names are LIKE that.
    long status(const std::string& like);
    /// MySQL stands in for MariaDB: `make test-mysql`.
    bool is_mysql() { return run("SELECT " + mariadb_or_mysql("0", "1")) == "1"; }
    st_mysql* get() const noexcept { return connection_; }

private:
    st_mysql* connection_;
};

class MariadbServer : public Server {
public:
    /// A quick one may forget what it committed within the last second when it is killed.
    explicit MariadbServer(const std::string& kind = "mariadb", bool quick = true, bool clocks = false)
        : Server(kind, quick, clocks) {}

    /// As a user with the documented rights only, with the schema made on request, and patience for a busy machine. A
    /// quick server isn't durable.
    mysql::Options options() const;
    bool is_mysql() const { return ForeignMysql(address()).is_mysql(); }
};

}  // namespace nebis::test
