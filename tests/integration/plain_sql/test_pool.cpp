// SPDX-License-Identifier: Apache-2.0
#include "test_pool.hpp"

#include "support/mariadb_server.hpp"
#include "support/postgres_server.hpp"

#include <libpq-fe.h>
#include <mysql.h>

#include <cstdlib>
#include <map>

namespace nebis::test {
namespace {

using ValueKind = plain_sql::Value::Kind;

class MysqlTestConnection final : public TestConnection {
public:
    // Without flags, the server allows one statement at a time and counts changed rows.
    MysqlTestConnection(const Server& server, bool admin) {
        if (!mysql_real_connect(handle_.get(), Server::host(), admin ? "admin" : "nebis",
                                admin ? "admin-secret" : "app-secret", "app", server.port(), nullptr, 0))
            throw std::runtime_error(mysql_error(handle_.get()));
    }

    void execute(const SqlStatement& statement, plain_sql::Replies& into) override {
        MYSQL* const handle = handle_.get();
        plain_sql::Reply reply;
        for (int status = mysql_real_query(handle, statement.text.data(), statement.text.size()); status == 0;
             status = mysql_next_result(handle)) {
            if (MYSQL_RES* const result = mysql_store_result(handle)) {
                reply.rows = rows_of(result);
                mysql_free_result(result);
            }
            if (mysql_errno(handle) != 0) break;
            reply.changed = static_cast<std::int64_t>(mysql_affected_rows(handle));
        }
        if (mysql_errno(handle) == 0) return into.replies.push_back(std::move(reply));
        into.failure = {mysql_sqlstate(handle), static_cast<int>(mysql_errno(handle)), mysql_error(handle)};
    }

private:
    static std::vector<plain_sql::Row> rows_of(MYSQL_RES* result) {
        std::vector<plain_sql::Row> rows;
        while (MYSQL_ROW values = mysql_fetch_row(result)) {
            plain_sql::Row& row = rows.emplace_back(mysql_num_fields(result));
            for (std::size_t i = 0; i < row.size(); ++i)
                if (values[i]) row[i] = {ValueKind::bytes, 0, std::string(values[i], mysql_fetch_lengths(result)[i])};
        }
        return rows;
    }

    const std::unique_ptr<MYSQL, void (*)(MYSQL*)> handle_{mysql_init(nullptr), mysql_close};
};

class PostgresTestConnection final : public TestConnection {
public:
    PostgresTestConnection(const Server& server, bool admin) : session_(server.address(), admin ? "admin" : "app") {}

    void execute(const SqlStatement& statement, plain_sql::Replies& into) override {
        // libpq cannot send several statements with parameters.
        std::string sql;
        auto parameter = statement.parameters.begin();
        for (const char c : statement.text) sql += c == '?' ? literal(*parameter++) : std::string(1, c);
        if (PQsendQuery(session_.get(), sql.c_str()) == 0) into.failure = {{}, 0, PQerrorMessage(session_.get())};
        plain_sql::Reply reply;
        while (PGresult* const result = PQgetResult(session_.get())) {
            if (PQresultStatus(result) == PGRES_TUPLES_OK) reply.rows = rows_of(result);
            const char* const state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
            if (PQresultStatus(result) == PGRES_FATAL_ERROR)
                into.failure = {state ? state : "", 0, PQresultErrorMessage(result)};
            PQclear(result);
        }
        if (!into.failure) into.replies.push_back(std::move(reply));
    }

private:
    using Freed = std::unique_ptr<void, void (*)(void*)>;

    std::string literal(const plain_sql::Value& value) const {
        if (value.kind == ValueKind::integer) return std::to_string(value.integer);
        if (value.kind == ValueKind::text) {
            const Freed text(PQescapeLiteral(session_.get(), value.bytes.data(), value.bytes.size()), PQfreemem);
            return static_cast<const char*>(text.get());
        }
        std::size_t size = 0;
        const Freed bytes(PQescapeByteaConn(session_.get(), reinterpret_cast<const unsigned char*>(value.bytes.data()),
                                            value.bytes.size(), &size),
                          PQfreemem);
        return "'" + std::string(static_cast<const char*>(bytes.get())) + "'";
    }

    static plain_sql::Value value_of(const PGresult* result, int row, int column) {
        constexpr Oid bytea = 17;
        if (PQgetisnull(result, row, column)) return {};
        const char* const text = PQgetvalue(result, row, column);
        if (PQftype(result, column) != bytea) return {ValueKind::text, 0, text};
        std::size_t size = 0;
        const Freed bytes(PQunescapeBytea(reinterpret_cast<const unsigned char*>(text), &size), PQfreemem);
        return {ValueKind::bytes, 0, std::string(static_cast<const char*>(bytes.get()), size)};
    }

