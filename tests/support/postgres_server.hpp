// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "eventually.hpp"
#include "nebis/postgres.hpp"
#include "servers.hpp"

#include <chrono>
#include <string>

struct pg_conn;

/// Real PostgreSQL servers for tests.
namespace nebis::test {

/// The statement that creates a role whose password is its name followed by `-secret`. More options may follow it.
inline std::string create_login(const std::string& role) {
    return "CREATE ROLE " + role + " LOGIN PASSWORD '" + role + "-secret'";
}

inline void log_in_as(postgres::Options& options, const std::string& role) {
    options.username = role;
    options.password = role + "-secret";
}

/// A connection of somebody else, by default of the superuser: blocking, and every error throws.
class ForeignSession {
public:
    explicit ForeignSession(const std::string& address, const std::string& user = "admin",
                            const std::string& database = "postgres");
    ~ForeignSession();
    ForeignSession(const ForeignSession&) = delete;
    ForeignSession& operator=(const ForeignSession&) = delete;

    /// The first value of the first row, as text.
    std::string run(const std::string& sql);
    pg_conn* get() const noexcept { return connection_; }

private:
    pg_conn* connection_;
};

/// Quick: it is killed, never unplugged.
class PostgresServer : public Server {
public:
    explicit PostgresServer(const std::string& kind = "postgres", bool clocks = false) : Server(kind, true, clocks) {}

    /// With the schema made on request, and patience for a busy machine.
    postgres::Options options() const;
    /// Makes the record table `table` as `app`, and returns options of the role `worker`, which has only the rights on
    /// rows that docs/stores.md lists.
    postgres::Options worker_options(const std::string& table) const;
};

}  // namespace nebis::test
