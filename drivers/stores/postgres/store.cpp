// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"
#include "postgres_store.hpp"
#include "schema/admin_schema.hpp"
#include "schema/schema.hpp"
#include "session.hpp"

namespace nebis::postgres {

PostgresStore::PostgresStore(Options options, std::string table)
    : ServerStore(std::move(options), std::move(table), table_names) {}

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
    // Preparing every statement also checks each column and its type.
    return (*connection)->prepare(table_, deadline, session_use(options_.archive.enabled));
}

std::vector<std::string> PostgresStore::cautions() const {
    std::vector<std::string> all;
    if (forgets_at_failover_)
        all.emplace_back(
            "records are acknowledged before a replica has them: a failover can lose the latest records, and their "
            "requests then run again; set `synchronous_standby_names`");
    if (fsync_off_)
        all.emplace_back(
            "the PostgreSQL server runs with `fsync=off`: a power failure or a crash of its host can lose records, and "
            "their requests then run again; set `fsync=on`");
    return all;
}

Result<void> PostgresStore::create_tables(Connection& connection, Deadline deadline) {
    auto created = postgres::create_schema(connection, table_, options_.archive, deadline);
    if (created) try_create_admin_schema(options_, connection, table_, deadline);
    return created;
}

Result<std::unique_ptr<StoreSession>> PostgresStore::open(Deadline deadline) {
    auto connection = ready(deadline, driver::SessionWatch::Use::requests);
    if (!connection) return std::move(connection).error();
    const Use use = session_use(options_.archive.enabled);
    if (auto prepared = (*connection)->prepare(table_, deadline, use); !prepared) return std::move(prepared).error();
    return std::unique_ptr<StoreSession>(
        std::make_unique<Session>(options_, table_, use, *std::move(connection), barrier_));
}

std::shared_ptr<Store> store(Options options, std::string table) {
    return std::make_shared<PostgresStore>(std::move(options), std::move(table));
}

}  // namespace nebis::postgres
