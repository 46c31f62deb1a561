// SPDX-License-Identifier: Apache-2.0
// Opens an engine with the drivers that the program links.
//
// A weak reference takes nothing from a static library, so it is null unless the program has that function anyway.
// Linking a driver's CMake target or pkg-config package adds a flag that keeps its function; see `REGISTERS` in
// cmake/NebisTargets.cmake. The starter has its own `Engine::open`, which replaces the weak one below.
#include "nebis/engine.hpp"
#include "nebis/extend.hpp"
#include "nebis/local.hpp"

#include <array>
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

struct Component {
    const char* name;
    void (*add_to)(Drivers&);  ///< null unless the program links it
    const char* needed_by;     ///< how an error in the configuration names what needs it
};

const auto components = std::to_array<Component>({
    {"memory", memory::add_to, "store driver 'memory'"},
    {"messaging", messaging::add_to, "key 'brokers'"},
    {"coordinators", coordinators::add_to, "key 'coordinators'"},
    {"plugins", plugins::add_to, "key 'plugins'"},
    {"elasticsearch", elasticsearch::add_to, "store driver 'elasticsearch'"},
    {"etcd", etcd::add_to, "lock driver 'etcd'"},
    {"mongodb", mongodb::add_to, "store driver 'mongodb'"},
    {"mysql", mysql::add_to, "store driver 'mysql'"},
    {"postgres", postgres::add_to, "store driver 'postgres'"},
    {"redis", redis::add_to, "lock driver 'redis'"},
    {"redis_store", redis::add_store_to, "store driver 'redis'"},
    {"sqlite", sqlite::add_to, "store driver 'sqlite'"},
    {"zookeeper", zookeeper::add_to, "lock driver 'zookeeper'"},
});

Drivers linked_drivers() {
    Drivers drivers;
    local::add_to(drivers);  // the default lock service
    for (const Component& component : components)
        if (component.add_to != nullptr) component.add_to(drivers);
    return drivers;
}

/// If the configuration needs components that are not linked, the remedy is to link them.
Error with_remedy(const Error& error) {
    std::string missing;
    for (const Component& component : components)
        if (component.add_to == nullptr && error.text().find(component.needed_by) != std::string::npos)
            missing += "Nebis::" + std::string(component.name) + " (nebis-" + component.name + " in pkg-config), ";
    if (missing.empty()) return error;
    return {error.kind(), error.message(), error.detail(), "link " + missing + "or the starter"};
}

}  // namespace

[[gnu::weak]] Result<Engine> Engine::open(const std::string& file, OpenOptions options) {
    auto engine = open(file, linked_drivers(), std::move(options));
    if (!engine) return with_remedy(engine.error());
    return engine;
}

}  // namespace nebis
