// SPDX-License-Identifier: Apache-2.0
// A workbook is read or refused, and its cells are text. The input is its XML parts, separated by NUL, because
// mutations of an archive rarely get past its checksums. The corpus of fuzz_csv has whole archives.
#include "admin/sheets/workbook.hpp"

#include "base/ascii.hpp"
#include "base/json_writer.hpp"
#include "claim.hpp"

#include <cstdint>

using namespace nebis;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    std::string_view rest(reinterpret_cast<const char*>(data), size);
    std::vector<bulk::ZipEntry> parts;
    for (const char* name : {"xl/worksheets/sheet1.xml", "xl/sharedStrings.xml", "xl/styles.xml", "xl/workbook.xml",
                             "xl/_rels/workbook.xml.rels", "xl/comments1.xml"}) {
        const std::string_view xml = base::next_piece(rest, '\0');
        parts.push_back({name, xml.size(), [xml](const bulk::ZipEntry::Sink& sink) { return sink(xml); }});
    }
    bulk::TableBudget budget{.cells = 10'000};
    const auto sheets = bulk::read_workbook(parts, budget);
    if (!sheets) {
        claim(sheets.error().kind() == ErrorKind::rejected_input, "a bad workbook is rejected input");
        return 0;
    }
    for (const bulk::Table& sheet : *sheets)
        for (const bulk::CsvRow& row : sheet.rows) {
            claim(!row.cells.empty() && row.cells.size() <= bulk::max_csv_columns, "a row has from 1 to 1024 cells");
            for (const std::string& cell : row.cells) claim(base::valid_text(cell) == cell, "cells are UTF-8");
        }
    return 0;
}
