// SPDX-License-Identifier: Apache-2.0
#include "records/shared.hpp"
#include "subcommands.hpp"

#ifdef NEBIS_WITH_SQLITE
#include "nebis/sqlite_backup.hpp"
#endif

namespace nebis::app {
namespace {

struct BackupFlags : OperatorFlags {
    std::string file, data_source;
};

Result<std::uint64_t> write_backup([[maybe_unused]] const Admin& admin, [[maybe_unused]] const BackupFlags& flags) {
#ifdef NEBIS_WITH_SQLITE
    auto database = sqlite::Database::open(admin.engine(), flags.data_source);
    if (!database)
        return std::move(database).error().with_hint(
            "name a SQLite data source; for a server, use its own backup tool");
    Progress progress("pages copied");
    return sqlite::backup(*database, flags.file, [&](std::size_t pages) { progress.advance(pages); });
#else
    return Error(ErrorKind::misconfigured, "this program was built without SQLite", {},
                 "use the server's own backup tool");
#endif
}

ExitCode run_backup(const Admin& admin, const BackupFlags& flags) {
    const auto bytes = write_backup(admin, flags);
    if (!bytes) return report(bytes.error());
    print_line(flags.json ? "{\"file\":" + to_json(flags.file) + ",\"bytes\":" + std::to_string(*bytes) + "}"
                          : "wrote and checked " + escaped(flags.file) + ", " + std::to_string(*bytes) + " bytes");
    return ExitCode::done;
}

}  // namespace

void add_backup(CLI::App& app, ExitCode& code) {
    const auto flags = std::make_shared<BackupFlags>();
    CLI::App* const command =
        add_admin_command(app, "backup", "Back up a SQLite file while it is in use", flags, &run_backup, code);
    command->add_option("FILE", flags->file, "The backup to create")->required();
    command->add_option("--data-source", flags->data_source, "The data source (default: the service's)");
    command->footer(
        "Writes one consistent copy of the whole database, with your own tables, and checks it. Only its\n"
        "owner can read the file. If the command is killed, delete FILE.partial-*.\n\n"
        "After a restore, retries of requests that came after the backup run again.\n\n"
        "Example:\n"
        "  nebis backup --data nebis.db backup.db\n\n"
        "Exit codes: 0 done, 2 the file exists or cannot be created, 5 not SQLite, 6 disk error.");
}

}  // namespace nebis::app
