// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "exit_code.hpp"

#include <CLI/CLI.hpp>

/// Each function adds a subcommand, which runs while the command line is parsed and leaves its exit code in `code`.
namespace nebis::app {

void add_backup(CLI::App& app, ExitCode& code);
void add_completion(CLI::App& app);
void add_config(CLI::App& app, ExitCode& code);
void add_config_accept(CLI::App& config, ExitCode& code);
void add_conformance(CLI::App& app, ExitCode& code);
void add_copy(CLI::App& app, ExitCode& code);
void add_dashboard(CLI::App& app, ExitCode& code);
void add_doctor(CLI::App& app, ExitCode& code);
void add_drain(CLI::App& app, ExitCode& code);
void add_erase(CLI::App& app, ExitCode& code);
void add_gateway(CLI::App& app, ExitCode& code);
void add_init(CLI::App& app, ExitCode& code);
void add_key(CLI::App& app, ExitCode& code);
void add_lint(CLI::App& app, ExitCode& code);
void add_migrate(CLI::App& app, ExitCode& code);
void add_parked(CLI::App& app, ExitCode& code);
void add_records(CLI::App& app, ExitCode& code);
void add_reseal(CLI::App& app, ExitCode& code);
void add_selftest(CLI::App& app, ExitCode& code);
void add_split(CLI::App& app, ExitCode& code);
void add_stats(CLI::App& app, ExitCode& code);
void add_v1(CLI::App& app, ExitCode& code);

}  // namespace nebis::app
