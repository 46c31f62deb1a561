// SPDX-License-Identifier: Apache-2.0
#include "nebis/starter.hpp"

#include "config/load.hpp"
#include "nebis/connections.hpp"
#include "nebis/coordinators.hpp"
#include "nebis/engine.hpp"
#include "nebis/local.hpp"
#include "nebis/memory.hpp"
#include "nebis/messaging_settings.hpp"
#include "nebis/plugins.hpp"

#include <utility>

// CMakeLists.txt defines NEBIS_WITH_… for each driver that is built.
#ifdef NEBIS_WITH_ELASTICSEARCH
#include "nebis/elasticsearch.hpp"
#endif
#ifdef NEBIS_WITH_ETCD
#include "nebis/etcd.hpp"
#endif
#ifdef NEBIS_WITH_MONGODB
#include "nebis/mongodb.hpp"
#endif
#ifdef NEBIS_WITH_MYSQL
#include "nebis/mysql.hpp"
#endif
#ifdef NEBIS_WITH_POSTGRES
#include "nebis/postgres.hpp"
#endif
#ifdef NEBIS_WITH_REDIS
#include "nebis/redis.hpp"
#include "nebis/redis_store.hpp"
#endif
#ifdef NEBIS_WITH_SQLITE
#include "nebis/sqlite.hpp"
#endif
#ifdef NEBIS_WITH_ZOOKEEPER
#include "nebis/zookeeper.hpp"
#endif

namespace nebis {

Drivers standard_drivers() {
    Drivers drivers;
    // List every standard name, so that a driver that was not built is reported as such and not as unknown.
    for (const char* store : {"elasticsearch", "mongodb", "mysql", "postgres", "redis", "sqlite"})
        drivers.store_keys[store];
    for (const char* lock : {"etcd", "redis", "zookeeper"}) drivers.gate_keys[lock];
    memory::add_to(drivers);
    local::add_to(drivers);
    messaging::add_to(drivers);
    coordinators::add_to(drivers);
    plugins::add_to(drivers);
#ifdef NEBIS_WITH_ELASTICSEARCH
    elasticsearch::add_to(drivers);
#endif
#ifdef NEBIS_WITH_ETCD
    etcd::add_to(drivers);
#endif
#ifdef NEBIS_WITH_MONGODB
    mongodb::add_to(drivers);
#endif
#ifdef NEBIS_WITH_MYSQL
    mysql::add_to(drivers);
#endif
#ifdef NEBIS_WITH_POSTGRES
    postgres::add_to(drivers);
#endif
#ifdef NEBIS_WITH_REDIS
    redis::add_to(drivers);
    redis::add_store_to(drivers);
#endif
#ifdef NEBIS_WITH_SQLITE
    sqlite::add_to(drivers);
#endif
#ifdef NEBIS_WITH_ZOOKEEPER
    zookeeper::add_to(drivers);
#endif
    return drivers;
}

LockService lock_service_of(const Configuration& configuration) {
    const config::Settings& settings = configuration.settings();
    LockService found{settings.lock.driver, {}};
    found.settings.data_source = "lock";
    found.settings.values = settings.lock.values;
    if (!settings.key_prefix.empty()) found.settings.values["key-prefix"] = settings.key_prefix;
    return found;
}

Result<LockService> lock_service(const std::string& file, const OpenOptions& options) {
    const Drivers drivers = standard_drivers();
    auto settings = config::load(file, config::load_options(options, &drivers));
    if (!settings) return std::move(settings).error();
    return lock_service_of(Configuration(std::make_shared<const config::Settings>(*std::move(settings))));
}

Result<Engine> Engine::open(const std::string& file, OpenOptions options) {
    return open(file, standard_drivers(), std::move(options));
}

}  // namespace nebis
