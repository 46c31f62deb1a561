// SPDX-License-Identifier: Apache-2.0
#include "records/plan_text.hpp"

#include "records/times.hpp"
#include "terminal.hpp"

#include <algorithm>
#include <map>
#include <span>

namespace nebis::app {
namespace {

using RowState = bulk::Row::State;

void print_count(std::FILE* out, std::size_t count, const char* what) {
    if (count > 0) std::fprintf(out, "%7zu  %s\n", count, what);
}

void print_listed(std::FILE* out, const char* title, const std::vector<bulk::Row>& rows, RowState state,
                  std::size_t limit) {
    std::size_t count = 0;
    for (const bulk::Row& row : rows) {
        if (row.state != state || ++count > limit) continue;
        if (count == 1) std::fprintf(out, "\n%s:\n", title);
        std::string text =
            (row.line > 0 ? "line " + std::to_string(row.line) : row.record_id) + "  " + row.value.substr(0, 100);
        if (state == RowState::problem) text += ": " + row.message;
        std::fprintf(out, "  %s\n", escaped(text).c_str());
    }
    if (count > limit) std::fprintf(out, "  and %zu more; -o json lists all\n", count - limit);
}

void print_source(std::FILE* out, const bulk::Plan& plan) {
    if (const auto& file = plan.file) {
        std::string text =
            file->encoding + (file->sheet.empty() ? "" : ", '" + file->sheet + "'") +
            (file->header_line > 0 ? ", header in line " + std::to_string(file->header_line) : ", no header");
        for (const std::string& match : file->match) text += ", matched by " + match;
        std::fprintf(out, "File: %s\n", escaped(text).c_str());
    }
    if (plan.from != 0) std::fprintf(out, "Created since:  %s\n", in_utc_and_local_time(plan.from).c_str());
    if (plan.to != 0) std::fprintf(out, "Created before: %s\n", in_utc_and_local_time(plan.to).c_str());
}

void print_groups(std::FILE* out, const bulk::Plan& plan) {
    const std::size_t others = plan.doubtful.size() + plan.unmentioned.size();
    if (others == 0) return;
    std::fprintf(out, "Unknown outcomes: %zu\n", plan.count + others);
    print_count(out, plan.count, plan.verb == bulk::Verb::ask ? "named by a row" : "settled by a row");
    print_count(out, plan.doubtful.size(), "doubtful: they stay unknown");
    print_count(out, plan.unmentioned.size(),
                plan.to_free > 0 ? "not mentioned in the file: they are freed, and retries run again"
                                 : "not mentioned in the file: they stay unknown");
}

void print_group(std::FILE* out, const char* title, const std::vector<bulk::Row>& rows, std::size_t limit) {
    if (!rows.empty()) std::fprintf(out, "\n%s:\n", title);
    for (const bulk::Row& row : std::span(rows).first(std::min(rows.size(), limit))) {
        std::string text = row.record_id + "  " + row.value.substr(0, 100);
        if (row.line > 0) text += "  line " + std::to_string(row.line);
        if (row.state == RowState::problem || row.line > 0) text += ": " + row.message;
        std::fprintf(out, "  %s\n", escaped(text).c_str());
    }
    if (rows.size() > limit) std::fprintf(out, "  and %zu more; -o json lists all\n", rows.size() - limit);
}

void print_total(std::FILE* out, const bulk::Balance::Total& total, const char* what) {
    if (total.count > 0) std::fprintf(out, "%7zu  %14s  %s\n", total.count, total.sum.c_str(), what);
}

void print_sides(std::FILE* out, const bulk::Balance& balance) {
    std::fputs("\nRows of the file (count, sum):\n", out);
    print_total(out, balance.matched, "belong to a record");
    print_total(out, balance.unpaid, "are no payment");
    print_total(out, balance.foreign, "have no record, and fit no unknown outcome");
    print_total(out, balance.explained, "are marked as explained");
    print_total(out, balance.unexplained, "are unexplained");
    std::fputs("Records (count, sum):\n", out);
    print_total(out, balance.succeeded_listed, "succeeded, and are in the file");
    print_total(out, balance.succeeded_missing, "succeeded, but are not in the file");
    print_total(out, balance.unknown_listed, "are unknown, and in the file");
    print_total(out, balance.unknown_unlisted, "are unknown, and have no row");
}

void print_items(std::FILE* out, const char* kind, const std::vector<bulk::Balance::Item>& items, std::size_t count) {
    constexpr std::size_t limit = 10;
    for (const auto& item : std::span(items).first(std::min(items.size(), limit)))
        std::fprintf(out, "      %s %s\n", kind,
                     escaped(item.name + "  " + item.value.substr(0, 100) + "  " + item.amount).c_str());
    if (count > limit) std::fprintf(out, "      and %zu more; -o json lists them\n", count - limit);
}

void print_holds(std::FILE* out, const bulk::Balance& balance, bool has_second_match) {
    const char* const for_rows = has_second_match ? "--explained LINES" : "--match amount=COLUMN, --explained LINES";
    const std::map<std::string_view, const char*> flags{{"unexplained-row", for_rows},
                                                        {"cut-off", "--explained LINE"},
                                                        {"missing-payments", "--explained IDS"},
                                                        {"no-range", "--since, --until"},
                                                        {"after-file", "--until, --booking-delay"}};
    if (!balance.holds.empty()) std::fputs("\nNot freed:\n", out);
    for (const bulk::Balance::Hold& hold : balance.holds) {
        const auto flag = flags.find(hold.code);
        std::fprintf(out, "  %s: %s\n", number_of(hold.records, "record").c_str(), hold.message.c_str());
        if (hold.code == "unexplained-row")
            print_items(out, "line", balance.unexplained_rows, balance.unexplained.count);
        if (hold.code == "missing-payments")
            print_items(out, "record", balance.missing_records, balance.succeeded_missing.count);
        std::fprintf(out, "    To go on, %s (%s).\n", hold.remedy.c_str(),
                     flag == flags.end() ? "--complete" : flag->second);
    }
}

void print_balance_advice(std::FILE* out, const bulk::Plan& plan, const bulk::Balance& balance) {
    print_holds(out, balance, plan.file && plan.file->match.size() > 1);
    if (!balance.suggested_unit.empty())
        std::fprintf(out, "The amounts agree in another unit or sign: pass --amount-unit %s --amount-sign %s.\n",
                     balance.suggested_unit.c_str(), balance.suggested_negative ? "negative" : "positive");
    const auto is_withheld = [](const bulk::Row& row) { return row.code == "unexplained-row"; };
    if (balance.holds.empty() && std::ranges::any_of(plan.rows, is_withheld))
        std::fputs("If a line is somebody else's payment, say so with --explained LINES.\n", out);
    if (plan.to_free == 0) return;
    std::fprintf(out, "Freeing assumes that a payment is booked within %s after its attempt (--booking-delay).\n",
                 short_duration(balance.booking_delay).c_str());
    if (balance.succeeded_listed.count == 0)
        std::fputs(
            "No finished payment can test this file. With the number to free, you confirm that it is complete.\n", out);
}

}  // namespace

void print_bulk_plan(std::FILE* out, const bulk::Plan& plan) {
    print_source(out, plan);
    std::fprintf(out, "Plan: %s\n", number_of(plan.count, "record").c_str());
    print_count(out, plan.happened, "happened: retries get the response");
    print_count(out, plan.refused, "refused: retries get the refusal");
    print_count(out, plan.did_not_happen, "did not happen: retries run again; have webhooks delivered again");
    if (plan.verb == bulk::Verb::purge)
        print_count(out, plan.count, "to purge: retries run again, and may repeat the effect");
    if (plan.verb == bulk::Verb::ask) print_count(out, plan.count, "to ask the resolver about");
    print_count(out, plan.unchanged, "finished already, repeated or skipped");
    print_count(out, plan.unmatched, "without a matching record");
    print_count(out, plan.problems, "left alone because of a problem");
    print_groups(out, plan);
    if (plan.balance) print_sides(out, *plan.balance);
    if (plan.examples.empty()) print_listed(out, "Records", plan.rows, RowState::ready, 5);
    for (const auto& [row, response] : plan.examples) {
        if (response.tombstone) continue;
        std::fprintf(out, "\nResponse for %s (%s):\n  %d\n", escaped(row.value).c_str(), row.code.c_str(),
                     response.status);
        for (const Header& header : response.headers)
            std::fprintf(out, "  %s\n", escaped(header.name + ": " + header.value).c_str());
        if (!response.body.empty()) std::fprintf(out, "  %s\n", escaped(response.body.substr(0, 500)).c_str());
    }
    print_listed(out, "No matching record", plan.rows, RowState::unmatched, 5);
    print_listed(out, "Problems", plan.rows, RowState::problem, 20);
    print_group(out, "Doubtful records", plan.doubtful, 20);
    print_group(out, "Not mentioned", plan.unmentioned, 5);
    if (plan.balance) print_balance_advice(out, plan, *plan.balance);
    if (plan.verb == bulk::Verb::settle && plan.to_free < plan.unmentioned.size())
        std::fputs("If the file is complete, --free-unmentioned with --since and --until lets their retries run.\n",
                   out);
    const auto has = [&](const char* code) { return std::ranges::count(plan.rows, code, &bulk::Row::code) > 0; };
    if (has("bad-outcome")) std::fputs("Say what a value means with --map VALUE=OUTCOME.\n", out);
    if (has("handled-before"))
        std::fputs("To include the records that an operator has handled before, pass --again.\n", out);
    for (const std::string& warning : plan.warnings) std::fprintf(out, "\nWarning: %s\n", escaped(warning).c_str());
    std::fputs("\n", out);
    std::fflush(out);
}

void print_bulk_summary(const bulk::Summary& summary) {
    std::printf("%s %zu of %s.\n", summary.verb == bulk::Verb::purge ? "Purged" : "Settled", summary.done,
                number_of(summary.count, "record").c_str());
    print_count(stdout, summary.stale, "changed meanwhile, and left alone");
    print_count(stdout, summary.undecided, "not known to the resolver");
    print_count(stdout, summary.failed, "failed or uncertain");
    print_count(stdout, summary.remaining, "not tried");
    print_listed(stdout, "Not done", summary.rows, RowState::problem, 20);
}

}  // namespace nebis::app
