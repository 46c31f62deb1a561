// SPDX-License-Identifier: Apache-2.0
#include "nebis/migrate.hpp"

#include "common_flags.hpp"
#include "drivers.hpp"
#include "nebis/engine.hpp"
#include "subcommands.hpp"
#include "terminal.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>

namespace nebis::app {
namespace {

constexpr const char* migrate_help = R"(Examples:
  nebis migrate status --config nebis.yaml
  nebis migrate up --config nebis.yaml
  nebis migrate up --set datasources.primary.username=owner \
                   --set datasources.primary.password-file=/run/owner.secret
  nebis migrate down --config nebis.yaml --lose 12

Exit codes: 0 done; 1 failed; 2 usage; 3 `status` found that `up` is needed; 4 refused;
5 configuration or privileges; 6 store unavailable or busy.)";

constexpr const char* up_help =
    R"(It can run while the service does. If it is interrupted, run it again. On SQLite and Galera,
writes wait while it builds an index, so migrate a large table at a quiet time.

It also converts a table of the original design. The old component cannot write to that table
afterwards, so stop it by the time this command ends.)";

constexpr const char* down_help =
    R"(Drops the record table. If it has records, the command prints their number and needs --lose. The
archive and the shared tables stay. The table idempotent_search contains keys; empty it yourself
if no instance is left to expire them.)";

struct MigrateFlags : TableFlags {
    bool json = false;
    bool down = false;
    std::int64_t lose = 0;
    std::int64_t timeout_seconds = 3600;
    std::int64_t lock_wait_seconds = 30;
    std::string time_zone;
};

MigrateOptions options_of(const MigrateFlags& flags) {
    MigrateOptions options;
    options.lock_wait = std::chrono::seconds(flags.lock_wait_seconds);
    options.time_zone = flags.time_zone;
    options.done = [](const SchemaStep& step) { std::fprintf(stderr, "done: %s\n", step.about.c_str()); };
    return options;
}

/// Calls `what` for each table; a failure does not stop the others. Returns the highest exit code.
/// `what` adds its results to the JSON object that it is given.
template <class What>
ExitCode for_each_table(const MigrateFlags& flags, What what) {
    if (flags.data.empty())  // `up` may create that file
        if (const auto loaded = flags.load_with_store(); !loaded) return report(loaded.error());
    const auto tables = record_tables(flags.config_source(), program_drivers(), flags.open_options(),
                                      flags.selected_data_source(), flags.table);
    if (!tables) return report(tables.error());
    ExitCode code = ExitCode::done;
    boost::json::array rows;
    for (const RecordTable& table : *tables) {
        if (!table.migrations) {
            std::fprintf(stderr,
                         "%s: nothing to migrate: the store '%s' has no tables, or creates them itself "
                         "(`create-schema`)\n",
                         table.data_source.c_str(), table.driver.c_str());
            continue;
        }
        boost::json::object results;
        code = std::max(code, what(table, results));
        if (results.empty()) continue;
        boost::json::object row{{"data_source", table.data_source}, {"driver", table.driver}, {"table", table.table}};
        row.insert(results.begin(), results.end());
        rows.push_back(std::move(row));
    }
    if (flags.json) print_line(boost::json::serialize(boost::json::object{{"tables", rows}}));
    return code;
}

boost::json::object json_of(const SchemaStatus& status) {
    boost::json::object one{{"state", to_string(status.state)}, {"version", status.version}, {"newest", newest_schema}};
    boost::json::array obstacles;
    for (const auto& [what, hint] : status.obstacles)
        obstacles.push_back(boost::json::object{{"what", what}, {"hint", hint}});
    one["missing"] = boost::json::array(status.missing.begin(), status.missing.end());
    one["obstacles"] = std::move(obstacles);
    one["notes"] = boost::json::array(status.notes.begin(), status.notes.end());
    return one;
}

void print(const RecordTable& table, const SchemaStatus& status) {
    std::printf("%s %s %s: %s, version %d of %d\n", table.data_source.c_str(), table.driver.c_str(),
                table.table.c_str(), std::string(to_string(status.state)).c_str(), status.version, newest_schema);
    for (const auto& one : status.missing) std::printf("  pending: %s\n", one.c_str());
    for (const auto& [what, hint] : status.obstacles)
        std::printf("  cannot migrate: %s%s\n", what.c_str(), hint.empty() ? "" : (" (" + hint + ")").c_str());
    for (const auto& one : status.notes) std::printf("  note: %s\n", one.c_str());
}