    static std::vector<plain_sql::Row> rows_of(const PGresult* result) {
        std::vector<plain_sql::Row> rows;
        for (int row = 0; row < PQntuples(result); ++row) {
            rows.emplace_back();
            for (int column = 0; column < PQnfields(result); ++column)
                rows.back().push_back(value_of(result, row, column));
        }
        return rows;
    }

    ForeignSession session_;
};

}  // namespace

std::vector<std::string> plain_sql_kinds() {
    if (const char* const kind = std::getenv("NEBIS_PLAIN_SQL_SERVER")) return {kind};
    return {"mariadb", "mysql", "postgres"};
}

Server& plain_sql_server(const std::string& kind) {
    static std::map<std::string, MariadbServer> mysql_family;
    if (kind != "postgres") return mysql_family.try_emplace(kind, kind).first->second;
    static PostgresServer postgres;
    return postgres;
}

std::shared_ptr<Store> native_store(const std::string& kind, const std::string& table) {
    Server& server = plain_sql_server(kind);
    if (kind == "postgres") return postgres::store(static_cast<PostgresServer&>(server).options(), table);
    mysql::Options options = static_cast<MariadbServer&>(server).options();
    options.addresses = {server.address(server.members().back())};
    return mysql::store(options, table);
}

std::unique_ptr<TestConnection> TestConnection::open(const std::string& kind, bool admin) {
    if (kind == "postgres") return std::make_unique<PostgresTestConnection>(plain_sql_server(kind), admin);
    return std::make_unique<MysqlTestConnection>(plain_sql_server(kind), admin);
}

std::string TestConnection::run(const std::string& sql) {
    plain_sql::Replies result;
    execute({sql, {}}, result);
    if (result.failure) throw std::runtime_error(sql + ": " + result.failure->message);
    std::string all;
    for (const plain_sql::Row& row : result.replies.at(0).rows)
        for (const plain_sql::Value& value : row) all.append(all.empty() ? "" : " ").append(value.bytes);
    return all;
}

class TestPool::Loan final : public plain_sql::Connection {
public:
    explicit Loan(TestPool& pool) : pool_(pool), connection_(pool.take()) {}
    ~Loan() override {
        if (connection_) pool_.give_back(std::move(connection_));
    }

    plain_sql::Replies run(std::span<const SqlStatement> statements, Deadline) override {
        plain_sql::Replies result, lost;
        for (SqlStatement statement : statements) {
            if (pool_.rewrite) statement.text = pool_.rewrite(statement.text);
            if (pool_.moves_before && pool_.moves_before(statement.text))
                connection_ = TestConnection::open(pool_.kind_, false);
            const bool answered = !pool_.before || pool_.before(statement.text);
            connection_->execute(statement, answered ? result : lost);
            if (!answered) result.failure = {"08006", 0, "the reply was lost"};
            if (result.failure) break;
        }
        return result;
    }

    void discard() noexcept override {
        connection_.reset();
        ++pool_.discarded;
    }

private:
    TestPool& pool_;
    std::unique_ptr<TestConnection> connection_;
};

Result<std::unique_ptr<plain_sql::Connection>> TestPool::borrow(plain_sql::Purpose, Deadline) {
    return std::unique_ptr<plain_sql::Connection>(std::make_unique<Loan>(*this));
}

std::string TestPool::run(const std::string& sql) {
    auto connection = take();
    std::string result = connection->run(sql);
    give_back(std::move(connection));
    return result;
}

std::unique_ptr<TestConnection> TestPool::take() {
    const std::lock_guard lock(mutex_);
    if (!idle_.empty()) {
        auto last = std::move(idle_.back());
        idle_.pop_back();
        return last;
    }
    auto connection = TestConnection::open(kind_, false);
    if (kind_ == "postgres") {
        connection->run(
            "SET TimeZone = 'Asia/Tokyo'; SET default_transaction_isolation = serializable; SET synchronous_commit = "
            "off");
        return connection;
    }
    connection->run("SET NAMES latin1");
    connection->run("SET time_zone = '+09:00', sql_mode = 'ANSI,NO_BACKSLASH_ESCAPES', completion_type = 1");
    if (kind_ == "mysql") return connection;  // the quick claims need its default isolation level
    connection->run(kind_ == "tidb" ? "SET tidb_txn_mode = 'optimistic', transaction_isolation = 'READ-COMMITTED'"
                                    : "SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED");
    return connection;
}

void TestPool::give_back(std::unique_ptr<TestConnection> connection) {
    const std::lock_guard lock(mutex_);
    idle_.push_back(std::move(connection));
}

}  // namespace nebis::test
