// SPDX-License-Identifier: Apache-2.0
#include "host/hosts.hpp"

#include "errors.hpp"
#include "host/sql_host.hpp"
#include "inputs.hpp"
#include "nebis/starter.hpp"

#ifdef NEBIS_WITH_REDIS
#include "host/redis_host.hpp"
#endif

#include <map>

namespace nebis::c {

nebis_status adopt_hosts(const nebis_host_section* const* given, Hosts& hosts) {
    std::map<std::string_view, nebis_host_section> by_section;
    for (; given != nullptr && *given != nullptr; ++given) {
        nebis_host_section known{};
        if (const nebis_status status = read_input("nebis_open_with_hosts", *given, known)) return status;
        if (!by_section.emplace(known.section, known).second)
            return misuse("nebis_open_with_hosts: two hosts have the section '" + std::string(known.section) + "'");
    }
    for (const auto& [section, known] : by_section) hosts.push_back(std::make_shared<Host>(known));
    return NEBIS_OK;
}

std::shared_ptr<Host> find_host(const Hosts& hosts, std::string_view section) {
    for (const auto& host : hosts)
        if (host->section() == section) return host;
    return nullptr;
}

void add_host_drivers(Drivers& drivers, const Hosts& hosts) {
    if (hosts.empty()) return;
    add_host_sql(drivers, hosts);
#ifdef NEBIS_WITH_REDIS
    add_host_redis(drivers, hosts);
#endif
}

}  // namespace nebis::c

int nebis_has_driver(const char* name) {
    bool found = false;
    nebis::c::guarded([&] {
        const nebis::Drivers drivers = nebis::standard_drivers();
        found = name != nullptr && (drivers.stores.contains(name) || drivers.gates.contains(name));
        return NEBIS_OK;
    });
    return found ? 1 : 0;
}
