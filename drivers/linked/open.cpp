// SPDX-License-Identifier: Apache-2.0
// Opens an engine with the drivers that the program links.
//
// A weak reference takes nothing from a static library, so it is null unless the program has that function anyway.
// Linking a driver's CMake target or pkg-config package adds a flag that keeps its function; see `REGISTERS` in
// cmake/NebisTargets.cmake. The starter has its own `Engine::open`, which replaces the weak one below.
#include "nebis/engine.hpp"
#include "nebis/extend.hpp"
#include "nebis/local.hpp"

#include <string>
#include <utility>

// clang-format off
namespace nebis {
namespace coordinators { [[gnu::weak]] void add_to(Drivers&); }
namespace elasticsearch { [[gnu::weak]] void add_to(Drivers&); }
namespace etcd { [[gnu::weak]] void add_to(Drivers&); }
namespace memory { [[gnu::weak]] void add_to(Drivers&); }
namespace messaging { [[gnu::weak]] void add_to(Drivers&); }
namespace mongodb { [[gnu::weak]] void add_to(Drivers&); }
namespace mysql { [[gnu::weak]] void add_to(Drivers&); }
namespace plugins { [[gnu::weak]] void add_to(Drivers&); }
namespace postgres { [[gnu::weak]] void add_to(Drivers&); }
namespace redis { [[gnu::weak]] void add_to(Drivers&); }
namespace redis { [[gnu::weak]] void add_store_to(Drivers&); }
namespace sqlite { [[gnu::weak]] void add_to(Drivers&); }
namespace zookeeper { [[gnu::weak]] void add_to(Drivers&); }
// clang-format on

namespace {

/// Lets a standard driver that is not linked fail with the name of its library.
template <class Factories>
void explain_if_missing(Factories& factories, const std::string& driver, const std::string& component) {
    factories.try_emplace(driver, [driver, component](const DriverSettings& settings) {
        return Error(ErrorKind::misconfigured,
                     settings.data_source + " has the driver '" + driver + "', which this program does not link", {},
                     "link Nebis::" + component + " (nebis-" + component + " in pkg-config), or the starter");
    });
}

Drivers linked_drivers() {
    Drivers drivers;
    local::add_to(drivers);  // the default lock service
    for (const auto add : {memory::add_to, messaging::add_to, coordinators::add_to, plugins::add_to,
                           elasticsearch::add_to, etcd::add_to, mongodb::add_to, mysql::add_to, postgres::add_to,
                           redis::add_to, redis::add_store_to, sqlite::add_to, zookeeper::add_to})
        if (add != nullptr) add(drivers);
    for (const char* store : {"elasticsearch", "memory", "mongodb", "mysql", "postgres", "sqlite"})
        explain_if_missing(drivers.stores, store, store);
    explain_if_missing(drivers.stores, "redis", "redis_store");
    for (const char* lock : {"etcd", "redis", "zookeeper"}) explain_if_missing(drivers.gates, lock, lock);
    return drivers;
}

}  // namespace

[[gnu::weak]] Result<Engine> Engine::open(const std::string& file, OpenOptions options) {
    return open(file, linked_drivers(), std::move(options));
}

}  // namespace nebis
