// SPDX-License-Identifier: Apache-2.0
#include "nebis/erase.hpp"

#include "data/steps.hpp"
#include "records/shared.hpp"
#include "subcommands.hpp"

#include <unistd.h>

#include <cstdio>
#include <iostream>

namespace nebis::app {
namespace {

struct EraseFlags : OperatorFlags {
    EraseRequest request;
    bool yes = false, accepts_kept_keys = false, deletes_keys = false;
};

std::vector<Row> erasure_rows(const EraseResult& result) {
    return {{"records deleted", std::to_string(result.deleted)},
            {"keys kept", std::to_string(result.keys_kept)},
            {"archived records", std::to_string(result.archived)},
            {"response files", std::to_string(result.files)},
            {"search entries", std::to_string(result.search_entries)},
            {"causes", std::to_string(result.causes)},
            {"summaries", std::to_string(result.summaries)}};
}

const char* erasure_consequence(const EraseRequest& request) {
    return request.keep_keys ? "A kept key's record may show the caller and the key until it expires."
                             : "A retry of a deleted record's request runs again.";
}

void report_kept_keys(EraseResult& result, const EraseFlags& flags) {
    if (result.keys_kept == 0) return;
    (flags.accepts_kept_keys ? result.warnings : result.problems)
        .push_back("keys that stay until " + format_time(result.kept_until) + ", so that no retry runs again: " +
                   std::to_string(result.keys_kept) + "; erase again after that time, or pass --delete-keys");
}

/// Shows what a dry run finds, and asks. Returns `done` for yes.
ExitCode confirm_erasure(const Admin& admin, EraseRequest request) {
    request.dry_run = true;
    const auto found = erase_caller(admin, request);
    if (!found) return report(found.error());
    for (const Row& row : erasure_rows(*found)) std::fprintf(stderr, "%-17s %s\n", row[0].c_str(), row[1].c_str());
    (void)report_findings(*found);
    std::string answer;
    if (isatty(STDIN_FILENO) != 0) {
        std::fprintf(stderr, "\n%s\nErase this permanently? [y/N] ", erasure_consequence(request));
        std::getline(std::cin, answer);
    }
    answer = CLI::detail::to_lower(CLI::detail::trim_copy(answer));
    if (answer == "y" || answer == "yes") return ExitCode::done;
    print_note("nebis: nothing was changed; pass --yes to confirm without a terminal");
    return ExitCode::refused;
}

ExitCode run_erase(const Admin& admin, const EraseFlags& flags) {
    EraseRequest request = flags.request;
    request.keep_keys = !flags.deletes_keys;
    request.actor = operator_name();
    request.source = "cli";
    request.progress = step_progress();
    if (!request.dry_run && request.reason.empty()) {
        print_note("nebis: --reason is required for the audit log");
        return ExitCode::usage;
    }
    if (!request.dry_run && !flags.yes)
        if (const ExitCode code = confirm_erasure(admin, request); code != ExitCode::done) return code;
    auto result = erase_caller(admin, request);
    if (!result) return report(result.error());
    report_kept_keys(*result, flags);
    if (flags.json)
        print_line(to_json(*result));
    else
        print_rows(erasure_rows(*result));
    if (request.dry_run) print_note("dry run; nothing was changed");
    if (result->deleted + result->keys_kept > 0)
        print_note(erasure_consequence(request));
    else if (result->problems.empty())
        print_note("No record has this caller. The name must be exactly as `nebis records show` prints it.");
    return report_findings(*result);
}

}  // namespace

void add_erase(CLI::App& app, ExitCode& code) {
    const auto flags = std::make_shared<EraseFlags>();
    EraseRequest& request = flags->request;
    CLI::App* const command = add_admin_command(app, "erase", "Erase the data of one caller", flags, &run_erase, code);
    command->add_option("--caller", request.caller, "The caller, as `nebis records show` prints it")->required();
    command->add_option("--tenant", request.tenant, "The caller's tenant, if there is one");
    CLI::Option* const keep =
        command->add_flag("--keep-keys", flags->accepts_kept_keys, "Exit with 0 although unexpired keys stay");
    command->add_flag("--delete-keys", flags->deletes_keys, "Delete those keys too, so that a retry runs again")
        ->excludes(keep);
    command->add_option("--reason", request.reason, "Why; it goes into the audit log, so do not name the caller");
    command->add_flag("--dry-run", request.dry_run, "Count the data, but change nothing");
    command->add_flag("-y,--yes", flags->yes, "Do not ask for confirmation");
    command->footer(
        "Give it the service's full configuration, with the seal keys, spill.folder and the lock service.\n"
        "It is safe while instances run, and can be repeated. It waits for local-cache-millis, and at least\n"
        "5 seconds.\n\n"
        "A key that stays answers a retry with done-not-stored. Its record keeps the trace id, which\n"
        "usually has the tenant, the caller and the key in clear text. It also keeps the request's hash,\n"
        "the operation, both statuses, the times, version, attempts, owner, instance and transaction id.\n"
        "Clean-up removes it after its retention. With an archive, erase again then.\n\n"
        "Example:\n"
        "  nebis erase --caller user-1042 --reason 'ticket 7731'\n\n"
        "Exit codes: 0 erased, 4 not confirmed, or keys or data remain, 6 store or lock unavailable.");
}

}  // namespace nebis::app
