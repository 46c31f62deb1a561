// SPDX-License-Identifier: Apache-2.0
// nebis parked list | resend | discard
#include "nebis/parked.hpp"

#include "records/shared.hpp"
#include "subcommands.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <iostream>
#include <map>
#include <thread>

namespace nebis::app {
namespace {

using ParkedList = std::vector<ParkedMessage>;

struct ParkedFlags : OperatorFlags {
    ParkedFilter filter;
    std::size_t limit = 50;
    std::string reason;
    std::int64_t timeout_seconds = 90;
    bool all = false, force = false, yes = false, dry_run = false;
};

Result<ParkedList> find_parked(const Admin& admin, const ParkedFilter& filter) {
    Progress progress("parked messages read");
    auto found = list_parked(admin, filter, [&](std::size_t count) { progress.advance(count); });
    if (!found) return found;
    if (found->size() == max_listed_parked)
        print_note("this covers only " + std::to_string(max_listed_parked) + " messages; there may be more");
    for (const std::string& id : filter.ids)
        if (std::ranges::none_of(*found, [&](const auto& one) { return one.id == id || one.record_id == id; }))
            return Error(ErrorKind::rejected_input, "no parked message matches '" + escaped(id) + "'", {},
                         "`nebis parked list` shows the ids");
    return found;
}

void print_parked(const ParkedList& messages, std::size_t limit) {
    if (messages.empty()) return;
    const auto now = std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now()).time_since_epoch();
    std::vector<Row> rows{{"ID", "OPERATION", "GROUP", "PARKED AS", "AGE", "RECORD", "DETAIL"}};
    const auto shown = std::span(messages).first(std::min(limit, messages.size()));
    const bool shows_hosts = std::ranges::any_of(
        shown, [](const ParkedMessage& one) { return !one.virtual_host.empty() && one.virtual_host != "/"; });
    constexpr std::ptrdiff_t host_column = 2;
    if (shows_hosts) rows.back().insert(rows.back().begin() + host_column, "VIRTUAL HOST");
    for (const ParkedMessage& one : shown) {
        rows.push_back({one.id, one.operation, one.group, one.reason,
                        short_duration(now - std::chrono::milliseconds(one.parked_at)),
                        one.record_id.empty() ? "-" : one.record_id,
                        (one.last_result.empty() ? "" : "(last try: " + one.last_result + ") ") + one.detail});
        if (shows_hosts)
            rows.back().insert(rows.back().begin() + host_column, one.virtual_host.empty() ? "-" : one.virtual_host);
    }
    print_rows(rows);
    if (messages.size() > limit)
        print_note(std::to_string(messages.size() - limit) + " more; see `nebis parked list --limit N`");
}

ExitCode run_parked_list(const Admin& admin, const ParkedFlags& flags) {
    auto found = find_parked(admin, flags.filter);
    if (!found) return report(found.error());
    const std::size_t total = found->size();
    if (flags.json) {
        found->resize(std::min(total, flags.limit));
        print_line("{\"total\":" + std::to_string(total) + ",\"messages\":" + to_json(*found) + "}");
    } else if (total == 0) {
        print_note("no parked messages");
    } else {
        print_parked(*found, flags.limit);
    }
    return ExitCode::done;
}

/// Such as "resend 3 parked messages (1 expired, 2 poison)".
std::string describe_parked_action(const ParkedList& messages, ParkedAction action) {
    std::map<std::string, std::size_t> by_reason;
    for (const ParkedMessage& message : messages) ++by_reason[message.reason];
    std::string counts;
    for (const auto& [reason, count] : by_reason)
        counts += (counts.empty() ? " (" : ", ") + std::to_string(count) + " " + reason;
    const std::string what = std::to_string(messages.size()) + " parked message" + (messages.size() == 1 ? "" : "s") +
                             counts + (counts.empty() ? "" : ")");
    if (action == ParkedAction::discard) return "permanently delete " + what;
    return "resend " + what + (action == ParkedAction::force_resend ? ", even if that repeats an effect" : "");
}

bool confirm_parked_action(const std::string& description) {
    if (isatty(STDIN_FILENO) == 0) {
        print_note("nebis: nothing was changed; pass --yes to " + description);
        return false;
    }
    std::cerr << "This will " << escaped(description) << ".\nContinue? [y/N] ";
    std::string answer;
    std::getline(std::cin, answer);
    answer = CLI::detail::to_lower(CLI::detail::trim_copy(answer));
    if (answer == "y" || answer == "yes") return true;
    print_note("nothing was changed");
    return false;
}

struct ParkedResults {
    ParkedList removed, kept, queued;
};

/// Waits until the consumers have answered for all messages, or for none during `timeout_seconds`.
Result<ParkedResults> await_consumers(const Admin& admin, const std::string& request_id, ParkedList messages,
                                      std::int64_t timeout_seconds) {
    Progress progress("of " + std::to_string(messages.size()) + " done; waiting for a running consumer");
    ParkedResults results;
    Deadline deadline = deadline_in(timeout_seconds);
    for (auto message = messages.begin(); message != messages.end();) {
        const auto state = check_parked_action(admin, request_id, *message);
        if (!state) return Error(state.error()).with_hint("the request stays queued; check with `nebis parked list`");
        progress.advance(*state == ParkedState::queued ? 0 : 1);
        if (*state != ParkedState::queued) {
            (*state == ParkedState::kept ? results.kept : results.removed).push_back(*message++);
            if (results.queued.empty()) deadline = deadline_in(timeout_seconds);
        } else if (std::chrono::steady_clock::now() >= deadline) {
            results.queued.push_back(*message++);
        } else {
            std::this_thread::sleep_for(std::chrono::milliseconds(100));
        }
    }
    return results;
}

ExitCode print_parked_results(const ParkedResults& results, const ParkedFlags& flags, ParkedAction action) {
    if (flags.json) {
        print_line("{\"removed\":" + to_json(results.removed) + ",\"kept\":" + to_json(results.kept) +
                   ",\"queued\":" + to_json(results.queued) + "}");
    } else {
        print_parked(results.kept, flags.limit);
        print_line(std::to_string(results.removed.size()) +
                   (action == ParkedAction::discard ? " discarded, " : " finished, ") +
                   std::to_string(results.kept.size()) + " still parked, " + std::to_string(results.queued.size()) +
                   " queued");
    }
    constexpr auto remedies = std::to_array<std::array<const char*, 2>>({
        {"outcome-unknown", "find out what happened, and run `nebis records settle RECORD`"},
        {"stopped", "`nebis records show RECORD` says why, and what you can do"},
        {"expired", "discard the message if it has run before, or else resend it with --force"},
        {"maybe-duplicate", "discard the message if it is a duplicate, or else publish it again with an id"},
        {"not-found", "the message is no longer in the broker, or another reader holds it"},
        {"broker-error", "see the consumer's log"},
    });
    for (const auto& [result, remedy] : remedies)
        if (std::ranges::count(results.kept, result, &ParkedMessage::last_result) > 0)
            print_note(std::string(result) + ": " + remedy);
    if (results.queued.empty()) return results.kept.empty() ? ExitCode::done : ExitCode::refused;
    print_note("nebis: no consumer of the group '" + results.queued.front().group +
               "' has answered; start one, or see its log. The request stays queued for an hour.");
    return ExitCode::unreachable;
}

ExitCode run_parked_action(const Admin& admin, const ParkedFlags& flags, ParkedAction action) {
    const ParkedFilter& filter = flags.filter;
    const bool named = !filter.ids.empty() || !filter.reasons.empty();
    if (!flags.all && !named && filter.operation.empty() && filter.group.empty()) {
        print_note("nebis: choose messages by id, --operation, --group or --parked-as, or pass --all");
        return ExitCode::usage;
    }
    auto found = find_parked(admin, filter);
    if (!found) return report(found.error());
    if (action != ParkedAction::discard && !named) {
        // These were refused because of a record, and would run if that has expired since.
        const auto refused = [](const auto& one) { return one.reason == "mismatch" || one.reason == "rejected"; };
        if (const auto count = std::erase_if(*found, refused))
            print_note("left out " + std::to_string(count) + " parked as mismatch or rejected; see --parked-as");
    }
    const std::string description = describe_parked_action(*found, action);
    if (flags.dry_run) {
        if (flags.json) print_line("{\"dry_run\":true,\"messages\":" + to_json(*found) + "}");
        if (!flags.json) print_parked(*found, flags.limit);
        print_note("dry run: this would " + description);
        return ExitCode::done;
    }
    if (CLI::detail::trim_copy(flags.reason).empty()) {
        print_note("nebis: pass --reason TEXT for the audit log");
        return ExitCode::usage;
    }
    if (!found->empty() && !flags.yes && !confirm_parked_action(description)) return ExitCode::refused;
    const Action who{.record_id = {}, .actor = operator_name(), .source = "cli", .reason = flags.reason};
    const auto request_id = request_parked_action(admin, *found, action, who);
    if (!request_id) return report(request_id.error());
    const auto results = await_consumers(admin, *request_id, *std::move(found), flags.timeout_seconds);
    return results ? print_parked_results(*results, flags, action) : report(results.error());
}

ExitCode run_parked_resend(const Admin& admin, const ParkedFlags& flags) {
    return run_parked_action(admin, flags, flags.force ? ParkedAction::force_resend : ParkedAction::resend);
}

ExitCode run_parked_discard(const Admin& admin, const ParkedFlags& flags) {
    return run_parked_action(admin, flags, ParkedAction::discard);
}

}  // namespace

