// SPDX-License-Identifier: Apache-2.0
#include "admin/fleet_metrics.hpp"
#include "admin/server.hpp"
#include "admin_flags.hpp"
#include "net/signals.hpp"
#include "subcommands.hpp"

#include <cstdio>
#include <memory>

namespace nebis::app {
namespace {

struct DashboardFlags : AdminFlags {
    std::string listen;
    bool show_bodies = false;
};

struct DashboardSetup {
    gateway::SocketAddress address;
    dashboard::Settings settings;
};

Result<DashboardSetup> load_dashboard_setup(const DashboardFlags& flags) {
    const auto configuration = flags.load();
    if (!configuration) return configuration.error();
    auto settings = dashboard::read_settings(*configuration);
    if (!settings) return std::move(settings).error();
    const auto address = gateway::parse_listen_address(configuration->text("dashboard.listen"));
    if (!address) return configuration->error_at("dashboard.listen", address.error().message(), address.error().hint());
    if (auto allowed = dashboard::check_listener(*configuration, *settings, address->is_loopback()); !allowed)
        return std::move(allowed).error();
    settings->enabled = true;  // the setting is for gateways that share the file
    settings->shares_process = false;
    return DashboardSetup{*address, *std::move(settings)};
}

ExitCode run_dashboard(DashboardFlags flags) {
    if (!flags.listen.empty()) flags.sets.push_back("dashboard.listen=" + flags.listen);
    if (flags.show_bodies) flags.sets.emplace_back("dashboard.show-bodies=true");
    const auto setup = load_dashboard_setup(flags);
    if (!setup) return report(setup.error());
    const gateway::Signals signals;
    signals.block();
    const auto admin = flags.open();
    if (!admin) return report(admin.error());
    const auto metrics = [&admin] { return gateway::admin::fleet_metrics(*admin); };
    const auto server =
        gateway::admin::AdminServer::start(*admin, setup->address, setup->settings, {.metrics = metrics});
    if (!server && server.error().kind() == ErrorKind::unavailable)
        return report(Error(server.error()).with_hint("choose another address with --listen or dashboard.listen"));
    if (!server) return report(server.error());
    std::fprintf(stderr, "nebis dashboard: listening on %s\n", (*server)->dashboard_url().c_str());
    for (int number = 0; number != SIGINT && number != SIGTERM;) {
        number = signals.wait(std::chrono::hours(1));
        if (number != SIGHUP) continue;
        if (const auto next = load_dashboard_setup(flags)) {
            (*server)->reload(next->settings);
            std::fputs("nebis dashboard: configuration reloaded\n", stderr);
        } else {
            std::fprintf(stderr, "nebis dashboard: reload failed; keeping the old configuration: %s\n",
                         next.error().text().c_str());
        }
    }
    return ExitCode::done;
}

}  // namespace

void add_dashboard(CLI::App& app, ExitCode& code) {
    auto flags = std::make_shared<DashboardFlags>();
    auto* command = app.add_subcommand("dashboard", "Serve the dashboard and the admin API");
    add_admin_flags(*command, *flags);
    command->add_option("--listen", flags->listen, "The address (default: 127.0.0.1:8081)");
    command->add_flag("--show-bodies", flags->show_bodies, "Without a login: show stored requests and responses");
    command->footer(
        "Shows and settles the records of all instances that share the store.\n"
        "Without a login (dashboard.password-file or dashboard.user-header), it listens\n"
        "only on loopback and asks for a token. SIGHUP reloads the login and the roles.\n\n"
        "Examples:\n"
        "  nebis dashboard --config nebis.yaml\n"
        "  nebis dashboard --data nebis.db --listen 127.0.0.1:0 --show-bodies\n\n"
        "Exit codes: 0 stopped, 2 usage, 5 invalid configuration, 6 store or port unavailable.");
    command->callback([flags, &code] { code = run_dashboard(*flags); });
}

}  // namespace nebis::app
