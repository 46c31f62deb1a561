// SPDX-License-Identifier: Apache-2.0
// An operator's file is read or refused, its cells survive a round trip, and no cell can add members to a response.
#include "admin/bulk/matcher.hpp"
#include "admin/bulk/mentions.hpp"
#include "admin/bulk/response_builder.hpp"
#include "admin/sheets/cells.hpp"
#include "base/json_writer.hpp"
#include "claim.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <cstdint>

using namespace nebis;

namespace {

void check_round_trip(const bulk::Sheet& sheet) {
    std::string written;
    for (const bulk::CsvRow& row : sheet.rows) {
        for (const std::string& cell : row.cells) {
            claim(base::valid_text(cell) == cell, "cells are UTF-8");
            written += '"';
            for (const char c : cell) written.append(c == '"' ? 2 : 1, c);
            written += "\";";
        }
        written.back() = '\n';
    }
    bulk::TableBudget budget;
    const auto again = bulk::parse_csv(written, ';', budget);
    claim(again && std::ranges::equal(again->rows, sheet.rows, {}, &bulk::CsvRow::cells, &bulk::CsvRow::cells),
          "quoted cells are read back");
}

void check_mentions(const bulk::Sheet& sheet) {
    bulk::Mentions mentions;
    std::vector<std::string> values;
    for (const bulk::CsvRow& row : sheet.rows) {
        mentions.add(row, {.line = row.line});
        values.push_back(bulk::letters_and_digits(row.cells.back()));
    }
    const auto found = mentions.find(values);
    for (const std::string& value : values)
        claim(value.empty() || (found.contains(value) && found.at(value).is_word), "a cell mentions its own value");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    auto sheet = bulk::Sheet::read({std::string(reinterpret_cast<const char*>(data), size)});
    if (!sheet) {
        claim(sheet.error().kind() == ErrorKind::rejected_input, "a bad file is rejected input");
        return 0;
    }
    check_round_trip(*sheet);
    check_mentions(*sheet);

    std::deque<RecordView> records;
    for (const char* key : {"SO-1", "007", "123456789012345678"}) records.emplace_back().key = key;
    const auto columns = bulk::choose_columns(*sheet, {}, records, {});
    const std::size_t column = columns ? columns->front().column : 0;
    const bulk::Matcher matcher(*sheet, {{"key", column}}, records);
    sheet->drop_header();
    const auto builder =
        bulk::ResponseBuilder::make({"", R"({"a": "{{1}}"})"}, bulk::Outcome::happened, &*sheet, nullptr).value();
    const bulk::DecimalMark mark = sheet->decimal_mark(0);
    for (const bulk::CsvRow& row : sheet->rows) {
        const auto match = matcher.find(row);
        for (const RecordView* view : match.records)
            claim(!match.doubt.empty() || view->key == bulk::bare_cell(row.cell(column)),
                  "only an equal value matches");
        if (const auto response = builder.build(records.front(), &row))
            claim(std::string_view(boost::json::parse(response->body).at("a").as_string()) ==
                      bulk::bare_cell(row.cell(0)),
                  "a cell stays text");
        if (const auto number = bulk::json_number(row.cells.back(), mark))
            claim(boost::json::parse(*number).is_number(), "a converted number is JSON");
        if (const auto number = bulk::comparable_number(row.cells.back(), mark))
            claim(bulk::times_power_of_ten(bulk::times_power_of_ten(*number, -3), 3) == *number,
                  "a change of unit loses no digit");
    }
    return 0;
}