void add_parked(CLI::App& app, ExitCode& code) {
    CLI::App* const parked = app.add_subcommand("parked", "List, resend and discard parked messages");
    parked->require_subcommand(1);
    const auto flags = std::make_shared<ParkedFlags>();
    CLI::App* const list = add_admin_command(*parked, "list", "List them, oldest first", flags, run_parked_list, code);
    CLI::App* const resend =
        add_admin_command(*parked, "resend", "Have a running consumer try them again", flags, run_parked_resend, code);
    CLI::App* const discard =
        add_admin_command(*parked, "discard", "Have a running consumer delete them", flags, run_parked_discard, code);
    const std::vector<std::string> reasons{"outcome-unknown", "stopped",  "poison",         "delivery-limit",
                                           "expired",         "rejected", "mismatch",       "key-missing",
                                           "invalid",         "damaged",  "maybe-duplicate"};
    // An unset variable in a script must not widen the selection.
    const auto not_empty = [](const std::string& value) {
        return std::string(value.empty() ? "must not be empty" : "");
    };
    for (CLI::App* const command : {list, resend, discard}) {
        command->add_option("id", flags->filter.ids, "Ids of messages, or of their records")
            ->transform([](const std::string& id) { return CLI::detail::to_lower(id); });
        command->add_option("--operation", flags->filter.operation, "Only this operation")->check(not_empty);
        command->add_option("--group", flags->filter.group, "Only this consumer group or queue")->check(not_empty);
        command->add_option("--parked-as", flags->filter.reasons, "Only these reasons, such as poison,expired")
            ->delimiter(',')
            ->allow_extra_args(false)
            ->transform(CLI::IsMember(reasons, CLI::ignore_case).description(""));
        if (command == list) continue;
        command->add_flag("--all", flags->all, "All parked messages");
        command->add_option("--reason", flags->reason, "Why, for the audit log (required)");
        command->add_flag("--dry-run", flags->dry_run, "Show the messages, and change nothing");
        command->add_flag("-y,--yes", flags->yes, "Do not ask for confirmation");
        command->add_option("--timeout-seconds", flags->timeout_seconds, "How long to wait for a consumer")
            ->check(CLI::Range(0, 3'600))
            ->capture_default_str();
    }
    list->add_option("--limit", flags->limit, "The most messages to show")
        ->check(CLI::Range(std::size_t{1}, max_listed_parked))
        ->capture_default_str();
    resend->add_flag("--force", flags->force, "Also run those whose record has expired");
    parked->footer(
        "Examples:\n"
        "  nebis parked list --operation addPoints\n"
        "  nebis parked resend --parked-as poison --reason 'the ledger is back'\n"
        "  nebis parked discard --parked-as expired --dry-run\n"
        "\n"
        "Exit codes: 0 done, 4 not confirmed or still parked, 6 no consumer answered.");
}

}  // namespace nebis::app
