// SPDX-License-Identifier: Apache-2.0
// `nebis records settle`, `ask`, `accept`, `acknowledge` and `purge`, and how they act on one record.
#include "records/action_flags.hpp"

#include <cstdio>
#include <iostream>
#include <utility>

namespace nebis::app {
namespace {

using Perform = std::function<Result<ActionResult>(const Action&)>;

enum class RecordAction : std::uint8_t { settle, purge, ask, accept, acknowledge };

constexpr const char* new_keys_warning =
    "A retry runs all its steps again with new keys, so other systems cannot drop them as repeats.";

/// A script that names a version means the unknown record that it has listed, which a colleague may have settled.
bool corrects(const RecordView& view, const ActionFlags& flags) {
    if (view.has_server_error()) return flags.again || (!view.cause && !flags.version);
    if (view.correctable) return flags.again;
    if (!view.parent || !is_final(view.record.status)) return false;
    return flags.again || (view.parent->correctable && !flags.version);
}

bool confirmed(const RecordView& view, const std::string& consequence, const ActionFlags& flags) {
    if (flags.yes || flags.dry_run) return true;
    if (!flags.can_ask()) {
        print_note("nebis: nothing was changed; pass --yes to confirm without a terminal");
        return false;
    }
    for (const Row& row : record_rows(view))
        std::fprintf(stderr, "%-12s %s\n", row[0].c_str(), escaped(row[1]).c_str());
    std::fprintf(stderr, "\n%s\nContinue? [y/N] ", consequence.c_str());
    std::string answer;
    std::getline(std::cin, answer);
    answer = CLI::detail::to_lower(CLI::detail::trim_copy(answer));
    if (answer == "y" || answer == "yes") return true;
    print_note("nothing was changed");
    return false;
}

std::string describe_result(RecordAction verb, const RecordView& before, const std::optional<RecordView>& current) {
    if (verb == RecordAction::acknowledge) return "is acknowledged";
    if (verb == RecordAction::accept) return "may differ as its last attempt did; the next retry continues it";
    if (verb == RecordAction::purge || !current) return "is purged; the next retry runs again";
    if (before.parent && is_final(before.record.status)) return "is corrected; retry its request with the same key";
    if (before.parent) return "is settled; retry its request with the same key";
    switch (current->record.status) {
        case RecordStatus::success: return "is settled; the request is recorded as done";
        case RecordStatus::rejected: return "is settled; retries get the refusal";
        case RecordStatus::fail: return "is settled as not having happened; the next retry runs again";
        default: return "is settled, and a retry has started";
    }
}

ExitCode report_stale(const Admin& admin, const Action& action, const ActionResult& result, bool purging,
                      bool correctable) {
    const auto& now = result.current;
    if (result.earlier_try == ActionResult::EarlierTry::applied) print_note("nebis: this was already applied");
    if (result.earlier_try == ActionResult::EarlierTry::uncertain)
        print_note("nebis: an earlier try of this may have been applied");
    print_note("nebis: nothing was changed: the record " +
               (now ? "has the status '" + status_name(now->record.status) + "' and the version " +
                          std::to_string(now->record.version)
                    : "no longer exists"));
    if (now && !purging && now->record.status == RecordStatus::processing) {
        const StoreMillis left = now->record.lease_expire_time - now->record.now;
        print_note(left < 0 ? "the request may still be running; a retry or recovery decides that"
                            : "the request is still running; if its instance has died, try again in " +
                                  std::to_string(left / 1000 + 1) + " s");
    }
    if (now && !purging && now->parent && is_final(now->record.status))
        print_note(action.seen_status ? "a step can be corrected only while its request is unfinished and not running"
                                      : "to replace the value of a finished step, settle it with --again");
    if (now && !purging && now->has_server_error() && !action.seen_status)
        print_note("it has finished with a stored server error; to replace that, settle it with --again");
    else if (correctable && !action.seen_status)
        print_note("an operator has settled it; to replace its response, settle it with --again");
    if (now && !now->bodies_error.empty()) print_note("its response cannot be read: " + now->bodies_error);
    const auto entries = admin.audit({.record_id = action.record_id});
    for (const AuditEntry& entry : entries ? *entries : std::vector<AuditEntry>()) {
        if (entry.result != "done") continue;
        print_note("last action: " + entry.action + " by " + entry.actor + " at " + format_time(entry.time) + ": " +
                   entry.reason);
        break;
    }
    if (purging && now && now->record.version == action.seen_version && !action.seen_status)
        print_note(
            "a record keeps its version when it finishes or is settled; to purge it as it is now, add --status " +
            status_name(now->record.status));
    return ExitCode::refused;
}

/// Checks the action, asks for confirmation, and performs it on the version that was shown.
ExitCode act(const Admin& admin, RecordAction verb, const bulk::Selected& seen, const ActionFlags& flags,
             const std::function<std::string(const RecordView&)>& consequence_of, const Perform& perform) {
    const bool purging = verb == RecordAction::purge;
    const auto view = find_one(admin, seen.id, true);
    if (!view) return report(view.error());
    const std::string consequence = consequence_of(*view);
    // A version from an earlier listing says nothing about the status that was read just now.
    std::optional<RecordStatus> seen_status = seen.status;
    if (purging && !seen_status && (!flags.version || !is_final(view->record.status)))
        seen_status = view->record.status;
    if (verb == RecordAction::settle && corrects(*view, flags)) seen_status = view->record.status;
    Action action{view->id, flags.version.value_or(view->record.version),    seen_status, operator_name(),
                  "cli",    flags.reason.empty() ? "dry run" : flags.reason, true};
    auto result = perform(action);
    if (result && !flags.dry_run) {
        if (result->kind == ActionResult::Kind::done && !confirmed(*view, consequence, flags)) return ExitCode::refused;
        action.dry_run = false;
        if (result->kind == ActionResult::Kind::done || flags.yes) result = perform(action);
    }
    if (!result) return report(result.error());
    if (flags.json) print_line(to_json(*result));
    switch (result->kind) {
        case ActionResult::Kind::stale:
            if (verb == RecordAction::accept && !view->progress->stopped)
                print_note("nebis: the request is not stopped");
            return report_stale(admin, action, *result, purging, verb == RecordAction::settle && view->correctable);
        case ActionResult::Kind::undecided:
            print_note(view->progress ? "nebis: the callback has left the request unfinished"
                       : view->rows_missing
                           ? "nebis: the resolver does not know the outcome, or has not confirmed the rows"
                           : "nebis: the resolver does not know the outcome");
            return ExitCode::refused;
        case ActionResult::Kind::queued:
            print_note(view->progress
                           ? "nebis: the callback has not answered yet; look at the request again in a minute"
                           : "nebis: no instance with the resolver has answered; one may still do so within a minute");
            return ExitCode::unreachable;
        case ActionResult::Kind::done: break;
    }
    if (flags.dry_run) {
        print_note("dry run; nothing was changed. " + consequence);
        return ExitCode::done;
    }
    if (purging && view->progress && view->progress->purge_changes_keys) print_note(new_keys_warning);
    wait_for_caches(result->cached_for);
    if (!flags.json) print_line(view->id + " " + describe_result(verb, *view, result->current));
    return ExitCode::done;
}

Result<Resolution> resolution_of(const bulk::ResponseTemplate& given, const ActionFlags& flags) {
    if (flags.did_not_happen) return Resolution{Resolution::Kind::did_not_happen, {}};
    std::optional<int> status;
    if (flags.refused) status = 422;
    if (!given.status.empty() && !CLI::detail::lexical_cast(given.status, status.emplace())) status = 0;
    auto response = settled_response(status, given.body, given.headers);
    if (!response) return std::move(response).error();
    return Resolution{flags.refused ? Resolution::Kind::refused : Resolution::Kind::happened, *std::move(response),
                      flags.rows_repaired};
}

std::string consequence_for_step(const RecordView& step, const ActionFlags& flags) {
    const std::string start = corrects(step, flags) ? "This replaces the step's stored result. " : "";
    if (flags.did_not_happen)
        return start + "The next retry runs the step again. Be sure that its first try cannot still happen.";
    return start + "The next retry of its request continues with this " + (flags.refused ? "refusal." : "value.");
}

ExitCode settle_record(const Admin& admin, const bulk::Request& request, const ActionFlags& flags) {
    const auto resolution = resolution_of(request.response, flags);
    if (!resolution) return report(resolution.error());
    const Response& response = resolution->response;
    const auto consequence = [&](const RecordView& view) -> std::string {
        if (view.parent) return consequence_for_step(view, flags);
        if (flags.did_not_happen)
            return "The next retry runs the request again. Be sure that the first one cannot still happen. "
                   "Nebis sends no retry itself, so have a webhook delivered again.";
        const bool keeps_a_part = request.response.status.empty() || !request.response.body;
        if (view.correctable && !view.has_server_error() && keeps_a_part)
            return request.response.body == "" && !flags.refused
                       ? "This removes the stored response."
                       : "This replaces the parts of the stored response that you have given.";
        if (view.return_value && !flags.refused && view.return_value->is_void) return "Retries succeed.";
        if (view.return_value && !flags.refused && !response.tombstone)
            return "Retries get the body as the method's return value.";
        if (response.tombstone) return "Retries learn that the request is done, but get no response.";
        return "Retries get status " + std::to_string(response.status) + " and a body of " +
               std::to_string(response.body.size()) + " bytes.";
    };
    return act(admin, RecordAction::settle, request.selection.front(), flags, consequence, [&](Action action) {
        action.omits_status = request.response.status.empty();
        action.omits_body = !request.response.body;
        return admin.settle(action, *resolution);
    });
}

ExitCode purge_record(const Admin& admin, const bulk::Request& request, const ActionFlags& flags) {
    const auto consequence = [](const RecordView& view) -> std::string {
        if (view.progress && view.progress->purge_changes_keys)
            return std::string("The record is deleted. ") + new_keys_warning;
        return view.record.status == RecordStatus::fail
                   ? "The record is deleted."
                   : "The record is deleted, so a retry runs again and may repeat the effect.";
    };
    return act(admin, RecordAction::purge, request.selection.front(), flags, consequence,
               [&](const Action& action) { return admin.purge(action); });
}

ExitCode ask_resolver(const Admin& admin, const bulk::Request& request, const ActionFlags& flags) {
    const auto consequence = [](const RecordView& view) -> std::string {
        return view.progress ? "The callback for abandoned requests resumes it, undoes it, or waits."
                             : "The resolver's answer settles the record.";
    };
    return act(admin, RecordAction::ask, request.selection.front(), flags, consequence,
               [&](const Action& action) { return admin.ask_again(action); });
}

ExitCode accept_request_difference(const Admin& admin, const ActionFlags& flags) {
    if (!flags.dry_run && flags.reason.empty())
        return report(Error(ErrorKind::rejected_input, "--reason is required for the audit log").with_code("invalid"));
    const auto consequence = [](const RecordView& view) {
        std::string steps;
        for (const StepView& step : view.progress.value_or(RequestProgress{}).steps)
            if (!step.difference.empty()) steps += (steps.empty() ? "" : ", ") + escaped(step_label(step));
        if (steps.empty()) steps = "any that its record does not list";
        return "The next retry runs further steps, although these have run and are now skipped or called with other "
               "arguments: " +
               steps +
               ". That can be a second charge. It is safer to restore the earlier flag or code and retry, or to finish "
               "the work by hand and settle the request.";
    };
    return act(admin, RecordAction::accept, {flags.ids.front()}, flags, consequence,
               [&](const Action& action) { return admin.accept_difference(action); });
}

ExitCode acknowledge_effects(const Admin& admin, const ActionFlags& flags) {
    if (!flags.dry_run && flags.reason.empty())
        return report(Error(ErrorKind::rejected_input, "--reason is required for the audit log").with_code("invalid"));
    const auto consequence = [](const RecordView&) { return "The record leaves the list. Nebis undoes nothing."; };
    ExitCode code = ExitCode::done;
    for (const std::string& id : flags.ids) {
        const ExitCode one = act(admin, RecordAction::acknowledge, {id}, flags, consequence,
                                 [&](const Action& action) { return admin.acknowledge(action); });
        if (one != ExitCode::done) code = one;
    }
    return code;
}

void add_confirmation_flags(CLI::App* command, const std::shared_ptr<ActionFlags>& flags) {
    command->add_option("--reason", flags->reason, "Why; required for the audit log");
    command->add_option("--version", flags->version, "Act only if the record still has this version");
    command->add_flag("--dry-run", flags->dry_run, "Check everything, but change nothing");
    command->add_flag("-y,--yes", flags->yes, "Do not ask for confirmation");
}

void add_acknowledge_action(CLI::App& records, ExitCode& code) {
    const auto flags = std::make_shared<ActionFlags>();
    CLI::App* const command =
        add_admin_command(records, "acknowledge", "Take failed requests off the list of standing effects", flags,
                          &acknowledge_effects, code);
    command->add_option("ID", flags->ids, "Record ids from `nebis records list --standing`")->required();
    add_confirmation_flags(command, flags);
    command->footer("Example:\n  nebis records acknowledge 3fa9c1d2e4b5a697 --reason 'refunded by hand'");
}

void add_accept_action(CLI::App& records, ExitCode& code) {
    const auto flags = std::make_shared<ActionFlags>();
    CLI::App* const command =
        add_admin_command(records, "accept", "Let a stopped request differ from its earlier attempts", flags,
                          &accept_request_difference, code);
    command->add_option("ID", flags->ids, "The request's record id")->required()->expected(1);
    add_confirmation_flags(command, flags);
    command->footer(
        "Further steps then run although the skipped ones have finished. That can be a second charge.\n\n"
        "Example:\n  nebis records accept 3fa9c1d2e4b5a697 --reason 'refunded the first charge'");
}

template <bulk::Verb verb>
ExitCode run_action(const Admin& admin, const ActionFlags& flags) {
    const auto request = request_of(verb, flags);
    if (!request) return report(request.error());
    // Only a plan has a count and fills in placeholders.
    const bool templated = flags.response.body.value_or("").find("{{") != std::string::npos;
    if (flags.ids.size() != 1 || flags.confirm || templated) return act_on_many(admin, *request, flags);
    if (verb == bulk::Verb::settle) return settle_record(admin, *request, flags);
    return verb == bulk::Verb::purge ? purge_record(admin, *request, flags) : ask_resolver(admin, *request, flags);
}

constexpr const char* settle_help =
    R"(Takes an unknown record and, except in `atomic` mode, a processing one whose lease has ended. A
refusal needs a status of 400 or above. The body is a Spring method's return value as JSON, or a
wrapped C++ function's encoded result. A `void` method needs none. Only the embedded dashboard
checks the JSON against the method's type.

It also replaces a stored 5xx response. Select those by id or with --response-status 5xx. A file
without that flag settles only those whose row says happened. Add --again if you pass --version,
or if the record was once unknown. A request with steps is settled only by its id, and never as
--did-not-happen.

With one id, --again replaces a response that an operator gave. The outcome must be the same, and
a status or body that you leave out stays. An empty --body alone removes the response. A response
of the application or its resolver cannot be replaced.

A finished step can be corrected by its id, while its request is unfinished and not running. Its
outcome can change only if an operator had settled it, or if it is a refused undo step. A readable
value that the application stored needs --again. The step must know the --exception-type: in C++
from register_refusal, and in Spring as a final, retryable or declared exception.)";

constexpr const char* ask_help =
    R"(An instance that has the resolver must be running. It asks at most 16 questions at a time. For an
unfinished request with steps, it runs the callback for abandoned requests. After a crash, a
gateway can ask only about a record that has its path (store-details); a client's retry still
asks.)";

