// SPDX-License-Identifier: Apache-2.0
// `nebis records`, and its subcommands that change no record.
#include "records/shared.hpp"
#include "subcommands.hpp"

#include <cstdio>
#include <utility>

namespace nebis::app {
namespace {

constexpr const char* records_help = R"(Examples:
  nebis records list --status unknown --data nebis.db
  nebis records find order-1042
  nebis records show 3fa9c1d2e4b5a697
  nebis records settle 3fa9c1d2e4b5a697 --happened --status 201 --body-file paid.json --reason 'in the ledger'
  nebis records settle 3fa9c1d2e4b5a697 --did-not-happen --reason 'not in the ledger' --yes

Exit codes: 0 done; 1 no such record; 2 usage; 3 `migrate up` is needed; 4 not confirmed, or the
record has changed; 5 invalid configuration; 6 store unavailable.)";

struct ListFlags : OperatorFlags {
    std::vector<std::string> statuses;
    std::string operation, since, until;
    std::size_t limit = 0;  ///< 0: not given
    bool all = false, oldest_first = false, archive = false;
};

struct LookupFlags : OperatorFlags {
    std::string text;
    std::size_t limit = 50;
    bool bodies = false;
};

Result<RecordFilter> filter_of(const ListFlags& flags) {
    RecordFilter filter{.operation = flags.operation, .oldest_first = flags.oldest_first, .archive = flags.archive};
    for (const std::string& name : flags.statuses) {
        const auto status = parse_record_status(name);
        if (!status) return status.error();
        filter.statuses.push_back(*status);
    }
    for (const auto& [text, time] : {std::pair{&flags.since, &filter.from}, {&flags.until, &filter.to}}) {
        const auto parsed = text->empty() ? StoreMillis{0} : parse_time(*text);
        if (!parsed) return parsed.error();
        *time = *parsed;
    }
    return filter;
}

ExitCode list_records(const Admin& admin, const ListFlags& flags) {
    auto filter = filter_of(flags);
    if (!filter) return report(filter.error());
    std::size_t left = flags.all ? SIZE_MAX : flags.limit > 0 ? flags.limit : flags.json ? 1'000 : 50;
    Progress progress("records listed");
    do {
        filter->limit = std::min<std::size_t>(left, 1'000);
        auto page = admin.list(*filter);
        if (!page) return report(page.error());
        if (!flags.json && !page->records.empty()) print_records(page->records);
        for (const RecordView& view : page->records) {
            if (flags.json) std::printf("%s\n%s", progress.total() == 0 ? "[" : ",", to_json(view).c_str());
            progress.advance(1);
        }
        left -= page->records.size();
        filter->cursor = std::move(page->next);
    } while (!filter->cursor.empty() && left > 0);
    if (flags.json) print_line(progress.total() == 0 ? "[]" : "\n]");
    if (!flags.json && progress.total() == 0) print_note("no records match");
    if (!filter->cursor.empty()) print_note("there are more records; pass --limit or --all");
    return ExitCode::done;
}

ExitCode find_records(const Admin& admin, const LookupFlags& flags) {
    const auto found = search_everywhere(admin, flags.text);
    if (!found) return report(found.error());
    if (flags.json)
        print_line(to_json(*found));
    else if (found->empty())
        print_note("no record has that key, request id or record id");
    else
        print_records(*found);
    return found->empty() ? ExitCode::failed : ExitCode::done;
}

void print_body(const char* title, std::string_view body) {
    if (!body.empty()) std::printf("\n%s:\n", title);
    while (!body.empty()) {
        const std::string_view line = body.substr(0, body.find('\n'));
        print_line("  " + escaped(line));
        body.remove_prefix(std::min(body.size(), line.size() + 1));
    }
}

void print_audit(const std::vector<AuditEntry>& entries) {
    std::vector<Row> rows{{"TIME", "ACTOR", "ACTION", "RESULT", "OPERATION", "RECORD", "REASON"}};
    for (const AuditEntry& one : entries)
        rows.push_back(
            {format_time(one.time), one.actor, one.action, one.result, one.operation, one.record_id, one.reason});
    print_rows(rows);
}

ExitCode show_record(const Admin& admin, const LookupFlags& flags) {
    const auto view = find_one(admin, flags.text, false);
    if (!view) return report(view.error());
    if (flags.json) {
        print_line(to_json(*view, flags.bodies));
        return ExitCode::done;
    }
    print_rows(record_rows(*view));
    if (flags.bodies) {
        const Response response = view->record.response.value_or(Response{});
        std::string headers;
        for (const Header& header : response.headers) headers += header.name + ": " + header.value + "\n";
        print_body("request body", view->record.request_body);
        print_body("response headers", headers);
        print_body("response body", response.body);
    }
    if (const auto entries = admin.audit({.record_id = view->id, .limit = 10}); entries && !entries->empty()) {
        print_line("");
        print_audit(*entries);
    }
    return ExitCode::done;
}

ExitCode show_audit(const Admin& admin, const LookupFlags& flags) {
    const auto entries = admin.audit({.record_id = flags.text, .limit = flags.limit});
    if (!entries) return report(entries.error());
    if (flags.json)
        print_line(to_json(*entries));
    else
        print_audit(*entries);
    return ExitCode::done;
}

ExitCode reindex_records(const Admin& admin, const LookupFlags& flags) {
    Progress progress("records checked");
    std::string cursor;
    do {
        auto page = admin.reindex(cursor);
        if (!page) return report(page.error());
        progress.advance(page->scanned);
        cursor = std::move(page->next);
    } while (!cursor.empty());
    const std::string count = std::to_string(progress.total());
    print_line(flags.json ? "{\"records\":" + count + "}" : "the search index has all " + count + " records");
    return ExitCode::done;
}

}  // namespace

void add_records(CLI::App& app, ExitCode& code) {
    CLI::App* const records =
        app.add_subcommand("records", "List, find, settle and purge records")->footer(records_help);
    records->require_subcommand(1);

    const auto filter = std::make_shared<ListFlags>();
    CLI::App* const list =
        add_admin_command(*records, "list", "List records, the newest first", filter, &list_records, code);
    list->add_option("--status", filter->statuses, "unknown, processing, success, fail, rejected or marked")
        ->delimiter(',');
    list->add_option("--operation", filter->operation, "Only this operation");
    list->add_option("--since", filter->since, "Created since: 15m, 7d, 2026-01-31T09:30Z");
    list->add_option("--until", filter->until, "Created before this time");
    list->add_flag("--oldest-first", filter->oldest_first, "Reverse the order");
    list->add_flag("--archive", filter->archive, "List the archive instead");
    auto* const limit = list->add_option("--limit", filter->limit, "At most this many (default: 50; as JSON, 1000)");
    limit->check(CLI::Range(1, 1'000'000'000).description(""));
    list->add_flag("--all", filter->all, "No limit")->excludes(limit);

    const auto flags = std::make_shared<LookupFlags>();
    add_admin_command(*records, "find", "Find records by key, request id or record id", flags, &find_records, code)
        ->add_option("TEXT", flags->text, "A key, a request id, a log line's key_hash, or a problem's instance")
        ->required();
    CLI::App* const show =
        add_admin_command(*records, "show", "Show one record, and why it is unknown", flags, &show_record, code);
    show->add_option("ID", flags->text, "The record id, or anything that finds one record")->required();
    show->add_flag("--bodies", flags->bodies, "Also print the stored request and response");
    add_record_actions(*records, code);
    CLI::App* const audit =
        add_admin_command(*records, "audit", "List what operators have done", flags, &show_audit, code);
    audit->add_option("ID", flags->text, "Only for this record");
    audit->add_option("--limit", flags->limit, "At most this many")->check(CLI::Range(1, 1'000))->capture_default_str();
    add_admin_command(*records, "reindex", "Add older records to the search index", flags, &reindex_records, code);
}

}  // namespace nebis::app
