// SPDX-License-Identifier: Apache-2.0
// The admin session's connection. The statements are in drivers/common/sql/admin.
#include "client/errors.hpp"
#include "postgres_store.hpp"
#include "schema/admin_schema.hpp"

#include <algorithm>
#include <utility>

namespace nebis::postgres {
namespace {

using driver::Durability;
using driver::SqlRow;

/// Each statement is a transaction that carries its own settings, so that it works behind a pooler.
class PostgresAdminDialect final : public driver::AdminDialect {
public:
    PostgresAdminDialect(Options options, std::unique_ptr<Connection> connection)
        : options_(std::move(options)), connection_(std::move(connection)) {}

    std::string bytes(std::string_view value) override { return parameter(value, bytea_type); }
    std::string text(std::string_view value) override { return parameter(value, text_type); }

    Result<std::vector<SqlRow>> read(const std::string& sql, Deadline deadline) override {
        auto rows = run(sql, Durability::relaxed, deadline);
        if (!rows) return surely_not_applied(std::move(rows).error());
        std::vector<SqlRow> all(static_cast<std::size_t>(rows->size()));
        for (int row = 0; row < rows->size(); ++row)
            for (int column = 0; column < rows->width(); ++column)
                all[static_cast<std::size_t>(row)].push_back({std::string(rows->bytes(row, column)),
                                                              integer_of(rows->bytes(row, column)),
                                                              rows->is_null(row, column)});
        return all;
    }

    Result<std::size_t> write(const std::string& sql, Durability durability, Deadline deadline) override {
        auto rows = run(sql, durability, deadline);
        if (!rows) return std::move(rows).error();
        return static_cast<std::size_t>(number_in(rows->changed()));
    }

    Result<bool> has_admin_tables(Deadline deadline) override {
        if (auto connected = connect(deadline); !connected) return std::move(connected).error();
        auto facts = read_admin_facts(*connection_, deadline);
        if (!facts) return surely_not_applied(std::move(facts).error());
        return facts->complete();
    }

    Result<bool> has_list_index(const driver::ListedTable& table, Deadline deadline) override {
        if (auto connected = connect(deadline); !connected) return std::move(connected).error();
        auto index = read_list_index(*connection_, table, deadline);
        if (!index) return surely_not_applied(std::move(index).error());
        return *index == ListIndex::usable;
    }

    std::string now() const override { return "((date_part('epoch', statement_timestamp()) * 1000000)::int8 / 1000)"; }

    bool has_lateral() const override { return true; }
    bool has_writing_queries() const noexcept override { return true; }

    std::string delete_first(std::string_view table, const std::string& condition, std::size_t limit) const override {
        const std::string name(table);
        return "DELETE FROM " + name + " WHERE ctid = ANY (ARRAY(SELECT ctid FROM " + name + " WHERE " + condition +
               " ORDER BY expire_time LIMIT " + driver::sql_limit(limit) + " FOR UPDATE SKIP LOCKED))";
    }

private:
    /// Reads a smallint, integer or bigint in binary format.
    static std::int64_t integer_of(std::string_view bytes) noexcept {
        if (bytes.empty() || bytes.size() > sizeof(std::int64_t)) return 0;
        std::uint64_t value = static_cast<signed char>(bytes.front()) < 0 ? ~std::uint64_t{0} : 0;
        for (const char byte : bytes) value = value << 8 | static_cast<unsigned char>(byte);
        return static_cast<std::int64_t>(value);
    }

    /// Values are parameters, because the server writes the text of a failed or slow statement to its log.
    std::string parameter(std::string_view value, Oid type) {
        values_.add(std::string(value));
        types_.push_back(type);
        return '$' + std::to_string(types_.size());
    }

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

    Result<Rows> run(const std::string& sql, Durability durability, Deadline deadline) {
        const Params values = std::exchange(values_, {});
        const std::vector<Oid> types = std::exchange(types_, {});
        if (auto connected = connect(deadline); !connected) return std::move(connected).error();
        // Whatever the statistics say, a page must come from an ordered index scan that stops early.
        std::string settings =
            "SELECT set_config('enable_sort', 'off', true), set_config('enable_bitmapscan', 'off', true), "
            "set_config('plan_cache_mode', 'auto', true), set_config('max_parallel_workers_per_gather', '0', true), "
            "set_config('statement_timeout', '" +
            std::to_string(driver::server_timeout(deadline).count()) + "', true)";
        if (durability == Durability::relaxed) settings += ", set_config('synchronous_commit', 'off', true)";
        return connection_->transact(settings, sql, values, types, deadline);
    }

    const Options options_;
    std::unique_ptr<Connection> connection_;
    Params values_;
    std::vector<Oid> types_;
};

}  // namespace

Result<std::unique_ptr<AdminSession>> PostgresStore::open_admin(Deadline deadline) {
    auto connection = ready(deadline);
    if (!connection) return std::move(connection).error();
    return driver::admin_session(std::make_unique<PostgresAdminDialect>(options_, *std::move(connection)),
                                 admin_tables_of(table_, options_.archive));
}

}  // namespace nebis::postgres
