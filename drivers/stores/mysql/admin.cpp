// SPDX-License-Identifier: Apache-2.0
// The admin session's connection. The statements are in drivers/common/sql/admin.
#include "client/errors.hpp"
#include "mysql_store.hpp"
#include "requests.hpp"
#include "schema/admin_schema.hpp"

#include <utility>

namespace nebis::mysql {
namespace {

using driver::ListedTable;
using driver::SqlRow;

class MysqlAdminDialect final : public driver::AdminDialect {
public:
    MysqlAdminDialect(Options options, std::unique_ptr<Connection> connection)
        : options_(std::move(options)), connection_(std::move(connection)) {}

    std::string bytes(std::string_view value) override { return std::string(Script().bytes(value).sql()); }
    std::string text(std::string_view value) override { return std::string(Script().text(value).sql()); }

    Result<std::vector<SqlRow>> read(const std::string& sql, Deadline deadline) override {
        auto answer = run(sql, deadline);
        if (!answer) return surely_not_applied(std::move(answer).error());
        std::vector<SqlRow> all(answer->size());
        for (std::size_t row = 0; row < all.size(); ++row)
            for (unsigned column = 0; column < answer->columns(); ++column)
                all[row].push_back({std::string(answer->bytes(row, column)), answer->number(row, column),
                                    answer->is_null(row, column)});
        return all;
    }

    /// InnoDB has no setting that relaxes the durability of one session.
    Result<std::size_t> write(const std::string& sql, driver::Durability, Deadline deadline) override {
        // One instance's `expire` can deadlock with another's write, or lose a Galera certification against it.
        constexpr int most_tries = 3;
        auto answer = run(sql, deadline);
        for (int tries = 1; tries < most_tries && !answer && is_lock_fault(answer.error()); ++tries)
            answer = run(sql, deadline);
        if (!answer) return std::move(answer).error();
        return static_cast<std::size_t>(answer->affected());
    }

    Result<bool> has_admin_tables(Deadline deadline) override {
        if (auto connected = connect(deadline); !connected) return std::move(connected).error();
        auto facts = read_admin_facts(*connection_, deadline);
        if (!facts) return surely_not_applied(std::move(facts).error());
        return facts->complete();
    }

    Result<bool> has_list_index(const ListedTable& table, Deadline deadline) override {
        if (auto connected = connect(deadline); !connected) return std::move(connected).error();
        auto indexed = mysql::has_list_index(*connection_, table, deadline);
        if (!indexed) return surely_not_applied(std::move(indexed).error());
        return indexed;
    }

    std::string now() const override { return "(" + std::string(server_micros) + " DIV 1000)"; }

    std::string delete_first(std::string_view table, const std::string& condition, std::size_t limit) const override {
        return "DELETE FROM " + std::string(table) + " WHERE " + condition + " ORDER BY expire_time LIMIT " +
               driver::sql_limit(limit);
    }

    std::string quoted(const std::string& name) const override { return '`' + name + '`'; }
    std::string index_hint(const ListedTable& table) const override { return " FORCE INDEX (" + table.index + ")"; }
    std::string index_condition() const override { return {}; }

    /// With stale statistics, the server reads the whole index for a GROUP BY.
    Result<std::vector<SqlRow>> operations_in(const ListedTable& table, Deadline deadline) override {
        return operations_one_by_one(table, deadline);
    }

    bool has_row_ranges() const override { return false; }
    std::string upsert(const driver::Upsert& rows) const override { return rows.on_duplicate_key(); }

private:
    Result<void> connect(Deadline deadline) {
        const auto open = [&] { return Connection::open(options_, deadline, connection_->watched()); };
        if (connection_->usable()) {
            if (!connection_->in_transaction()) driver::follow_user(connection_, open);
            return {};
        }
        auto opened = open();
        if (!opened) return std::move(opened).error();
        connection_ = *std::move(opened);
        return {};
    }

    Result<Answer> run(const std::string& sql, Deadline deadline) {
        if (auto connected = connect(deadline); !connected) return std::move(connected).error();
        const std::chrono::milliseconds timeout = driver::server_timeout(deadline);
        Script script;
        if (connection_->is_mariadb())
            script.open("SET max_statement_time=").seconds(timeout).close();
        else
            script.open("SET max_execution_time=").number(timeout.count()).close();
        const std::size_t place = script.statement(sql);
        auto answers = connection_->run(script, deadline);
        if (!answers) return std::move(answers).error();
        return std::move((*answers)[place]);
    }

    const Options options_;
    std::unique_ptr<Connection> connection_;
};

}  // namespace

Result<std::unique_ptr<AdminSession>> MysqlStore::open_admin(Deadline deadline) {
    auto connection = ready(deadline);
    if (!connection) return std::move(connection).error();
    if ((*connection)->is_tidb()) return dynamic_cast<AdminStore&>(*tidb_).open_admin(deadline);
    return driver::admin_session(std::make_unique<MysqlAdminDialect>(options_, *std::move(connection)),
                                 admin_tables_of(table_, options_.archive));
}

}  // namespace nebis::mysql
