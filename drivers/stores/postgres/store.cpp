// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"
#include "postgres_store.hpp"
#include "schema/schema.hpp"
#include "session.hpp"

namespace nebis::postgres {

StoreTraits PostgresStore::traits() const noexcept {
    StoreTraits traits;
    traits.one_commit_for_begin_and_finish = true;
    return traits;
}

Result<void> PostgresStore::verify(Deadline deadline) {
    auto connection = ready(deadline);
    if (!connection) return std::move(connection).error();
    if (auto fits = verify_schema(**connection, table_, options_.archive.enabled, deadline); !fits)
        return surely_not_applied(std::move(fits).error());
    auto forgets = (*connection)
                       ->query(
                           "SELECT (current_setting('synchronous_standby_names') = '' AND EXISTS (SELECT FROM "
                           "pg_stat_replication))::int, current_setting('fsync')",
                           deadline);
    if (!forgets) return surely_not_applied(std::move(forgets).error());
    forgets_at_failover_ = forgets->bytes(0, 0) == "1";
    fsync_off_ = forgets->bytes(0, 1) == "off";
    // That every statement can be prepared shows that each column and each type fits.
    return (*connection)->prepare(table_, deadline, session_use(options_.archive.enabled));
}

std::vector<std::string> PostgresStore::cautions() const {
    std::vector<std::string> all;
    if (forgets_at_failover_)
        all.emplace_back(
            "records are told as done before a replica has them: a failover may forget the last ones, and what it "
            "forgets runs again; set `synchronous_standby_names`");
    if (fsync_off_)
        all.emplace_back(
            "the PostgreSQL server runs with `fsync=off`: a power failure or a crash of its host can lose records, and "
            "their requests then run again; set `fsync=on`");
    return all;
}

Result<void> PostgresStore::create_schema(Deadline deadline) {
    auto connection = connect(deadline);
    if (!connection) return std::move(connection).error();
    return postgres::create_schema(**connection, table_, options_.archive.enabled, deadline);
}

Result<std::unique_ptr<StoreSession>> PostgresStore::open(Deadline deadline) {
    auto connection = ready(deadline);
    if (!connection) return std::move(connection).error();
    const Use use = session_use(options_.archive.enabled);
    if (auto prepared = (*connection)->prepare(table_, deadline, use); !prepared) return std::move(prepared).error();
    return std::unique_ptr<StoreSession>(
        std::make_unique<Session>(options_, table_, use, *std::move(connection), barrier_));
}

Result<std::unique_ptr<Connection>> PostgresStore::connect(Deadline deadline) const {
    if (!good_table_name(table_)) return bad_table_name();
    return Connection::open(options_, deadline);
}

Result<std::unique_ptr<Connection>> PostgresStore::ready(Deadline deadline) {
    auto connection = connect(deadline);
    if (!connection || !options_.create_schema || schema_made_.load()) return connection;
    if (auto made = postgres::create_schema(**connection, table_, options_.archive.enabled, deadline); !made)
        return std::move(made).error();
    schema_made_ = true;
    return connection;
}

std::shared_ptr<Store> store(Options options, std::string table) {
    return std::make_shared<PostgresStore>(std::move(options), std::move(table));
}

}  // namespace nebis::postgres