ExitCode code_of(const SchemaStatus& status, std::string_view table) {
    if (status.state == SchemaState::current) return ExitCode::done;
    return may_go_up(status, table) ? ExitCode::needs_up : ExitCode::refused;
}

ExitCode status(const MigrateFlags& flags) {
    return for_each_table(flags, [&](const RecordTable& table, boost::json::object& results) {
        const auto found = table.migrations->status(options_of(flags), deadline_in(flags.timeout_seconds));
        if (!found) return report(found.error());
        if (flags.json)
            results = json_of(*found);
        else
            print(table, *found);
        return code_of(*found, table.table);
    });
}

ExitCode plan(const MigrateFlags& flags) {
    return for_each_table(flags, [&](const RecordTable& table, boost::json::object& results) {
        const auto steps = table.migrations->plan(flags.down ? 0 : newest_schema, options_of(flags),
                                                  deadline_in(flags.timeout_seconds));
        if (!steps) return report(steps.error());
        if (steps->empty()) std::fprintf(stderr, "%s: nothing to do\n", table.table.c_str());
        boost::json::array& listed = results["steps"].emplace_array();
        for (const auto& [about, sql] : *steps) {
            listed.push_back(boost::json::object{{"description", about}, {"sql", sql}});
            if (!flags.json) std::printf("-- %s\n%s\n\n", about.c_str(), sql.c_str());
        }
        return ExitCode::done;
    });
}

ExitCode up(const MigrateFlags& flags) {
    return for_each_table(flags, [&](const RecordTable& table, boost::json::object& results) {
        const auto steps = table.migrations->up(options_of(flags), deadline_in(flags.timeout_seconds));
        if (!steps) return report(steps.error());
        std::fprintf(
            stderr, "%s: %s\n", table.table.c_str(),
            steps->empty() ? "already current" : ("migrated to version " + std::to_string(newest_schema)).c_str());
        results["changed"] = !steps->empty();
        results["version"] = newest_schema;
        const auto after = table.migrations->status(options_of(flags), deadline_in(flags.timeout_seconds));
        if (after)
            for (const auto& note : after->notes) std::fprintf(stderr, "note: %s\n", note.c_str());
        return ExitCode::done;
    });
}

ExitCode down(const MigrateFlags& flags) {
    return for_each_table(flags, [&](const RecordTable& table, boost::json::object& results) {
        const auto lost = table.migrations->down(flags.lose, options_of(flags), deadline_in(flags.timeout_seconds));
        if (!lost) return report(lost.error());
        std::fprintf(stderr, "%s: dropped, with %s\n", table.table.c_str(),
                     number_of(static_cast<std::size_t>(*lost), "record").c_str());
        results["deleted_records"] = *lost;
        return ExitCode::done;
    });
}

void add_common(CLI::App& command, MigrateFlags& flags) {
    add_config_flags(command, flags);
    add_output_flag(command, flags.json);
    add_table_flags(command, flags);
    add_timeout_flag(command, flags.timeout_seconds);
    command
        .add_option("--lock-wait-seconds", flags.lock_wait_seconds,
                    "The longest wait for another migration of the same database")
        ->check(CLI::Range(0, 3600))
        ->capture_default_str();
}

void add_time_zone(CLI::App& command, MigrateFlags& flags) {
    command.add_option("--time-zone", flags.time_zone,
                       "The zone of timestamps in a hand-made table (default: the server's)");
}

}  // namespace

void add_migrate(CLI::App& app, ExitCode& code) {
    const auto flags = std::make_shared<MigrateFlags>();
    CLI::App* const migrate =
        app.add_subcommand("migrate", "Create, upgrade or drop the record tables")->footer(migrate_help);
    migrate->require_subcommand(1);
    const auto add = [&](const char* name, const char* about, ExitCode (*run)(const MigrateFlags&)) {
        CLI::App* const command = migrate->add_subcommand(name, about)->footer("");
        add_common(*command, *flags);
        command->callback([flags, run, &code] { code = run(*flags); });
        return command;
    };
    CLI::App* const asked = add("status", "Show the schema version and what is missing", &status);
    add_time_zone(*asked, *flags);
    CLI::App* const planned = add("plan", "Print the SQL that `up` would run", &plan);
    planned->add_flag("--down", flags->down, "Print the SQL of `down` instead");
    add_time_zone(*planned, *flags);
    add_time_zone(*add("up", "Create or upgrade the tables without losing data", &up)->footer(up_help), *flags);
    add("down", "Revert the newest schema version", &down)
        ->footer(down_help)
        ->add_option("--lose", flags->lose, "Allow up to this many records to be deleted")
        ->check(CLI::NonNegativeNumber);
}

}  // namespace nebis::app
