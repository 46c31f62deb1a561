// SPDX-License-Identifier: Apache-2.0
#include "admin/bulk/matcher.hpp"

#include "admin/bulk/attributes.hpp"
#include "admin/sheets/cells.hpp"
#include "admin/sheets/decoding.hpp"
#include "base/digest.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace nebis::bulk {
namespace {

constexpr std::size_t max_records_per_value = 100;

std::optional<std::string> number_of(const RecordView& view, const std::string& what) {
    const std::string_view value = attribute_of(view, what);
    return is_long_number(value) ? std::nullopt : comparable_number(value, DecimalMark::assumed_point);
}

bool holds_numbers(const std::string& what, const std::deque<RecordView>& records) {
    const auto is_number = [&](const RecordView& view) {
        return attribute_of(view, what).empty() || number_of(view, what);
    };
    return std::ranges::count(standard_attributes, what) == 0 && std::ranges::all_of(records, is_number);
}

}  // namespace

Matcher::Matcher(const Sheet& sheet, const std::vector<MatchColumn>& columns, const std::deque<RecordView>& records) {
    for (const MatchColumn& one : columns) {
        if (!texts_.empty() && holds_numbers(one.what, records))
            numbers_.push_back({one, true, sheet.decimal_mark(one.column)});
        else
            texts_.push_back({one, sheet.is_intact(one.column)});
    }
    for (const RecordView& view : records) {
        std::string exact, loose;
        for (const MatchColumn& one : texts_) {
            base::append_framed(exact, bare_cell(attribute_of(view, one.what)));
            base::append_framed(loose, loose_form(attribute_of(view, one.what)));
        }
        for (auto* const same : {&by_value_[exact], &by_loose_form_[loose]})
            if (same->size() < max_records_per_value) same->push_back(&view);
    }
}

std::string Matcher::other_number(const CsvRow& row, const RecordView& view) const {
    for (const Column& one : numbers_) {
        const std::string_view cell = bare_cell(row.cell(one.column));
        const auto own = number_of(view, one.what);
        if (!own || own != comparable_number(cell, one.decimal_mark))
            return "the record's " + one.what + " is " + in_quotes(attribute_of(view, one.what)) +
                   ", but the row has " + in_quotes(cell);
    }
    return {};
}

Matcher::Match Matcher::find(const CsvRow& row) const {
    Match match = find_by_text(row);
    if (!match.doubt.empty() || match.records.empty()) return match;
    std::vector<const RecordView*> equal;
    for (const RecordView* const view : match.records)
        if (other_number(row, *view).empty()) equal.push_back(view);
    if (!equal.empty()) return {std::move(equal)};
    std::erase_if(match.records, [](const RecordView* view) { return is_final(view->record.status); });
    if (match.records.empty()) return {};
    return {match.records, other_number(row, *match.records.front()), "other-amount"};
}

Matcher::Match Matcher::find_by_text(const CsvRow& row) const {
    std::string exact, loose;
    bool scientific = false;
    for (const MatchColumn& one : texts_) {
        const std::string_view cell = bare_cell(row.cell(one.column));
        if (cell.empty()) return {};
        base::append_framed(exact, cell);
        base::append_framed(loose, loose_form(cell));
        scientific = scientific || is_scientific(cell);
    }
    const auto same = by_value_.find(exact), similar = by_loose_form_.find(loose);
    const std::string remedy = "; use the original file, or import the column as text";
    if (similar == by_loose_form_.end())
        return {.doubt = scientific ? "a spreadsheet has rounded this number" + remedy : ""};
    for (const RecordView* const view : similar->second) {
        for (const Column& one : texts_) {
            const std::string_view value = attribute_of(*view, one.what);
            const std::string_view cell = bare_cell(row.cell(one.column));
            if (value == cell) continue;
            const bool lost_digits = as_spreadsheet_number(value) == cell;
            // Two long numbers that differ only in their last digits are simply different.
            const bool respelled =
                as_spreadsheet_number(value) != as_spreadsheet_number(cell) || value.size() != cell.size();
            if (same == by_value_.end() ? lost_digits || respelled : lost_digits && !one.intact)
                return {similar->second, "this may be " + in_quotes(value) + " after reformatting" + remedy};
        }
    }
    return same == by_value_.end() ? Match{} : Match{same->second};
}

}  // namespace nebis::bulk
