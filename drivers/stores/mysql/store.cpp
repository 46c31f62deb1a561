// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"
#include "client/server_checks.hpp"
#include "mysql_store.hpp"
#include "requests.hpp"
#include "schema/admin_schema.hpp"
#include "schema/schema.hpp"
#include "session.hpp"
#include "sql/archive_options.hpp"
#include "sql/key_index.hpp"
#include "tidb.hpp"

namespace nebis::mysql {

MysqlStore::MysqlStore(Options options, std::string table)
    : ServerStore(std::move(options), std::move(table), table_names), tidb_(tidb_store(options_, table_)) {}

Result<void> MysqlStore::verify(Deadline deadline) {
    auto connection = ready(deadline);
    if (!connection) return std::move(connection).error();
    if ((*connection)->is_tidb()) return tidb_->verify(deadline);
    if (auto fits = verify_schema(**connection, options_, table_, deadline); !fits)
        return surely_not_applied(std::move(fits).error());
    auto caution = caution_of_replication(**connection, deadline);
    if (!caution) return std::move(caution).error();
    const std::lock_guard lock(mutex_);
    caution_ = *std::move(caution);
    return {};
}

std::vector<std::string> MysqlStore::cautions() const {
    const std::lock_guard lock(mutex_);
    if (caution_.empty()) return {};
    return {caution_};
}

std::optional<ResponseLimit> MysqlStore::response_limit() const {
    if (is_tidb_) return tidb_->response_limit();
    const std::size_t packet = max_packet_.load();
    if (packet == 0) return std::nullopt;
    return ResponseLimit{largest_body(packet), "max_allowed_packet"};
}

Result<void> MysqlStore::create_tables(Connection& connection, Deadline deadline) {
    if (connection.is_tidb()) return tidb_->create_schema(deadline);
    auto created = mysql::create_schema(connection, table_, options_.archive.enabled, deadline);
    if (created) try_create_admin_schema(options_, connection, table_, deadline);
    return created;
}

Result<std::unique_ptr<StoreSession>> MysqlStore::open(Deadline deadline) {
    auto connection = ready(deadline, driver::SessionWatch::Use::requests);
    if (!connection) return std::move(connection).error();
    if ((*connection)->is_tidb()) return tidb_->open(deadline);
    // Reports a missing table now instead of at the first request, even if `verify` was not called.
    Script script;
    script.open("SELECT 1 FROM `").sql(table_).sql("`,idempotent_meta,idempotent_key_rule LIMIT 0").close();
    if (options_.archive.enabled)
        script.open("SELECT 1 FROM `").sql(driver::archive_of(table_)).sql("` LIMIT 0").close();
    const auto key = script.statement(driver::key_index_query(table_));
    auto there = (*connection)->run(script, deadline);
    if (!there) return surely_not_applied(std::move(there).error());
    const std::string_view key_index = (*there)[key].size() > 0 ? (*there)[key].bytes(0, 0) : std::string_view();
    return std::unique_ptr<StoreSession>(
        std::make_unique<Session>(options_, table_, key_index, *std::move(connection)));
}

std::shared_ptr<Store> store(Options options, std::string table) {
    return std::make_shared<MysqlStore>(std::move(options), std::move(table));
}

}  // namespace nebis::mysql
