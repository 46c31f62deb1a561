// SPDX-License-Identifier: Apache-2.0
#include "extensions.hpp"
#include "library.hpp"
#include "nebis/configuration.hpp"
#include "nebis/plugins.hpp"

#include <algorithm>
#include <memory>

namespace nebis::plugins {
namespace {

Result<std::shared_ptr<Extensions>> open_plugin(const Configuration& configuration, const std::string& section,
                                                const nebis_plugin& table) {
    const std::string prefix = section + ".settings.";
    const std::vector<std::string> written = configuration.names(section + ".settings");
    Settings settings;
    for (const std::string& name : written) settings[name] = configuration.text(prefix + name);

    Host host(settings, nullptr);
    void* state = nullptr;
    nebis_status status = NEBIS_OK;
    try {
        if (table.open) status = table.open(&host, &state);
    } catch (const std::exception& thrown) {  // from a plug-in written in C++
        status = NEBIS_INTERNAL;
        host.error = thrown.what();
    }
    if (status != NEBIS_OK)
        return configuration.error_at(section,
                                      "the plug-in failed to open" + (host.error.empty() ? "" : ": " + host.error),
                                      "check " + section + ".settings");
    // Moving a map does not move its values, so the plug-in's pointers stay valid.
    auto extensions = std::make_shared<Extensions>(table, state, std::move(settings));
    // A misspelt setting could change every key without notice.
    for (const std::string& name : written) {
        if (std::ranges::count(host.settings_read, name) > 0) continue;
        std::string known;
        for (const std::string& read : host.settings_read) known.append(known.empty() ? "" : ", ").append(read);
        return configuration.error_at(prefix + name, "the plug-in has no such setting",
                                      known.empty() ? "it reads no settings in `open`" : "it reads: " + known);
    }
    return extensions;
}

Result<void> load_plugin(const Configuration& configuration, const std::string& name, Drivers& drivers) {
    const std::string section = "plugins." + name, path = section + ".path";
    if (!configuration.has(path))
        return configuration.error_at(section, "has no path", "set " + path + " to the plug-in's .so file");
    const auto table = load_library(configuration.text(path));
    if (!table) return configuration.error_at(path, table.error().message(), table.error().hint());
    const auto extensions = open_plugin(configuration, section, *table);
    if (!extensions) return extensions.error();

    const auto add = [&](bool provided, auto& registered) {
        return !provided || registered.emplace(name, *extensions).second;
    };
    if (add(table->generate_key != nullptr, drivers.key_generators) &&
        add(table->produce_response != nullptr, drivers.response_producers) &&
        add(table->classify_exception != nullptr, drivers.exception_classifiers) &&
        add(table->resolve_outcome != nullptr, drivers.outcome_resolvers))
        return {};
    return configuration.error_at(section, "the program already has an extension of this name", "rename the plug-in");
}

Result<void> load_plugins(const Configuration& configuration, Drivers& drivers) {
    for (const std::string& name : configuration.names("plugins"))
        if (auto loaded = load_plugin(configuration, name, drivers); !loaded) return loaded;
    return {};
}

DriverKey plugin_key(DriverKey::Kind kind, const char* name, std::int64_t min, const char* about) {
    return {name, kind, "", min, 4096, {}, about};
}

}  // namespace

void add_to(Drivers& drivers) {
    drivers.adapter_keys["plugins"] = {
        plugin_key(DriverKey::Kind::text, "<name>.path", 1,
                   "The plug-in's shared library. A relative path starts at the working directory. `key-generator`, "
                   "`response-producer`, `exception-classifier` and `outcome-resolver` select it by `<name>`. Needs a "
                   "restart."),
        plugin_key(DriverKey::Kind::secret, "<name>.settings.<key>", 0,
                   "A setting that the plug-in defines. Needs a restart."),
    };
    drivers.loaders.emplace_back(load_plugins);
}

}  // namespace nebis::plugins
