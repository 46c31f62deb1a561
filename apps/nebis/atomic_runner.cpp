// SPDX-License-Identifier: Apache-2.0
#include "atomic_runner.hpp"

#ifdef NEBIS_WITH_MYSQL
#include "nebis/mysql.hpp"
#endif
#ifdef NEBIS_WITH_POSTGRES
#include "nebis/postgres.hpp"
#endif
#ifdef NEBIS_WITH_SQLITE
#include "nebis/sqlite.hpp"
#endif

namespace nebis::app {
namespace {

template <class Database>
Result<std::shared_ptr<TransactionRunner>> runner_on(const Engine& engine) {
    const auto database = Database::open(engine);
    // TiDB and Galera store records, but have no runner.
    if (!database && database.error().kind() == ErrorKind::unsupported) return std::shared_ptr<TransactionRunner>();
    if (!database) return database.error();
    return runner(*database);  // found in the namespace of Database
}

}  // namespace

Result<std::shared_ptr<TransactionRunner>> atomic_runner([[maybe_unused]] const Engine& engine) {
#ifdef NEBIS_WITH_MYSQL
    if (engine.data_source("mysql")) return runner_on<mysql::Database>(engine);
#endif
#ifdef NEBIS_WITH_POSTGRES
    if (engine.data_source("postgres")) return runner_on<postgres::Database>(engine);
#endif
#ifdef NEBIS_WITH_SQLITE
    if (engine.data_source("sqlite")) return runner_on<sqlite::Database>(engine);
#endif
    return std::shared_ptr<TransactionRunner>();
}

}  // namespace nebis::app
