// SPDX-License-Identifier: Apache-2.0
// The admin session's dialect. The statements are in drivers/common/sql/admin.
#include "plain_store.hpp"
#include "schema/catalogue.hpp"

#include <utility>

namespace nebis::plain_sql {
namespace {

using driver::SqlRow;

class PlainAdminDialect final : public driver::AdminDialect {
public:
    PlainAdminDialect(std::shared_ptr<Database> database, const Dialect& dialect)
        : database_(std::move(database)),
          dialect_(dialect),
          postgres_(dialect.is(Product::postgres)),
          parameters_(dialect) {}

    std::string bytes(std::string_view value) override { return parameters_.bytes(value); }
    std::string text(std::string_view value) override { return parameters_.text(value); }

    Result<std::vector<SqlRow>> read(const std::string& sql, Deadline deadline) override {
        Parameters parameters = std::exchange(parameters_, Parameters(dialect_));
        return transact(*database_, Purpose::maintenance, deadline, [&](Transaction& transaction) {
            transaction.parameters() = std::move(parameters);
            // Whatever the statistics say, a page must come from an ordered index scan that stops early.
            if (postgres_)
                for (const char* setting :
                     {"enable_sort = off", "enable_bitmapscan = off", "max_parallel_workers_per_gather = 0"})
                    transaction.prepare(std::string("SET LOCAL ") + setting);
            std::vector<SqlRow> rows;
            for (Row& row : transaction.query_and_commit(sql)) {
                SqlRow& cells = rows.emplace_back();
                for (Value& value : row) {
                    const std::int64_t number = number_of(value);
                    cells.push_back({std::move(value.bytes), number, value.kind == Value::Kind::null});
                }
            }
            return rows;
        });
    }

    Result<std::size_t> write(const std::string& sql, driver::Durability durability, Deadline deadline) override {
        const Parameters parameters = std::exchange(parameters_, Parameters(dialect_));
        return repeat_lost_races([&] {
            return transact(*database_, Purpose::maintenance, deadline, [&](Transaction& transaction) {
                transaction.parameters() = parameters;
                if (dialect_.innodb()) clock_of_primary(transaction);  // some users are exempt from read_only
                if (postgres_ && durability == driver::Durability::relaxed)
                    transaction.prepare("SET LOCAL synchronous_commit = off");
                return transaction.write_and_commit(sql);
            });
        });
    }

    Result<bool> has_admin_tables(Deadline deadline) override {
        return transact(*database_, Purpose::maintenance, deadline,
                        [](Transaction& transaction) { return read_catalogue(transaction).admin.complete(); });
    }
    Result<bool> has_list_index(const driver::ListedTable& table, Deadline deadline) override {
        return transact(*database_, Purpose::maintenance, deadline,
                        [&](Transaction& transaction) { return plain_sql::has_list_index(transaction, table); });
    }

    std::string now() const override { return dialect_.millis(); }
    std::string delete_first(std::string_view table, const std::string& condition, std::size_t limit) const override {
        return dialect_.delete_first(std::string(table), condition, limit);
    }
    std::string quoted(const std::string& name) const override { return dialect_.quoted(name); }
    std::string index_hint(const driver::ListedTable& table) const override { return dialect_.index_hint(table.index); }
    std::string index_condition() const override { return postgres_ ? AdminDialect::index_condition() : ""; }
    bool has_lateral() const override { return postgres_; }
    bool has_row_ranges() const override { return postgres_; }

    Result<std::vector<SqlRow>> operations_in(const driver::ListedTable& table, Deadline deadline) override {
        return postgres_ ? AdminDialect::operations_in(table, deadline) : operations_one_by_one(table, deadline);
    }

    std::string upsert(const driver::Upsert& rows) const override { return dialect_.upsert(rows); }

private:
    const std::shared_ptr<Database> database_;
    const Dialect dialect_;
    const bool postgres_;
    Parameters parameters_;  ///< of the next statement
};

}  // namespace

Result<std::unique_ptr<AdminSession>> PlainStore::open_admin(Deadline deadline) {
    if (auto created = create_schema_if_asked(deadline); !created) return std::move(created).error();
    return transact(*database_, Purpose::maintenance, deadline, [&](Transaction& transaction) {
        return driver::admin_session(std::make_unique<PlainAdminDialect>(database_, transaction.dialect()),
                                     admin_tables_of(*database_, transaction.dialect()));
    });
}

}  // namespace nebis::plain_sql
