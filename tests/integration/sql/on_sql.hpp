// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "support/mysql_dialect.hpp"
#include "support/record_table.hpp"
#include "support/sql_server.hpp"

#include <gtest/gtest.h>

#include <ostream>
#include <string>

namespace nebis::test {

inline const Response made{201, {}, "made", false};

/// One session of a table that the store creates when it connects.
inline RecordTable open_table(const SqlServer& server, const SqlOptions& options = {},
                              const std::string& name = RecordTable::fresh_name()) {
    return {server.store_with(options, name), name};
}

/// The parameter of a test that runs with each server and each `claim`.
struct ServerAndClaim {
    const char* kind;
    bool inside;
};

/// Prints "inside_postgres". Every parameter name ends in the server's kind, so `--gtest_filter=*postgres` selects one.
inline std::ostream& operator<<(std::ostream& out, const ServerAndClaim& param) {
    return out << (param.inside ? "inside_" : "before_") << param.kind;
}

inline auto all_servers_and_claims() {
    return testing::Values(ServerAndClaim{"postgres", false}, ServerAndClaim{"postgres", true},
                           ServerAndClaim{"mariadb", false}, ServerAndClaim{"mariadb", true});
}

/// A test that is run on each database.
class OnSql : public testing::TestWithParam<const char*> {
protected:
    /// Shared by the tests of this process.
    static SqlServer& database() { return SqlServer::shared(GetParam()); }
    static bool postgres() { return std::string(GetParam()) == "postgres"; }
    static RecordTable table(const std::string& name = RecordTable::fresh_name()) {
        return table_at(database().server().address(), name);
    }
    /// Reached at that address: a proxy's.
    static RecordTable table_at(const std::string& address, const std::string& name = RecordTable::fresh_name()) {
        return {database().store(address, name), name};
    }
    /// How many transactions the server has ended because they waited for each other.
    static std::string deadlocks() {
        return database().session()->run(
            postgres() ? "SELECT deadlocks FROM pg_stat_database WHERE datname = 'postgres'" : count_deadlocks());
    }
};

}  // namespace nebis::test

/// Runs the suite on both.
#define NEBIS_ON_SQL(suite)                                                     \
    INSTANTIATE_TEST_SUITE_P(On, suite, testing::Values("postgres", "mariadb"), \
                             [](const auto& chosen) { return std::string(chosen.param); })
