// SPDX-License-Identifier: Apache-2.0
#include "tidb.hpp"

#include "client/connection.hpp"
#include "client/errors.hpp"
#include "nebis/plain_sql.hpp"
#include "sql/connection_pool.hpp"

namespace nebis::mysql {
namespace {

constexpr const char* tidb_code = "mysql-tidb";
/// Each session uses one connection at a time, and an engine has far fewer sessions than this.
constexpr std::size_t max_tidb_connections = 64;

plain_sql::Reply reply_of(const Answer& answer) {
    using Kind = plain_sql::Value::Kind;
    plain_sql::Reply reply{std::vector<plain_sql::Row>(answer.size()), static_cast<std::int64_t>(answer.affected())};
    for (std::size_t row = 0; row < answer.size(); ++row)
        for (unsigned column = 0; column < answer.columns(); ++column)
            reply.rows[row].push_back(
                {answer.is_null(row, column) ? Kind::null : Kind::bytes, 0, std::string(answer.bytes(row, column))});
    return reply;
}

class TidbConnection final : public plain_sql::Connection {
public:
    explicit TidbConnection(std::shared_ptr<mysql::Connection> connection) : connection_(std::move(connection)) {}

    // The store writes no parameters for the MySQL family.
    plain_sql::Replies run(std::span<const SqlStatement> statements, Deadline deadline) override {
        plain_sql::Replies result;
        for (const SqlStatement& statement : statements) {
            const auto answer = connection_->query(statement.text, deadline);
            if (!answer) {
                result.failure = failure_of(answer.error());
                break;
            }
            result.replies.push_back(reply_of(*answer));
        }
        return result;
    }

    void discard() noexcept override { connection_->spend(); }

private:
    plain_sql::Failure failure_of(const Error& error) const {
        if (const unsigned number = connection_->refusal(); number != 0)
            return {"HY000", static_cast<int>(number), error.detail()};
        return {{}, 0, error.detail(), error.kind() == ErrorKind::maybe_applied};
    }

    const std::shared_ptr<mysql::Connection> connection_;
};

class TidbConnections final : public plain_sql::ConnectionSource {
public:
    explicit TidbConnections(const Options& options)
        : pool_(std::make_shared<driver::ConnectionPool<Connection>>(
              max_tidb_connections, options.connection_wait,
              Error(ErrorKind::overloaded, "all connections to TiDB are in use").with_code("mysql-connections"),
              [options](const std::string&, Deadline deadline) { return Connection::open(options, deadline); })) {}

    Result<std::unique_ptr<plain_sql::Connection>> borrow(plain_sql::Purpose, Deadline deadline) override {
        auto lent = pool_->lend({}, deadline);
        if (!lent) return std::move(lent).error();
        return std::unique_ptr<plain_sql::Connection>(std::make_unique<TidbConnection>(*std::move(lent)));
    }

private:
    const std::shared_ptr<driver::ConnectionPool<Connection>> pool_;
};

class EitherMigrations final : public Migrations {
public:
    EitherMigrations(std::shared_ptr<Migrations> native, std::shared_ptr<Migrations> tidb)
        : native_(std::move(native)), tidb_(std::move(tidb)) {}

    Result<SchemaStatus> status(const MigrateOptions& options, Deadline deadline) override {
        return either([&](Migrations& chosen) { return chosen.status(options, deadline); });
    }
    Result<std::vector<SchemaStep>> plan(int target, const MigrateOptions& options, Deadline deadline) override {
        return either([&](Migrations& chosen) { return chosen.plan(target, options, deadline); });
    }
    Result<std::vector<SchemaStep>> up(const MigrateOptions& options, Deadline deadline) override {
        return either([&](Migrations& chosen) { return chosen.up(options, deadline); });
    }
    Result<std::int64_t> down(std::int64_t may_lose, const MigrateOptions& options, Deadline deadline) override {
        return either([&](Migrations& chosen) { return chosen.down(may_lose, options, deadline); });
    }

private:
    template <class Call>
    std::invoke_result_t<Call, Migrations&> either(Call call) {
        auto result = call(*native_);
        if (result || result.error().code() != tidb_code) return result;
        return call(*tidb_);
    }

    const std::shared_ptr<Migrations> native_, tidb_;
};

}  // namespace

std::shared_ptr<Store> tidb_store(const Options& options, const std::string& table) {
    return plain_sql::store(std::make_shared<TidbConnections>(options), {.archive = options.archive}, table);
}

std::shared_ptr<Migrations> or_tidb_migrations(std::shared_ptr<Migrations> native, const Options& options,
                                               const std::string& table) {
    return std::make_shared<EitherMigrations>(
        std::move(native),
        plain_sql::migrations(std::make_shared<TidbConnections>(options), {.archive = options.archive}, table));
}

Error unsupported_on_tidb(const std::string& feature, std::string hint) {
    return Error(ErrorKind::unsupported, feature + " is not supported on TiDB", {}, std::move(hint))
        .with_code(tidb_code);
}

}  // namespace nebis::mysql
