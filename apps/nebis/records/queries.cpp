// SPDX-License-Identifier: Apache-2.0
// `nebis records`, and its subcommands that change no record.
#include "nebis/record_lookup.hpp"
#include "records/csv_export.hpp"
#include "records/filter_flags.hpp"
#include "records/shared.hpp"
#include "subcommands.hpp"

#include <algorithm>
#include <cstdio>
#include <utility>

namespace nebis::app {
namespace {

constexpr const char* records_help = R"(Examples:
  nebis records list --unsettled --data nebis.db
  nebis records list --response-status 5xx --since 1h -o csv > errors.csv
  nebis records find order-1042
  nebis records show 3fa9c1d2e4b5a697
  nebis records settle 3fa9c1d2e4b5a697 --happened --status 201 --body-file paid.json --reason 'in the ledger'
  nebis records settle 3fa9c1d2e4b5a697 --did-not-happen --reason 'not in the ledger' --yes

Exit codes: 0 done; 1 no such record; 2 usage; 3 `migrate up` is needed; 4 not confirmed, or the
record has changed; 5 invalid configuration; 6 store unavailable.)";

constexpr const char* list_help =
    R"(--caller, --contains, --field and --response-status have no index. On a large table, add --status,
--operation or --since. --caller TENANT/NAME also selects a tenant, and --contains ignores ASCII
case.

In CSV, each business field is a column `fields.NAME`. Text that a spreadsheet would run as a
formula gets a ' in front. Import the columns as text, because Excel rounds numbers of more than
15 digits.

Each entry of --standing is a record of its own. Its operation ends in `!`, and its status is
`unknown`.)";

constexpr const char* find_help =
    R"(Shows all records with exactly this key, id or business field. If there are none, it reads the
table for that caller, and for whole words in keys, paths and fields: SO-1 finds /orders/SO-1/pay,
but not SO-10. It then shows at most 50 records. A script should use `records show`, which takes
only whole values and prefers a key to a field.

A key that is stored as a digest, or a request id of the client, is found only through the search
index or the record's details (store-details).)";

constexpr const char* audit_help =
    R"(Each action is written before it starts, with the operating system's user, and its result
afterwards. The database's privileges decide who may act. An SQL store keeps all entries. Redis
and the memory store keep only the newest.)";

constexpr const char* reindex_help =
    R"(Instances write the index in the background, so it can lack records after an overload or a crash.
A search for those reads the table. This command is safe while instances run.)";

struct ListFlags : OperatorFlags {
    FilterFlags filter;
    std::size_t limit = 0;  ///< 0: not given
    bool all = false, oldest_first = false, archive = false, csv = false, unsettled = false, unfinished = false;
    bool standing = false;
};

struct LookupFlags : OperatorFlags {
    std::string text;
    std::size_t limit = 50;
    bool bodies = false;
};

/// After a crash, records stay PROCESSING for minutes although they can be settled.
void note_abandoned(const Admin& admin, RecordFilter filter) {
    if (filter.unsettled || filter.unfinished || filter.standing || filter.archive ||
        (!filter.statuses.empty() && std::ranges::all_of(filter.statuses, is_final)))
        return;
    filter.statuses = {RecordStatus::processing};
    filter.unsettled = true;
    const auto count = admin.count(filter);
    if (!count) return print_note("note: the ended leases could not be counted: " + count.error().text());
    if (count->records > 0)
        print_note("note: " + std::string(count->complete ? "" : "at least ") +
                   number_of(count->records, "processing record") +
                   " must be settled, because the lease has ended; --unsettled lists all that need a decision");
}

/// Says which time a statement must cover to settle all records of the filter.
void note_attempt_times(const Admin& admin, RecordFilter filter) {
    constexpr std::size_t max_counted = 100'000;
    filter.cursor.clear();
    filter.limit = 1'000;
    std::size_t count = 0;
    StoreMillis first = INT64_MAX, last = 0;
    do {
        auto page = list_briefly(admin, filter);
        if (!page) return print_note("note: the records could not be counted: " + page.error().text());
        for (const RecordView& view : page->records) {
            first = std::min(first, view.record.create_time);
            last = std::max({last, view.record.create_time, view.record.lease_expire_time});
        }
        count += page->records.size();
        filter.cursor = std::move(page->next);
    } while (!filter.cursor.empty() && count < max_counted);
    if (count == 0) return;
    print_note((filter.cursor.empty() ? "" : "more than ") + number_of(count, "record") + " to settle");
    print_note("the first attempt began at " + in_utc_and_local_time(first));
    print_note("the last attempt ended at  " + in_utc_and_local_time(last));
}

