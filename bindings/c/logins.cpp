// SPDX-License-Identifier: Apache-2.0
#include "logins.hpp"

#include "config/settings.hpp"
#include "errors.hpp"
#include "handles.hpp"
#include "runtime/engine/core.hpp"

namespace nebis::c {
namespace {

/// Empty if there is no such section.
std::string driver_of(const config::Settings& settings, const std::string& section) {
    for (const auto& [name, source] : settings.data_sources)
        if (section == "datasources." + name) return source.driver;
    for (const auto& [name, lock] : settings.locks)
        if (section == "locks." + name) return lock.driver;
    return section == "lock" ? settings.lock.driver : std::string();
}

}  // namespace

void Logins::supply(Drivers& drivers) {
    const auto wrap = [this](auto& factories, const std::string& prefix) {
        for (auto& [driver, factory] : factories)
            factory = [self = shared_from_this(), make = factory, prefix](DriverSettings settings) {
                settings.current_login = self->source_for(prefix + settings.data_source);
                return make(settings);
            };
    };
    wrap(drivers.stores, "datasources.");
    wrap(drivers.gates, "");
}

void Logins::set(const std::string& section, Login login) {
    const std::lock_guard lock(mutex_);
    by_section_[section] = std::move(login);
}

LoginSource Logins::source_for(std::string section) {
    return [self = shared_from_this(), section = std::move(section)]() -> std::optional<Login> {
        const std::lock_guard lock(self->mutex_);
        const auto found = self->by_section_.find(section);
        return found == self->by_section_.end() ? std::nullopt : std::optional(found->second);
    };
}

}  // namespace nebis::c

nebis_status nebis_set_login(nebis_engine* engine, const char* section, const char* username, const char* password) {
    if (!engine || !section || !username || !password) return nebis::c::misuse("nebis_set_login: an argument is null");
    return nebis::c::guarded([&] {
        nebis::c::OpenEngine& open = *engine->open;
        const std::string name(section);
        const std::string driver = nebis::c::driver_of(open.engine.core()->context()->settings, name);
        if (driver != "mysql" && driver != "postgres" && driver != "redis")
            return nebis::c::misuse("nebis_set_login: '" + name + "' does not use the driver mysql, postgres or redis");
        open.logins->set(name, {username, password});
        return NEBIS_OK;
    });
}
