// SPDX-License-Identifier: Apache-2.0
#include "admin/bulk/columns.hpp"

#include "admin/bulk/attributes.hpp"
#include "admin/sheets/cells.hpp"
#include "admin/sheets/decoding.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <tuple>
#include <unordered_set>
#include <utility>

namespace nebis::bulk {
namespace {

/// The columns that hold values of `what`. Unless the title says so, the values must be distinctive.
std::vector<MatchColumn> columns_holding(const Sheet& sheet, const std::string& what,
                                         const std::deque<RecordView>& records) {
    std::unordered_set<std::string> values;
    for (const RecordView& view : records) values.insert(loose_form(attribute_of(view, what)));
    values.erase("");
    std::vector<MatchColumn> found;
    for (std::size_t column = 0; column < sheet.info.columns.size(); ++column) {
        const std::string title = folded_name(sheet.info.columns[column]);
        const bool titled = title == folded_name(what) || title == folded_name("fields." + what);  // as in an export
        const auto names_record = [&](const CsvRow& row) {
            const std::string_view cell = bare_cell(row.cell(column));
            return (titled || is_distinctive(cell)) && values.contains(loose_form(cell));
        };
        if (std::ranges::any_of(sheet.rows, names_record)) found.push_back({what, column});
    }
    return found;
}

Result<MatchColumn> detect_column(const Sheet& sheet, const std::vector<std::string>& attributes,
                                  const std::deque<RecordView>& records, const std::string& example) {
    std::vector<MatchColumn> found;
    for (const std::string& what : attributes) {
        for (MatchColumn& one : columns_holding(sheet, what, records)) {
            const auto is_equivalent = [&](const MatchColumn& other) {  // as when the order number is also the key
                return other.column == one.column && std::ranges::all_of(records, [&](const RecordView& view) {
                           return attribute_of(view, what) == attribute_of(view, other.what);
                       });
            };
            if (std::ranges::none_of(found, is_equivalent)) found.push_back(std::move(one));
        }
        if (what == "id" && found.size() == 1) break;  // an id is unique
    }
    if (found.size() == 1) return found.front();
    if (found.size() > 1) {
        std::string choices;
        for (const MatchColumn& one : found)
            choices += (choices.empty() ? "" : " or ") + in_quotes(one.what + "=" + sheet.name_of(one.column));
        return sheet.column_needed("the rows can be matched in several ways", "match by " + choices);
    }
    for (auto what = attributes.rbegin(); what != attributes.rend(); ++what)
        if (const auto column = sheet.column(*what)) return MatchColumn{*what, *column};
    if (attributes.size() == 1 && sheet.info.columns.size() == 1) return MatchColumn{attributes.front(), 0};
    return sheet.column_needed("no column is known to hold values that identify these records",
                               "say what to match, as in '" + example + "=COLUMN'");
}

/// Another day's file shares amounts and customers with these records. So a business field is detected only if no other
/// could be the one that identifies them, or if the file is a list with that title.
Result<MatchColumn> detect_identifying_column(const Sheet& sheet, const std::deque<RecordView>& records,
                                              const std::vector<std::string>& fields) {
    std::vector<std::string> identifying;
    for (const std::string& field : fields) {
        if (sheet.info.columns.size() == 1 && sheet.has_title(field)) return MatchColumn{field, 0};
        if (identity_of(field, records) == Identity::distinctive) identifying.push_back(field);
    }
    std::vector<std::string> attributes{"id", "key"};
    if (identifying.size() == 1) attributes.push_back(identifying.front());
    std::string example;
    for (const std::string& field : identifying.empty() ? fields : identifying)
        example += (example.empty() ? "" : "=COLUMN' or '") + field;
    return detect_column(sheet, attributes, records, example.empty() ? "key" : example);
}

}  // namespace

Result<std::vector<MatchColumn>> choose_columns(const Sheet& sheet, const std::vector<std::string>& match,
                                                const std::deque<RecordView>& records,
                                                const std::vector<std::string>& fields) {
    if (match.size() > 8) return bad_input("at most 8 columns can be matched");
    std::vector<std::string> names{"id", "key"};
    names.insert(names.end(), fields.begin(), fields.end());
    if (match.empty()) {
        const auto detected = detect_identifying_column(sheet, records, fields);
        if (!detected) return detected.error();
        return std::vector{*detected};
    }
    names.insert(names.end(), standard_attributes.begin() + 2, standard_attributes.end());
    std::vector<MatchColumn> columns;
    for (const std::string& text : match) {
        const MatchRule rule(text);
        auto what = std::ranges::find(names, rule.what);
        if (what == names.end()) what = std::ranges::find(names, folded_name(rule.what), folded_name);
        if (what == names.end()) {
            std::string hint = "write WHAT=COLUMN, where WHAT is one of:";
            for (const std::string& name : names) hint += " " + name;
            return sheet.column_needed("no record has the business field " + in_quotes(rule.what), hint);
        }
        if (rule.column.empty() && !sheet.has_title(*what)) {
            const auto detected = detect_column(sheet, {*what}, records, *what);
            if (!detected) return detected.error();
            columns.push_back(*detected);
            continue;
        }
        const auto column = sheet.column(rule.column.empty() ? *what : rule.column);
        if (!column) return column.error();
        columns.push_back({*what, *column});
    }
    const auto best =
        std::ranges::min_element(columns, {}, [&](const MatchColumn& one) { return identity_of(one.what, records); });
    std::rotate(columns.begin(), best, best + 1);
    return columns;
}

Identity identity_of(const std::string& what, const std::deque<RecordView>& records) {
    if (what == "id" || what == "key" || what == "request-id") return Identity::distinctive;
    if (what == "caller" || what == "tenant" || what == "operation") return Identity::group;
    std::set<std::tuple<std::string_view, std::string_view, std::string_view>> different;
    std::size_t values = 0;
    bool distinctive = false;
    for (const RecordView& view : records) {
        const std::string_view value = attribute_of(view, what);
        if (is_amount(value)) return Identity::amount;
        distinctive = distinctive || is_distinctive(value);
        // A failed request is often sent again under a new key.
        if (value.empty() || view.record.status == RecordStatus::fail || view.record.status == RecordStatus::rejected)
            continue;
        different.emplace(view.record.operation, view.caller, value);
        ++values;
    }
    if (distinctive && different.size() * 10 >= values * 9) return Identity::distinctive;
    // Cents look like short order numbers, so only the name tells them apart.
    constexpr std::array amount_words{"amount", "cents", "price", "total", "金额"};
    const std::string name = folded_name(what);
    const auto in_name = [&](const char* word) { return name.find(word) != std::string::npos; };
    return std::ranges::any_of(amount_words, in_name) ? Identity::amount : Identity::unclear;
}

}  // namespace nebis::bulk
