// SPDX-License-Identifier: Apache-2.0
#include "records/action_flags.hpp"

#include <unistd.h>

#include <utility>

namespace nebis::app {
namespace {

Error bad_action_flags(std::string message, std::string hint = {}) {
    return Error(ErrorKind::rejected_input, std::move(message), {}, std::move(hint)).with_code("invalid");
}

void add_settle_flags(CLI::App& command, ActionFlags& flags) {
    command.option_defaults()->group("Outcome");
    auto* const happened = command.add_flag("--happened", flags.happened, "Retries get the response that you give");
    auto* const refused =
        command.add_flag("--refused", flags.refused, "Retries get it as a refusal (default status: 422)");
    refused->excludes(happened);
    command.add_flag("--did-not-happen", flags.did_not_happen, "The next retry runs again")
        ->excludes(happened)
        ->excludes(refused);
    command.add_flag("--rows-repaired", flags.rows_repaired,
                     "You have written the rows of a transaction that may have rolled back");
    command.add_option("--outcome-column", flags.outcome_column,
                       "The column with each row's outcome (default: outcome)");
    command.add_option("--map", flags.meanings, "Its values, as in PAID=happened or PENDING=skip; repeatable")
        ->type_name("VALUE=OUTCOME")
        ->allow_extra_args(false);

    command.option_defaults()->group("Records without a row");
    auto* const freeing = command.add_flag("--free-unmentioned", flags.free_unmentioned,
                                           "Free them if the file adds up; needs --since and --until");
    command
        .add_option("--confirm-free", flags.confirm_free, "Free without asking if that is exactly this many records")
        ->needs(freeing);
    command.add_option("--booking-delay", flags.booking_delay, "How late a payment may be booked (default: 1m)")
        ->type_name("TIME");
    command.add_option("--explained", flags.explained, "Lines and record ids that you have checked: 12,40-45,ID")
        ->type_name("LIST")
        ->allow_extra_args(false);
    command.add_flag("--complete", flags.complete, "The file is complete, although no row shows that")->needs(freeing);

    command.option_defaults()->group("Response");
    ResponseFlags& response = flags.response;
    command.add_option("--status", response.status, "The response's status (default: 200)");
    command.add_option("--body", response.body, "Its body; {{NAME}} is a column or a business field");
    command.add_option("--body-file", response.body_file, "The body from a file; - is standard input");
    command.add_option("-H,--header", response.headers, "'Name: value'; Content-Type is guessed otherwise")
        ->allow_extra_args(false);
    command.add_option("--refused-status", flags.refusal.status,
                       "For the rows whose outcome is refused (default: 422)");
    command.add_option("--refused-body", flags.refusal.body, "Their body");
    command.add_option("--exception-type", flags.exception_type,
                       "The full name of the exception that a refusal throws");
}

Result<void> check_action_flags(bulk::Verb verb, const ActionFlags& flags) {
    FilterFlags conditions = flags.filter;
    if (!flags.ids.empty() && conditions.statuses.size() == 1) conditions.statuses.clear();
    if (flags.ids.empty() != (flags.from || flags.all || conditions.any()))
        return bad_action_flags(
            flags.ids.empty() ? "no records are selected" : "record ids cannot have a filter or a file",
            verb == bulk::Verb::purge ? "give record ids, a filter or --from FILE"
                                      : "give record ids, a filter, --from FILE or --all");
    if (flags.version && flags.ids.size() != 1) return bad_action_flags("--version needs exactly one record id");
    if (!flags.dry_run && CLI::detail::trim_copy(flags.reason).empty())
        return bad_action_flags("--reason is required for the audit log");
    const bool describes_balance =
        flags.booking_delay || !flags.explained.empty() || !flags.amount_unit.empty() || !flags.amount_sign.empty();
    if (!flags.from &&
        !(flags.match.empty() && flags.meanings.empty() && flags.outcome_column.empty() && flags.encoding.empty() &&
          flags.delimiter.empty() && flags.sheet.empty() && !flags.free_unmentioned && !describes_balance))
        return bad_action_flags("the flags that describe a file need --from FILE");
    const bool one_outcome = flags.happened || flags.refused || flags.did_not_happen;
    if (verb == bulk::Verb::settle && !one_outcome && !flags.from)
        return bad_action_flags("an outcome is required", "pass --happened, --refused or --did-not-happen");
    if (flags.rows_repaired && (flags.refused || flags.did_not_happen))
        return bad_action_flags("--rows-repaired needs --happened or an outcome column");
    if (flags.did_not_happen && flags.response.any()) return bad_action_flags("--did-not-happen takes no response");
    if (one_outcome && !flags.refused && !flags.exception_type.empty())
        return bad_action_flags("--exception-type needs --refused or an outcome column");
    if (one_outcome && flags.refusal.any())
        return bad_action_flags("--refused-status and --refused-body need an outcome column",
                                "use --status and --body");
    if (flags.response.body && !flags.response.body_file.empty())
        return bad_action_flags("give --body or --body-file, but not both");
    if (flags.from == "-" && flags.response.body_file == "-")
        return bad_action_flags("only one of --from and --body-file can be standard input");
    return {};
}

Result<bulk::ResponseTemplate> template_of(const ResponseFlags& flags) {
    bulk::ResponseTemplate response{flags.status, flags.body, {}};
    if (!flags.body_file.empty()) {
        auto read = read_input(flags.body_file, 64);
        if (!read) return std::move(read).error();
        response.body = *std::move(read);
    }
    for (const std::string& line : flags.headers) {
        const auto colon = line.find(':');
        if (colon == std::string::npos) return bad_action_flags("--header needs a colon", "write 'Name: value'");
        response.headers.push_back({line.substr(0, colon), CLI::detail::trim_copy(line.substr(colon + 1))});
    }
    return response;
}

Result<bulk::File> file_of(const ActionFlags& flags) {
    const std::string delimiter = flags.delimiter == "tab" || flags.delimiter == "\\t" ? "\t" : flags.delimiter;
    if (delimiter.size() > 1) return bad_action_flags("--delimiter takes one character, or 'tab'");
    auto bytes = read_input(*flags.from, bulk::max_file_bytes >> 20);
    if (!bytes) return std::move(bytes).error();
    bulk::File file{*std::move(bytes), flags.match,  flags.outcome_column, {},
                    flags.encoding,    delimiter[0], flags.sheet};
    file.amount_unit = flags.amount_unit;
    file.negative_amounts = flags.amount_sign == "negative";
    for (const std::string& meanings : flags.meanings) {
        // A value may contain a comma, and an outcome cannot.
        for (std::string_view rest = meanings; !rest.empty();) {
            const std::size_t equals = rest.find('=');
            if (equals == std::string_view::npos)
                return bad_action_flags("--map needs a value and an outcome", "write --map PAID=happened");
            const std::string_view pair = rest.substr(0, rest.find(',', equals));
            const auto outcome = bulk::parse_outcome(pair.substr(equals + 1));
            if (!outcome) return outcome.error();
            file.outcomes.emplace_back(pair.substr(0, equals), *outcome);
            rest.remove_prefix(std::min(rest.size(), pair.size() + 1));
        }
    }
    return file;
}

}  // namespace

bool ActionFlags::can_ask() const { return isatty(STDIN_FILENO) != 0 && response.body_file != "-" && from != "-"; }

void add_action_flags(CLI::App& command, bulk::Verb verb, ActionFlags& flags) {
    command.add_option("ID", flags.ids, "Record ids; or give a filter or a file");
    command.add_option("--reason", flags.reason, "Why; required for the audit log");
    command.add_option("--version", flags.version, "Act only if the one record still has this version");
    command.add_flag("--dry-run", flags.dry_run, "Check everything, but change nothing");
    command.add_option("--confirm", flags.confirm, "Act without asking if exactly this many records would change");
    command.add_flag("-y,--yes", flags.yes, "Do not ask for confirmation");
    if (verb != bulk::Verb::ask)
        command.add_flag("--again", flags.again, "Include the records that an operator has handled before");

    command.option_defaults()->group("Filter");
    if (verb != bulk::Verb::purge) command.add_flag("--all", flags.all, "All records with an unknown outcome");
    add_filter_flags(command, flags.filter, verb == bulk::Verb::settle ? nullptr : "--status");
    if (verb != bulk::Verb::settle) command.get_option("--status")->allow_extra_args(false);  // an id may follow

    command.option_defaults()->group("File");
    command
        .add_option("--from", flags.from, "A CSV, .xlsx, .zip or .gz file whose rows name records; - is standard input")
        ->type_name("FILE");
    command.add_option("--match", flags.match, "WHAT is id, key, caller or a business field (default: detected)")
        ->type_name("WHAT=COLUMN")
        ->allow_extra_args(false);
    command.add_option("--amount-unit", flags.amount_unit, "0.01 if the records have cents and the file has not");
    command.add_option("--amount-sign", flags.amount_sign, "That of a payment in the file (default: positive)")
        ->check(CLI::IsMember({"positive", "negative"}));
    command.add_option("--sheet", flags.sheet, "A workbook's sheet, or a file in an archive (default: detected)");
    command.add_option("--encoding", flags.encoding, "Such as GBK or SHIFT_JIS (default: detected)");
    command.add_option("--delimiter", flags.delimiter, "One character, or 'tab' (default: detected)");
    if (verb == bulk::Verb::settle) add_settle_flags(command, flags);
}

Result<bulk::Request> request_of(bulk::Verb verb, const ActionFlags& flags) {
    if (auto checked = check_action_flags(verb, flags); !checked) return std::move(checked).error();
    auto filter = filter_of(flags.filter);
    if (!filter) return std::move(filter).error();
    auto response = template_of(flags.response);
    if (!response) return std::move(response).error();
    bulk::Request request{.verb = verb,
                          .response = *std::move(response),
                          .refusal = {flags.refusal.status, flags.refusal.body, {}},
                          .again = flags.again,
                          .free_unmentioned = flags.free_unmentioned,
                          .complete = flags.complete,
                          .explained = flags.explained,
                          .rows_repaired = flags.rows_repaired};
    if (flags.booking_delay) {
        const auto delay = bulk::parse_booking_delay(*flags.booking_delay);
        if (!delay) return delay.error();
        request.booking_delay = *delay;
    }
    if (!flags.exception_type.empty()) {
        auto type = exception_type_header(flags.exception_type);
        if (!type) return std::move(type).error();
        (flags.refused ? request.response : request.refusal).headers.push_back(*std::move(type));
    }
    for (const std::string& id : flags.ids) {
        request.selection.push_back({id, flags.version, {}});
        if (!filter->statuses.empty()) request.selection.back().status = filter->statuses.front();
    }
    if (flags.ids.empty()) request.filter = *std::move(filter);
    if (flags.from) {
        auto file = file_of(flags);
        if (!file) return std::move(file).error();
        request.file = *std::move(file);
    }
    if (flags.happened) request.outcome = bulk::Outcome::happened;
    if (flags.refused) request.outcome = bulk::Outcome::refused;
    if (flags.did_not_happen) request.outcome = bulk::Outcome::did_not_happen;
    return request;
}

}  // namespace nebis::app
