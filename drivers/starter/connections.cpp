// SPDX-License-Identifier: Apache-2.0
#include "nebis/connections.hpp"

#include "config/settings.hpp"
#include "toolkit/password_file.hpp"

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <map>
#include <set>
#include <system_error>

namespace nebis {
namespace {

std::string driver_value(const config::DataSource& source, const std::string& key) {
    const auto found = source.values.find(key);
    return found == source.values.end() ? std::string() : found->second;
}

Result<void> check_access(const Configuration& configuration, const std::string& path, const std::string& file,
                          int mode) {
    if (::access(file.c_str(), mode) == 0) return {};
    const std::string cause = std::generic_category().message(errno);
    return configuration.error_at(path, (mode == R_OK ? "cannot read " : "cannot write to ") + file + ": " + cause,
                                  "check the path, and run this command as the service's user");
}

Result<void> check_sqlite_file(const Configuration& configuration, const std::string& section,
                               const config::DataSource& source) {
    const std::filesystem::path file = driver_value(source, "path");
    if (file.string().starts_with("file:")) return {};  // a URI, which only SQLite can resolve
    if (std::error_code ignored; !source.create_schema || std::filesystem::exists(file, ignored))
        if (auto found = check_access(configuration, section + ".path", file, R_OK | W_OK); !found) return found;
    // SQLite creates its write-ahead log beside the file.
    return check_access(configuration, section + ".path", file.has_parent_path() ? file.parent_path() : ".", W_OK);
}

Result<void> check_driver_files(const Configuration& configuration, const std::string& section,
                                const config::DataSource& source) {
    if (source.driver == "sqlite") return check_sqlite_file(configuration, section, source);
    const bool uses_tls = driver_value(source, "tls") == "true" ||
                          driver_value(source, "sslmode").starts_with("verify") ||
                          driver_value(source, "ssl-mode").starts_with("verify");
    for (const auto& [key, file] : source.values) {
        if (file.empty() || !key.ends_with("-file")) continue;
        const std::string path = section + "." + key;
        if (key.ends_with("password-file")) {
            if (const auto password = driver::read_password(file, source.driver, "password-file"); !password)
                return configuration.error_at(path, password.error().text());
        } else if (uses_tls && key.starts_with("tls-")) {
            if (auto readable = check_access(configuration, path, file, R_OK); !readable) return readable;
        }
    }
    return {};
}

/// A driver checks its settings when it is created, and connects when it is first used.
template <class Factories>
Result<void> check_driver_settings(const Factories& factories, const config::Settings& settings,
                                   const std::string& name, const config::DataSource& source) {
    const auto factory = factories.find(source.driver);
    if (factory == factories.end()) return {};
    auto values = source.values;
    if (!settings.key_prefix.empty()) values.try_emplace("key-prefix", settings.key_prefix);
    const auto made = factory->second({name, settings.defaults.table, std::move(values)});
    if (!made) return made.error();
    return {};
}

}  // namespace

std::vector<ConnectionProblem> check_connections(const Configuration& configuration, const Drivers& drivers,
                                                 std::span<const Policy> operations) {
    const config::Settings& settings = configuration.settings();
    std::set<std::string> used_sources{settings.defaults.data_source}, used_locks{""}, required_locks;
    for (const Policy& policy : operations) {
        const auto operation = config::resolve(settings, policy);
        if (!operation) return {{operation.error()}};
        for (const config::TableName& table : config::record_tables_of(*operation))
            used_sources.insert(table.data_source);
        used_locks.insert(operation->lock_name);
        if (!operation->fail_open) required_locks.insert(operation->lock_name);
    }
    std::vector<ConnectionProblem> problems;
    const auto passes = [&](const Result<void>& checked, bool fatal) {
        if (!checked) problems.push_back({checked.error(), fatal});
        return checked.has_value();
    };
    for (const auto& [name, source] : settings.data_sources)
        if (passes(check_driver_files(configuration, "datasources." + name, source), used_sources.contains(name)))
            passes(check_driver_settings(drivers.stores, settings, name, source), used_sources.contains(name));
    auto locks = settings.locks;
    locks.emplace("", settings.lock);
    for (const auto& [name, service] : locks) {
        const std::string section = name.empty() ? "lock" : "locks." + name;
        if (service.driver != "none" &&
            passes(check_driver_settings(drivers.gates, settings, section, service), used_locks.contains(name)))
            passes(check_driver_files(configuration, section, service), required_locks.contains(name));
    }
    return problems;
}

}  // namespace nebis
