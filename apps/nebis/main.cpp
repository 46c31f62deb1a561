// SPDX-License-Identifier: Apache-2.0
#include "nebis/admin_store.hpp"
#include "nebis/migrate.hpp"
#include "nebis/version.hpp"
#include "subcommands.hpp"
#include "suggestion.hpp"

#include <algorithm>
#include <cstdio>
#include <exception>
#include <memory>
#include <string>
#include <vector>

namespace nebis::app {

ExitCode report(const Error& error) {
    std::fprintf(stderr, "nebis: %s\n", error.text().c_str());
    if (error.code() == admin_tables_missing) return ExitCode::needs_up;
    if (error.code() == "invalid" || error.code() == "reason-missing" || error.code() == "rows-missing")
        return ExitCode::usage;
    if (is_refusal(error) || error.code() == "search-incomplete") return ExitCode::refused;
    switch (error.kind()) {
        case ErrorKind::misconfigured: return ExitCode::configuration;
        case ErrorKind::unavailable:
        case ErrorKind::overloaded: return ExitCode::unreachable;
        default: return ExitCode::failed;
    }
}

namespace {

/// Writes a default as `TYPE=value`, as the reference does. Newer versions of CLI11 write `TYPE [value] `.
struct HelpFormatter : CLI::Formatter {
    std::string make_option_opts(const CLI::Option* option) const override {
        std::string text = CLI::Formatter::make_option_opts(option);
        const std::string bracketed = " [" + option->get_default_str() + "] ";
        if (const auto at = text.find(bracketed); at != std::string::npos)
            text.replace(at, bracketed.size(), "=" + option->get_default_str());
        return text;
    }
};

/// The help of the program itself, without options or a footer, so that it fits 24 lines.
std::string command_overview(const CLI::App* app, const std::string& /*name*/, CLI::AppFormatMode mode) {
    CLI::Formatter formatter;
    formatter.column_width(24);
    return app->get_description() + "\nUsage: nebis SUBCOMMAND [OPTIONS] | SUBCOMMAND --help | --version" +
           formatter.make_subcommands(app, mode);
}

bool lacks_subcommand(const CLI::App& command) {
    const auto chosen = command.get_subcommands();
    return chosen.empty() ? command.get_require_subcommand_min() > 0 : lacks_subcommand(*chosen.back());
}

/// Returns the arguments in reverse, as CLI11 takes them. `help WORDS` becomes `WORDS --help`.
std::vector<std::string> reversed_arguments(int argc, char** argv) {
    std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
    if (!words.empty() && words.front() == "help") {
        words.erase(words.begin());
        words.emplace_back("--help");
    }
    std::ranges::reverse(words);
    return words;
}

}  // namespace
}  // namespace nebis::app

int main(int argc, char** argv) {
    using nebis::app::ExitCode;
    try {
        ExitCode code = ExitCode::done;
        CLI::App app("The Nebis gateway, and operator tools for services that use Nebis.", "nebis");
        app.set_version_flag("--version", std::string(nebis::version()));
        app.require_subcommand(1);
        app.formatter(std::make_shared<nebis::app::HelpFormatter>());
        app.get_formatter()->column_width(24);
        nebis::app::add_init(app, code);
#ifdef NEBIS_BUILD_GATEWAY
        nebis::app::add_gateway(app, code);
        nebis::app::add_dashboard(app, code);
        nebis::app::add_conformance(app, code);
#endif
        nebis::app::add_records(app, code);
        nebis::app::add_parked(app, code);
        nebis::app::add_stats(app, code);
        nebis::app::add_key(app, code);
        nebis::app::add_lint(app, code);
        nebis::app::add_config(app, code);
        nebis::app::add_doctor(app, code);
        nebis::app::add_drain(app, code);
        nebis::app::add_migrate(app, code);
        nebis::app::add_copy(app, code);
        nebis::app::add_backup(app, code);
        nebis::app::add_erase(app, code);
        nebis::app::add_reseal(app, code);
        nebis::app::add_selftest(app, code);
        nebis::app::add_split(app, code);
        nebis::app::add_v1(app, code);
        nebis::app::add_completion(app);
        // These come last, or the subcommands inherit them.
        app.formatter_fn(nebis::app::command_overview);
        app.failure_message([](const CLI::App*, const CLI::Error& error) {
            return std::string(error.what()) + "\nRun with --help for more information.\n";
        });
        try {
            app.parse(nebis::app::reversed_arguments(argc, argv));
        } catch (const CLI::ParseError& error) {
            if (const auto message = nebis::app::unknown_subcommand(app)) {
                std::fprintf(stderr, "nebis: %s\n", message->c_str());
                return static_cast<int>(ExitCode::usage);
            }
            if (error.get_exit_code() != 0 && nebis::app::lacks_subcommand(app)) {
                std::fputs(app.help().c_str(), stderr);
                return static_cast<int>(ExitCode::usage);
            }
            return app.exit(error) == 0 ? 0 : static_cast<int>(ExitCode::usage);
        }
        return static_cast<int>(code);
    } catch (const std::exception& error) {
        std::fprintf(stderr, "nebis: %s\n", error.what());
        return static_cast<int>(ExitCode::failed);
    }
}