constexpr const char* purge_help =
    R"(Give it the instances' full configuration, with the seal keys. It drops the response from the lock
service, and waits for local-cache-millis. It takes an unfinished record only by its id or
--status, and never a step of an open request.

A record keeps its version when it finishes. So a script passes the --status that it saw, with
--version. On a Redis store, give a purge of more than 25,000 records a fixed --until.)";

constexpr const char* action_rules =
    R"(A record is changed only if it is still as the plan saw it. One command takes 100,000 records and
256 MiB of responses. If it is interrupted, run it again. Without --again, `settle` and `purge`
skip the records that an operator has settled, and those that have run again since a purge or
--did-not-happen. Unlike --confirm, --yes accepts any number of records.)";

constexpr const char* action_exit_codes =
    R"(Exit codes: 0 done, or nothing to do; 1 interrupted, or no such record or row; 2 usage, or an
unusable file; 4 not confirmed, or some records have changed, have a problem, are undecided or
were not freed; 6 the store failed, or no instance answered.)";

template <bulk::Verb verb>
void add_action(CLI::App& records, const char* name, const char* about, const char* help, const char* example,
                ExitCode& code) {
    const auto flags = std::make_shared<ActionFlags>();
    CLI::App* const command = add_admin_command(records, name, about, flags, &run_action<verb>, code);
    add_action_flags(*command, verb, *flags);
    command->footer(std::string(help) + "\n\n" + action_rules + "\n\nExample:\n  nebis records " + name + " " +
                    example + "\n\n" + action_exit_codes);
}

}  // namespace

void add_record_actions(CLI::App& records, ExitCode& code) {
    add_action<bulk::Verb::settle>(records, "settle", "Settle unknown outcomes and stored server errors", settle_help,
                                   R"(--from bank.csv --match order=Reference --happened \
    --status 201 --body '{"order": "{{order}}", "charge": "{{Charge}}"}' --reason 'bank statement')",
                                   code);
    add_action<bulk::Verb::ask>(records, "ask", "Ask the resolver about unknown records", ask_help,
                                "--operation pay --reason 'the bank is reachable again'", code);
    add_accept_action(records, code);
    add_acknowledge_action(records, code);
    add_action<bulk::Verb::purge>(records, "purge", "Delete records, so that their keys can run again", purge_help,
                                  "--operation pay --caller load-test --since 2h --reason 'test orders'", code);
}

}  // namespace nebis::app
