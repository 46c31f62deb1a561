// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin_flags.hpp"
#include "exit_code.hpp"
#include "terminal.hpp"

#include <memory>
#include <string>

/// What the subcommands that use `Admin` share.
namespace nebis::app {

struct OperatorFlags : AdminFlags {
    bool json = false;

    /// The engine's log is dropped: the command prints its own results, and actions are in the audit table.
    Result<Admin> open_quietly() const {
        return open([](const std::string&) {});
    }
};

/// Adds a subcommand that opens the fleet and calls `run`.
template <class Flags>
CLI::App* add_admin_command(CLI::App& parent, const char* name, const char* about, const std::shared_ptr<Flags>& flags,
                            ExitCode (*run)(const Admin&, const Flags&), ExitCode& code) {
    CLI::App* const command = parent.add_subcommand(name, about)->footer("");
    add_admin_flags(*command, *flags);
    add_output_flag(*command, flags->json);
    command->callback([flags, run, &code] {
        const auto admin = flags->open_quietly();
        code = admin ? run(*admin, *flags) : report(admin.error());
    });
    return command;
}

/// The user and host of this process, for the audit log.
std::string operator_name();

/// Returns the records that `text` names, or else up to 50 that mention it, and shows its progress. With `exact`, only
/// the whole value of a business field counts as a mention, and a terminal is asked before the table is read.
Result<RecordPage> search_everywhere(const Admin& admin, const std::string& text, bool exact = false);
/// Returns the one record that `text` names. With `by_id_only`, a key or a request id is refused.
Result<RecordView> find_one(const Admin& admin, const std::string& text, bool by_id_only);

std::string status_name(RecordStatus status);
void print_records(const std::vector<RecordView>& records);
void print_steps(const RequestProgress& progress);
/// The fields of a record, without its bodies.
std::vector<Row> record_rows(const RecordView& view);

void add_record_actions(CLI::App& records, ExitCode& code);

/// Returns "charge", or "ship[item]".
std::string step_label(const StepView& step);

}  // namespace nebis::app
