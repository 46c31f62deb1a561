// SPDX-License-Identifier: Apache-2.0
#include "common_flags.hpp"
#include "drivers.hpp"
#include "nebis/configuration.hpp"
#include "nebis/connections.hpp"
#include "subcommands.hpp"
#include "terminal.hpp"

#include <boost/json.hpp>

#include <cstdio>
#include <memory>

namespace nebis::app {
namespace {

Result<Configuration> load_checked(const ConfigFlags& flags) {
    const Drivers drivers = program_drivers();
    auto configuration = flags.load();
    if (!configuration) return configuration;
    for (const std::string& warning : configuration->warnings())
        std::fprintf(stderr, "nebis: warning: %s\n", warning.c_str());
    Drivers extended = drivers;
    for (const auto& load : drivers.loaders)
        if (auto loaded = load(*configuration, extended); !loaded) return std::move(loaded).error();
#ifdef NEBIS_BUILD_GATEWAY
    if (configuration->has_section("gateway"))
        if (auto checked = gateway::check(*configuration, drivers); !checked) return std::move(checked).error();
#endif
    return configuration;
}

struct ConfigCommandFlags : ConfigFlags {
    bool json = false;
};

ExitCode check_configuration(const ConfigCommandFlags& flags) {
    const auto configuration = load_checked(flags);
    if (!configuration) return report(configuration.error());
    boost::json::array warnings(configuration->warnings().begin(), configuration->warnings().end());
    // Only warnings, because a file is often checked on a machine that lacks its secrets and data.
    for (const ConnectionProblem& problem : check_connections(*configuration, program_drivers(), {})) {
        print_note("nebis: warning: " + problem.error.text());
        warnings.emplace_back(problem.error.text());
    }
    print_line(flags.json ? boost::json::serialize(boost::json::object{{"valid", true}, {"warnings", warnings}})
                          : "configuration ok");
    return ExitCode::done;
}

}  // namespace

void add_config(CLI::App& app, ExitCode& code) {
    auto flags = std::make_shared<ConfigCommandFlags>();
    auto* command = app.add_subcommand("config", "Check a configuration, or accept a changed key rule");
    command->require_subcommand(1);

    auto* check = command->add_subcommand("check", "Check the settings without opening a store");
    add_config_flags(*check, *flags);
    add_output_flag(*check, flags->json);
    check->callback([flags, &code] { code = check_configuration(*flags); });
    auto* show = command->add_subcommand("show", "Print the effective settings, with secrets masked");
    add_config_flags(*show, *flags);
    show->callback([flags, &code] {
        if (const auto configuration = load_checked(*flags))
            std::fputs(configuration->yaml().c_str(), stdout);
        else
            code = report(configuration.error());
    });
    command->add_subcommand("schema", "Print the JSON Schema for editors")->callback([] {
        std::fputs(Configuration::schema(program_drivers()).c_str(), stdout);
    });
    add_config_accept(*command, code);
    command->footer(
        "`check` only warns if it cannot access a file of a store or lock service. `nebis gateway --test`\n"
        "fails then, so run that as the service's user. Neither finds edits that hide records.\n\n"
        "The commands config, records, stats, dashboard, migrate and doctor also read application.yml, its\n"
        "profiles and .properties files, by Spring's rules. Choose a profile with --set\n"
        "spring.profiles.active=prod. Unless the Nebis settings name others, the lock service is\n"
        "spring.data.redis. The store is spring.datasource, the primary of dynamic-datasource, or Druid's\n"
        "master. A datasource-name of ordersDataSource selects the section `orders`. Pass SSL bundles and\n"
        "encrypted values with --set, or in variables such as SPRING_DATASOURCE_PASSWORD.\n\n"
        "Spring's settings are ignored if the file has a `gateway` section, if it names no store and this\n"
        "folder has a nebis.db, or if it names a store and they cannot be read. To read them anyway, or\n"
        "from a file with another name, write --config spring:FILE.\n\n"
        "Examples:\n"
        "  nebis config check --config nebis.yaml\n"
        "  nebis config schema > nebis.schema.json\n"
        "  nebis config accept create-order --config nebis.yaml\n\n"
        "Exit codes: 0 valid, 2 usage, 5 invalid configuration, 6 store unavailable.");
}

}  // namespace nebis::app
