// SPDX-License-Identifier: Apache-2.0
#include "sql_server.hpp"

#include "mariadb_server.hpp"
#include "postgres_server.hpp"

#include <mysql.h>
#include <pwd.h>
#include <unistd.h>

#include <stdexcept>

namespace nebis::test {
namespace {

template <class Foreign>
class Session final : public SqlSession {
public:
    explicit Session(const std::string& address) : foreign_(address) {}
    std::string run(const std::string& sql) override { return foreign_.run(sql); }

private:
    Foreign foreign_;
};

/// A server that doesn't run as root can't write into root's folder.
void give_folder(const std::string& folder, const char* account) {
    if (::geteuid() != 0) return;
    const passwd* const user = ::getpwnam(account);
    if (!user || ::chown(folder.c_str(), user->pw_uid, user->pw_gid) != 0)
        throw std::runtime_error(folder + " can't be given to " + account);
}

/// With its table, which nobody makes anew should it get lost.
template <class Options>
std::shared_ptr<Store> made(Options options, const std::string& table,
                            std::shared_ptr<Store> (*store)(Options, std::string)) {
    store(options, table)->create_schema(std::chrono::steady_clock::now() + std::chrono::seconds(20)).value();
    options.create_schema = false;
    return store(std::move(options), table);
}

class Postgres final : public SqlServer {
public:
    explicit Postgres(bool clocks) : server_("postgres", clocks) {}
    Server& server() noexcept override { return server_; }
    std::shared_ptr<Store> store(const std::string& address, const std::string& table) const override {
        auto options = server_.options();
        options.addresses = {address};
        return made(options, table, postgres::store);
    }
    std::unique_ptr<SqlSession> session() const override {
        return std::make_unique<Session<ForeignSession>>(server_.address());
    }
    void move_table(const std::string& table, const std::string& folder) const override {
        give_folder(folder, "postgres");
        ForeignSession foreign(server_.address());
        foreign.run("CREATE TABLESPACE elsewhere LOCATION '" + folder + "'");
        foreign.run("ALTER TABLE " + table + " SET TABLESPACE elsewhere");
        foreign.run("ALTER INDEX " + table + "_pkey SET TABLESPACE elsewhere");
    }

private:
    PostgresServer server_;
};

class Mariadb final : public SqlServer {
public:
    explicit Mariadb(bool clocks) : server_("mariadb", true, clocks) {}
    Server& server() noexcept override { return server_; }
    std::shared_ptr<Store> store(const std::string& address, const std::string& table) const override {
        auto options = server_.options();
        options.addresses = {address};
        return made(options, table, mysql::store);
    }
    std::unique_ptr<SqlSession> session() const override {
        return std::make_unique<Session<ForeignMysql>>(server_.address());
    }
    /// InnoDB takes the folder only when it makes the table.
    void move_table(const std::string& table, const std::string& folder) const override {
        give_folder(folder, "mysql");
        ForeignMysql foreign(server_.address());
        const std::string question = "SHOW CREATE TABLE " + table;
        if (mysql_real_query(foreign.get(), question.data(), question.size()) != 0)
            throw std::runtime_error(mysql_error(foreign.get()));
        MYSQL_RES* const result = mysql_store_result(foreign.get());
        const std::string text = mysql_fetch_row(result)[1];
        mysql_free_result(result);
        foreign.run("DROP TABLE " + table);
        foreign.run(text + " DATA DIRECTORY='" + folder + "'");
    }

private:
    MariadbServer server_;
};

}  // namespace

std::unique_ptr<SqlServer> SqlServer::start(const std::string& kind, bool clocks) {
    if (kind == "postgres") return std::make_unique<Postgres>(clocks);
    if (kind == "mariadb") return std::make_unique<Mariadb>(clocks);
    throw std::runtime_error("no SQL server is called " + kind);
}

}  // namespace nebis::test
