// SPDX-License-Identifier: Apache-2.0
#include "nebis/copy.hpp"

#include "data/steps.hpp"
#include "records/shared.hpp"
#include "subcommands.hpp"

namespace nebis::app {
namespace {

struct CopyFlags : OperatorFlags {
    ConfigFlags to;
    CopyOptions options;
};

ExitCode run_copy(const Admin& admin, const CopyFlags& flags) {
    const auto target = Configuration::load(flags.to.config_source(), program_drivers(), flags.to.open_options());
    if (!target) return report(target.error());
    CopyOptions options = flags.options;
    options.actor = operator_name();
    options.source = "cli";
    options.progress = step_progress();
    const auto result = copy_store(admin, *target, options);
    if (!result) return report(result.error());
    if (flags.json) {
        print_line(to_json(*result));
    } else {
        std::vector<Row> rows{{"DATA", "TOTAL", "WRITTEN", "DIFFERING", "EXTRA"}};
        for (const CopiedPart& part : result->parts)
            rows.push_back({part.name, std::to_string(part.total), std::to_string(part.written),
                            std::to_string(part.differing), std::to_string(part.extra)});
        if (!result->parts.empty()) print_rows(rows);
        print_line(result->verified()
                       ? "Verified. Switch to the new store only if all instances were stopped before this run."
                       : "Not verified. Do not switch to the new store yet.");
    }
    return report_findings(*result);
}

}  // namespace

void add_copy(CLI::App& app, ExitCode& code) {
    const auto flags = std::make_shared<CopyFlags>();
    CopyOptions& options = flags->options;
    CLI::App* const command =
        add_admin_command(app, "copy", "Copy the records to another store, and verify them", flags, &run_copy, code);
    command->add_option("--to", flags->to.config, "The configuration file with the new store")->required();
    command->add_option("--to-set", flags->to.sets, "Override a setting of that file: a.b=c");
    command->add_flag("--verify,--dry-run", options.verify_only, "Only compare the stores");
    auto* const keep =
        command->add_flag("--keep-extra", options.keep_extra, "Keep the records that only the new store has");
    command->add_option("--delete-extra", options.delete_extra, "Delete them, if there are at most this many")
        ->check(CLI::NonNegativeNumber.description(""))
        ->excludes(keep);
    command->add_flag("--replace-key-rules", options.replace_key_rules,
                      "Overwrite different key rules in the new store");
    command->footer(
        "Run it once while the service runs. Then stop all instances, run it again, and\n"
        "start them with the new file. It writes only what differs, so it can be repeated.\n\n"
        "It copies all tables of the data source with their key rules, notes and audit log, and rebuilds\n"
        "the search index. It copies the archive if both stores have one. Expired records are left out,\n"
        "unless the new store has an archive or they are steps of an open request. Response files are not\n"
        "copied, so keep spill.folder and the seal settings. New fencing tokens are greater than all old\n"
        "ones. Redis takes the newest 20,000 audit entries.\n\n"
        "It notices requests in progress, but not an idle instance. If you erase a caller between the two\n"
        "runs, do so in both stores. To go back, swap the two files. If you have switched without a copy,\n"
        "run it now with --keep-extra; a request that ran in both stores keeps the new response.\n\n"
        "Examples:\n"
        "  nebis copy --config nebis.yaml --to new.yaml\n"
        "  nebis copy --data nebis.db --to new.yaml --verify\n\n"
        "Exit codes: 0 verified, 4 not verified, 5 invalid configuration, 6 store unavailable.");
}

}  // namespace nebis::app