ExitCode list_records(const Admin& admin, const ListFlags& flags) {
    auto filter = filter_of(flags.filter);
    if (!filter) return report(filter.error());
    filter->oldest_first = flags.oldest_first;
    filter->archive = flags.archive;
    filter->unsettled = flags.unsettled;
    filter->unfinished = flags.unfinished;
    filter->standing = flags.standing;
    if (!filter->operation.empty())
        if (const auto known = check_operation_exists(admin, filter->operation); !known) return report(known.error());
    const std::size_t limit = flags.limit > 0          ? flags.limit
                              : flags.all || flags.csv ? SIZE_MAX
                              : flags.json             ? 1'000
                                                       : 50;
    const auto csv = flags.csv && !flags.json ? std::make_unique<CsvExport>() : nullptr;
    Progress progress("records read");
    std::size_t listed = 0;
    do {
        filter->limit = std::min<std::size_t>(limit - listed, 1'000);
        auto page = admin.list(*filter);
        if (!page) return report(page.error());
        if (!flags.json && !csv && !page->records.empty()) print_records(page->records);
        for (const RecordView& view : page->records) {
            if (flags.json) std::printf("%s\n%s", listed == 0 ? "[" : ",", to_json(view).c_str());
            if (csv) csv->add(view);
            ++listed;
        }
        progress.advance(std::max(page->scanned, page->records.size()));
        filter->cursor = std::move(page->next);
    } while (!filter->cursor.empty() && listed < limit);
    if (csv)
        if (const auto printed = csv->print(); !printed) return report(printed.error());
    if (flags.json) print_line(listed == 0 ? "[]" : "\n]");
    if (!flags.json && listed == 0) print_note("no records match");
    if (!filter->cursor.empty()) print_note("there are more records; pass --limit or --all");
    note_abandoned(admin, *filter);
    if (flags.unsettled && !flags.json && !csv) note_attempt_times(admin, *filter);
    return ExitCode::done;
}

ExitCode find_records(const Admin& admin, const LookupFlags& flags) {
    const auto found = search_everywhere(admin, flags.text);
    if (!found) return report(found.error());
    if (flags.json)
        print_line(to_json(found->records));
    else if (found->records.empty())
        print_note("no record matches; `nebis records list --contains TEXT` also finds a part of a word");
    else
        print_records(found->records);
    if (found->truncated)
        print_note("more records match; use `nebis records list --all` with --contains or --caller");
    else if (!found->next.empty())
        print_note(
            "older records that the search index lacks may match too; `nebis records list --all --contains TEXT` reads "
            "them all");
    return found->records.empty() ? ExitCode::failed : ExitCode::done;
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
    if (view->progress) print_steps(*view->progress);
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
    } else if (!entries && entries.error().kind() != ErrorKind::unsupported &&
               entries.error().code() != admin_tables_missing) {
        std::fprintf(stderr, "note: the record's audit log could not be read: %s\n", entries.error().text().c_str());
    }
    return ExitCode::done;
}

/// The newest entries of the records that `text` names.
Result<std::vector<AuditEntry>> audit_entries_of(const Admin& admin, const std::string& text, std::size_t limit) {
    if (text.empty()) return admin.audit({.limit = limit});
    auto ids = indexed_record_ids(admin, text);
    if (!ids) return std::move(ids).error();
    if (ids->empty()) {
        const auto view = find_one(admin, text, false);
        if (!view) return view.error();
        ids->push_back(view->id);
    }
    std::vector<AuditEntry> all;
    for (const std::string& id : *ids) {
        auto entries = admin.audit({.record_id = id, .limit = limit});
        if (!entries) return entries;
        all.insert(all.end(), entries->begin(), entries->end());
    }
    std::ranges::sort(all, std::greater(), &AuditEntry::id);
    all.resize(std::min(all.size(), limit));
    return all;
}

ExitCode show_audit(const Admin& admin, const LookupFlags& flags) {
    const auto entries = audit_entries_of(admin, flags.text, flags.limit);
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
    list->footer(list_help);
    list->remove_option(list->get_option("--output"));
    const auto set_format = [filter](const std::string& format) {
        filter->json = filter->json || format == "json";
        filter->csv = format == "csv";
    };
    list->add_option_function<std::string>("-o,--output", set_format, "The format (default: table)")
        ->transform([](const std::string& format) { return format == "text" ? "table" : format; })
        ->check(CLI::IsMember({"table", "json", "csv"}));
    add_filter_flags(*list, filter->filter);
    list->add_flag("--unsettled", filter->unsettled, "Unknown records, and processing ones whose lease has ended");
    list->add_flag("--unfinished", filter->unfinished, "Requests with steps that have stopped without a result");
    list->add_flag("--standing", filter->standing, "Failed requests with an effect that was not undone");
    list->add_flag("--oldest-first", filter->oldest_first, "Reverse the order");
    list->add_flag("--archive", filter->archive, "List the archive instead");
    auto* const limit =
        list->add_option("--limit", filter->limit, "At most this many (default: 50; as JSON, 1000; as CSV, all)");
    limit->check(CLI::Range(1, 1'000'000'000).description(""));
    list->add_flag("--all", filter->all, "No limit")->excludes(limit);

    const auto flags = std::make_shared<LookupFlags>();
    add_admin_command(*records, "find", "Find records by key, id, caller, path or business field", flags, &find_records,
                      code)
        ->footer(find_help)
        ->add_option(
            "TEXT", flags->text,
            "A key, business field, request id, key_hash or problem instance; else a caller, or words to look for")
        ->required();
    CLI::App* const show =
        add_admin_command(*records, "show", "Show one record, and why it is unknown", flags, &show_record, code);
    show->add_option("ID", flags->text, "The record id, or anything that finds one record")->required();
    show->add_flag("--bodies", flags->bodies, "Also print the stored request and response");
    add_record_actions(*records, code);
    CLI::App* const audit =
        add_admin_command(*records, "audit", "List what operators have done", flags, &show_audit, code);
    audit->footer(audit_help);
    audit->add_option("ID", flags->text, "Only for this record id, key or request id");
    audit->add_option("--limit", flags->limit, "At most this many")->check(CLI::Range(1, 1'000))->capture_default_str();
    add_admin_command(*records, "reindex", "Add older records to the search index", flags, &reindex_records, code)
        ->footer(reindex_help);
}

}  // namespace nebis::app
