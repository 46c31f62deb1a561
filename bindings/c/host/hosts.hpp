// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "nebis/host.h"

#include <memory>
#include <string>
#include <vector>

namespace nebis::c {

/// The program's connections for one section. Whatever calls them shares this object, whose destructor releases them.
class Host {
public:
    explicit Host(const nebis_host_section& given) : section_(given.section), given_(given) {}
    ~Host() {
        if (given_.release) given_.release(given_.context);
    }
    Host(const Host&) = delete;
    Host& operator=(const Host&) = delete;

    const std::string& section() const noexcept { return section_; }
    void* context() const noexcept { return given_.context; }
    const nebis_host_sql* sql() const noexcept { return given_.sql; }
    const nebis_host_redis* redis() const noexcept { return given_.redis; }

private:
    std::string section_;
    nebis_host_section given_;
};

using Hosts = std::vector<std::shared_ptr<Host>>;

/// Takes over all hosts of the list, or none if one of them is invalid.
nebis_status adopt_hosts(const nebis_host_section* const* given, Hosts& hosts);
/// Null if the program passed none for this section.
std::shared_ptr<Host> find_host(const Hosts& hosts, std::string_view section);
/// Registers the drivers that use the hosts.
void add_host_drivers(Drivers& drivers, const Hosts& hosts);

}  // namespace nebis::c
