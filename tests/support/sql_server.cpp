// SPDX-License-Identifier: Apache-2.0
#include "sql_server.hpp"

#include "mysql_transaction.hpp"
#include "postgres_transaction.hpp"

#include <pwd.h>
#include <unistd.h>

#include <map>
#include <stdexcept>

namespace nebis::test {
namespace {

using Pairs = std::vector<std::pair<std::string, std::string>>;

Pairs pairs_of(pg_conn* connection, const std::string& sql) {
    const std::unique_ptr<PGresult, void (*)(PGresult*)> rows(PQexec(connection, sql.c_str()), PQclear);
    if (PQresultStatus(rows.get()) != PGRES_TUPLES_OK) throw std::runtime_error(PQerrorMessage(connection));
    Pairs all;
    for (int i = 0; i < PQntuples(rows.get()); ++i)
        all.emplace_back(PQgetvalue(rows.get(), i, 0), PQgetvalue(rows.get(), i, 1));
    return all;
}

Pairs pairs_of(st_mysql* connection, const std::string& sql) {
    if (mysql_query(connection, sql.c_str()) != 0) throw std::runtime_error(mysql_error(connection));
    const std::unique_ptr<MYSQL_RES, void (*)(MYSQL_RES*)> rows(mysql_store_result(connection), mysql_free_result);
    if (!rows) throw std::runtime_error(mysql_error(connection));
    Pairs all;
    while (MYSQL_ROW row = mysql_fetch_row(rows.get())) all.emplace_back(row[0], row[1]);
    return all;
}

template <class Foreign>
class Session final : public SqlSession {
public:
    explicit Session(const std::string& address) : foreign_(address) {}
    std::string run(const std::string& sql) override { return foreign_.run(sql); }
    Pairs pairs(const std::string& sql) override { return pairs_of(foreign_.get(), sql); }
    Result<void> finish_in(const Execution& execution, const Response& response, const FinishIn& how) override {
        using mysql::finish_in, postgres::finish_in;
        return finish_in(execution, foreign_.get(), response, how);
    }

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

template <class Options>
Options changed(Options options, const SqlOptions& changes) {
    if (!changes.address.empty()) options.addresses = {changes.address};
    if (!changes.database.empty()) options.database = changes.database;
    if (!changes.ca_file.empty()) options.tls = {.enabled = true, .ca_file = changes.ca_file};
    options.statement_timeout = changes.statement_timeout.value_or(options.statement_timeout);
    options.connections = changes.connections.value_or(options.connections);
    options.connection_wait = changes.connection_wait.value_or(options.connection_wait);
    options.archive = changes.archive;
    options.create_schema = changes.create_schema;
    return options;
}

class Postgres final : public SqlServer {
public:
    Postgres(const std::string& kind, bool clocks) : server_(kind, clocks) {}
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
    std::shared_ptr<Store> store_with(const SqlOptions& changes, const std::string& table) const override {
        return postgres::store(changed(server_.options(), changes), table);
    }
    SqlDatabase database(const SqlOptions& changes) const override {
        const postgres::Database pool(changed(server_.options(), changes));
        return {[pool](const std::string& table) { return postgres::store(pool, table); }, postgres::runner(pool)};
    }
    std::string error_of(void* transaction, const std::string& sql) const override {
        return sql_state(transaction, sql);
    }
    void terminate(void* transaction) const override { terminate_backend(server_.address(), transaction); }
    bool is_postgres() const noexcept override { return true; }
    bool is_mysql() const override { return false; }

private:
    PostgresServer server_;
};

class Mariadb final : public SqlServer {
public:
    Mariadb(const std::string& kind, bool quick, bool clocks) : server_(kind, quick, clocks) {}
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
    std::shared_ptr<Store> store_with(const SqlOptions& changes, const std::string& table) const override {
        return mysql::store(changed(server_.options(), changes), table);
    }
    SqlDatabase database(const SqlOptions& changes) const override {
        const mysql::Database pool(changed(server_.options(), changes));
        return {[pool](const std::string& table) { return mysql::store(pool, table); }, mysql::runner(pool)};
    }
    std::string error_of(void* transaction, const std::string& sql) const override {
        const unsigned number = sql_error(transaction, sql);
        return number == 0 ? std::string() : std::to_string(number);
    }
    void terminate(void* transaction) const override { kill_connection(server_.address(), transaction); }
    bool is_postgres() const noexcept override { return false; }
    bool is_mysql() const override { return server_.is_mysql(); }

private:
    MariadbServer server_;
};

/// A quick PostgreSQL keeps its commits when it is killed, so `quick` matters to MariaDB only.
std::unique_ptr<SqlServer> start_server(const std::string& kind, const std::string& suffix, bool quick, bool clocks) {
    if (kind == "postgres") return std::make_unique<Postgres>(kind + suffix, clocks);
    if (kind == "mariadb") return std::make_unique<Mariadb>(kind + suffix, quick, clocks);
    throw std::runtime_error("no SQL server is called " + kind);
}

}  // namespace

std::unique_ptr<SqlServer> SqlServer::start(const std::string& kind, bool clocks) {
    return start_server(kind, "", true, clocks);
}

std::unique_ptr<SqlServer> SqlServer::start_durable(const std::string& kind) {
    return start_server(kind, "", false, false);
}

std::unique_ptr<SqlServer> SqlServer::start_with_tls(const std::string& kind) {
    return start_server(kind, "-tls", true, false);
}

std::unique_ptr<SqlServer> SqlServer::start_replicated(const std::string& kind) {
    return start_server(kind, "-replicated", true, false);
}

SqlServer& SqlServer::shared(std::string_view kind) {
    static std::map<std::string, std::unique_ptr<SqlServer>> servers;
    auto& server = servers[std::string(kind)];
    if (!server) server = start(std::string(kind));
    return *server;
}

}  // namespace nebis::test
