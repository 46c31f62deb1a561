// SPDX-License-Identifier: Apache-2.0
// The names and the JSON of plans and summaries.
#include "admin/sheets/cells.hpp"
#include "admin/sheets/decoding.hpp"
#include "base/json_writer.hpp"
#include "nebis/bulk.hpp"

#include <algorithm>
#include <array>
#include <span>

namespace nebis::bulk {
namespace {

constexpr std::array<std::string_view, 3> verb_names{"settle", "purge", "ask"};
constexpr std::array<std::string_view, 4> outcome_names{"happened", "refused", "did-not-happen", "skip"};
constexpr std::array<std::string_view, 4> state_names{"ready", "unchanged", "unmatched", "problem"};

std::string row_json(const Row& row) {
    return base::JsonObject()
        .text("state", state_names[static_cast<std::size_t>(row.state)])
        .number("line", row.line)
        .text("value", base::valid_text(row.value, 1'024))
        .text("record_id", row.record_id)
        .text("code", row.code)
        .text("message", row.message)
        .str();
}

std::string with_rows(base::JsonObject& json, const std::vector<Row>& rows, std::size_t max_rows) {
    std::array<std::size_t, state_names.size()> counts{};
    std::vector<std::reference_wrapper<const Row>> shown;
    for (const Row& row : rows)
        if (counts[static_cast<std::size_t>(row.state)]++ < max_rows) shown.emplace_back(row);
    return json.array("rows", shown, row_json).flag("rows_truncated", shown.size() < rows.size()).str();
}

std::string group_json(const std::vector<Row>& rows, std::size_t max_rows) {
    const auto shown = std::span(rows).first(std::min(rows.size(), max_rows));
    return base::JsonObject().number("count", rows.size()).array("rows", shown, row_json).str();
}

std::string limit_json(StoreMillis time) { return time == 0 ? "null" : base::json_string(format_time(time)); }

std::string example_json(const Plan::Example& example) {
    const auto header_json = [](const Header& header) {
        return base::JsonObject().text("name", header.name).text("value", header.value).str();
    };
    return base::JsonObject()
        .raw("row", row_json(example.row))
        .number("status", example.response.status)
        .array("headers", example.response.headers, header_json)
        .text("body", base::valid_text(example.response.body, 4'096))
        .flag("tombstone", example.response.tombstone)
        .str();
}

std::string total_json(const Balance::Total& total) {
    return base::JsonObject().number("count", total.count).text("sum", total.sum).str();
}

std::string item_json(const Balance::Item& item) {
    return base::JsonObject().text("name", item.name).text("value", item.value).text("amount", item.amount).str();
}

std::string hold_json(const Balance::Hold& hold) {
    return base::JsonObject()
        .text("code", hold.code)
        .number("records", hold.records)
        .text("message", hold.message)
        .text("remedy", hold.remedy)
        .str();
}

std::string balance_json(const Balance& balance, std::size_t max_rows) {
    const auto shown = [&](std::span<const Balance::Item> all) { return all.first(std::min(all.size(), max_rows)); };
    return base::JsonObject()
        .raw("matched", total_json(balance.matched))
        .raw("unpaid", total_json(balance.unpaid))
        .raw("explained", total_json(balance.explained))
        .raw("foreign", total_json(balance.foreign))
        .raw("unexplained", total_json(balance.unexplained))
        .raw("succeeded_listed", total_json(balance.succeeded_listed))
        .raw("succeeded_missing", total_json(balance.succeeded_missing))
        .raw("unknown_listed", total_json(balance.unknown_listed))
        .raw("unknown_unlisted", total_json(balance.unknown_unlisted))
        .array("unexplained_rows", shown(balance.unexplained_rows), item_json)
        .array("missing_records", shown(balance.missing_records), item_json)
        .array("holds", balance.holds, hold_json)
        .number("booking_delay_millis", balance.booking_delay.count())
        .text("suggested_unit", balance.suggested_unit)
        .flag("suggested_negative", balance.suggested_negative)
        .str();
}

}  // namespace

std::string_view to_string(Outcome outcome) noexcept { return outcome_names[static_cast<std::size_t>(outcome)]; }
std::string_view to_string(Verb verb) noexcept { return verb_names[static_cast<std::size_t>(verb)]; }

Result<Outcome> parse_outcome(std::string_view name) {
    const std::string folded = folded_name(name);
    for (std::size_t i = 0; i < outcome_names.size(); ++i)
        if (outcome_names[i] == folded) return static_cast<Outcome>(i);
    return bad_input("there is no outcome " + in_quotes(name), "use happened, refused, did-not-happen or skip");
}

Result<std::chrono::milliseconds> parse_booking_delay(std::string_view text) {
    constexpr std::array<std::string_view, 5> zeros{"0", "0s", "0m", "0h", "0d"};
    if (std::ranges::count(zeros, bare_cell(text)) > 0) return std::chrono::milliseconds(0);
    if (auto delay = parse_time_range(text)) return delay;
    return bad_input("the booking delay " + in_quotes(text) + " is invalid",
                     "write a number and a unit, such as 30s, 15m or 2d");
}

std::string to_json(const FileInfo& file) {
    return base::JsonObject()
        .text("encoding", file.encoding)
        .text("delimiter", {&file.delimiter, 1})
        .number("header_line", file.header_line)
        .array("columns", file.columns, base::json_string)
        .array("match", file.match, base::json_string)
        .text("outcome_column", file.outcome_column)
        .text("sheet", file.sheet)
        .array("sheets", file.sheets, base::json_string)
        .str();
}

std::string to_json(const Plan& plan, std::size_t max_rows) {
    base::JsonObject json;
    json.text("verb", to_string(plan.verb))
        .number("count", plan.count)
        .number("happened", plan.happened)
        .number("refused", plan.refused)
        .number("did_not_happen", plan.did_not_happen)
        .number("unchanged", plan.unchanged)
        .number("unmatched", plan.unmatched)
        .number("problems", plan.problems)
        .number("not_in_file", plan.not_in_file)
        .text("digest", plan.digest)
        .raw("file", plan.file ? to_json(*plan.file) : "null")
        .array("warnings", plan.warnings, base::json_string)
        .array("examples", plan.examples, example_json)
        .raw("doubtful", group_json(plan.doubtful, max_rows))
        .raw("unmentioned", group_json(plan.unmentioned, max_rows))
        .number("to_free", plan.to_free)
        .raw("from", limit_json(plan.from))
        .raw("to", limit_json(plan.to))
        .raw("balance", plan.balance ? balance_json(*plan.balance, max_rows) : "null");
    return with_rows(json, plan.rows, max_rows);
}

std::string to_json(const Summary& summary, std::size_t max_rows) {
    base::JsonObject json;
    json.text("verb", to_string(summary.verb))
        .number("count", summary.count)
        .number("done", summary.done)
        .number("stale", summary.stale)
        .number("undecided", summary.undecided)
        .number("failed", summary.failed)
        .number("remaining", summary.remaining)
        .flag("stopped", summary.stopped)
        .raw("error", summary.error ? base::json_string(summary.error->text()) : "null")
        .number("cached_for_millis", summary.cached_for.count());
    return with_rows(json, summary.rows, max_rows);
}

}  // namespace nebis::bulk
