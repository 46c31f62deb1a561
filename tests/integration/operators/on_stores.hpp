// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/starter.hpp"
#include "program.hpp"
#include "support/record_table.hpp"
#include "support/sql_server.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <sqlite3.h>

#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace nebis::test {

/// A record table of each test's own, and the program `nebis` with a configuration that names it.
class OnStores : public testing::TestWithParam<const char*> {
protected:
    OnStores() {
        static int number = 0;
        name_ = "table_" + std::to_string(++number);
        const auto settings = settings_of_store();
        auto store = standard_drivers().stores.at(GetParam())({"primary", name_, settings}).value();
        store->create_schema(soon()).value();
        table_ = std::make_unique<RecordTable>(std::move(store), name_);
        std::ofstream file(folder_.file("nebis.yaml"));
        file << "nebis:\n  idempotent:\n    table-name: " << name_
             << "\n    datasources:\n      primary:\n        driver: " << GetParam() << "\n";
        for (const auto& [key, value] : settings) file << "        " << key << ": '" << value << "'\n";
    }

    Ended nebis(const std::string& command, std::vector<std::string> more = {}) const {
        more.insert(more.begin(), {command, "--config", folder_.file("nebis.yaml")});
        return Program(folder_.path(), std::move(more)).wait();
    }
    /// As somebody who may do anything.
    void run(const std::string& sql) const {
        if (!on_sqlite()) {
            server().session()->run(sql);
            return;
        }
        sqlite3* file = nullptr;
        ASSERT_EQ(sqlite3_open(folder_.file("r.db").c_str(), &file), SQLITE_OK);
        sqlite3_busy_timeout(file, 20'000);
        EXPECT_EQ(sqlite3_exec(file, sql.c_str(), nullptr, nullptr, nullptr), SQLITE_OK) << sqlite3_errmsg(file);
        sqlite3_close(file);
    }
    static bool on_sqlite() { return GetParam() == std::string("sqlite"); }
    static bool on_postgres() { return GetParam() == std::string("postgres"); }
    static SqlServer& server() {
        static std::map<std::string, std::unique_ptr<SqlServer>> servers;
        auto& one = servers[GetParam()];
        if (!one) one = SqlServer::start(on_postgres() ? "postgres" : "mariadb");
        return *one;
    }

    TemporaryFolder folder_;
    std::string name_;
    std::unique_ptr<RecordTable> table_;

private:
    std::map<std::string, std::string> settings_of_store() const {
        if (on_sqlite()) return {{"path", folder_.file("r.db")}};
        std::map<std::string, std::string> settings{{"address", server().server().address()},
                                                    {"username", "app"},
                                                    {"password", "app-secret"},
                                                    {"connect-timeout-millis", "10000"}};
        if (!on_postgres()) settings.insert({{"database", "app"}, {"require-durable-commits", "false"}});
        return settings;
    }
};

}  // namespace nebis::test

/// Runs the suite on each store that keeps tables.
#define NEBIS_ON_STORES(suite)                                                          \
    INSTANTIATE_TEST_SUITE_P(On, suite, testing::Values("sqlite", "postgres", "mysql"), \
                             [](const auto& chosen) { return std::string(chosen.param); })
