// SPDX-License-Identifier: Apache-2.0
#include "admin/sheets/sheet.hpp"

#include "admin/sheets/cells.hpp"
#include "admin/sheets/decoding.hpp"
#include "base/ascii.hpp"
#include "base/number.hpp"

#include <algorithm>
#include <map>
#include <new>
#include <span>
#include <utility>

namespace nebis::bulk {
namespace {

constexpr std::size_t max_title_rows = 100;
/// Further down, a row of words more likely begins a second table.
constexpr std::ptrdiff_t max_wide_titles = 3;

/// The size that covers the most cells, so that a long block of titles does not outweigh a short table.
std::size_t usual_size(const std::vector<CsvRow>& rows, std::size_t (*size_of)(const CsvRow&)) {
    std::map<std::size_t, std::size_t> cells;
    for (const CsvRow& row : rows) cells[size_of(row)] += size_of(row) * std::min<std::size_t>(size_of(row), 3);
    return std::ranges::max_element(cells, {}, [](const auto& entry) { return entry.second; })->first;
}

std::size_t filled_cells(const CsvRow& row) {
    return static_cast<std::size_t>(
        std::ranges::count_if(row.cells, [](const std::string& cell) { return !bare_cell(cell).empty(); }));
}

/// The titles of the columns that the operator named.
std::vector<std::string> named_titles(const File& file) {
    std::vector<std::string> named{folded_name(file.outcome_column.empty() ? "outcome" : file.outcome_column)};
    for (const std::string& text : file.match) {
        const MatchRule rule(text);
        named.push_back(folded_name(rule.column.empty() ? rule.what : rule.column));
    }
    std::erase_if(named, [](const std::string& name) { return name.empty() || base::parse_number<unsigned>(name); });
    return named;
}

std::ptrdiff_t count_titles(const CsvRow& row, const std::vector<std::string>& named) {
    return std::ranges::count_if(
        named, [&](const std::string& name) { return std::ranges::count(row.cells, name, folded_name) > 0; });
}

/// True for an amount, a date or another number.
bool is_numeric(const std::string& cell) {
    const std::string_view text = bare_cell(cell);
    return is_amount(text) ||
           (std::ranges::any_of(text, base::is_digit) && text.find_first_not_of("0123456789.,-/: ") == text.npos);
}

bool has_value(const CsvRow& row) {
    return std::ranges::any_of(
        row.cells, [](const std::string& cell) { return is_numeric(cell) || is_distinctive(bare_cell(cell)); });
}

/// True if `row` names the columns of the row below it, so that `first` is a title although it is as wide as the table.
/// It has only words, and the other two have values. A row of a list without a header can also have only words, but
/// then its neighbours have no numbers, or share a word with it.
bool is_header_below_title(const CsvRow& first, const CsvRow& row, const CsvRow& below) {
    const auto has_number = [](const CsvRow& one) { return std::ranges::any_of(one.cells, is_numeric); };
    for (std::size_t column = 0; column < row.cells.size(); ++column)
        if (const auto cell = bare_cell(row.cell(column)); !cell.empty() && cell == bare_cell(below.cell(column)))
            return false;
    return filled_cells(row) > 1 && !has_value(row) && has_value(first) && has_value(below) &&
           (has_number(first) || has_number(below));
}

/// The first row with the most named titles, or else the first that is as full as the table's rows and is no title.
const CsvRow& find_header(const std::vector<CsvRow>& rows, const std::vector<std::string>& named) {
    const std::size_t usual = usual_size(rows, filled_cells);
    const auto top = std::span(rows).first(std::min(rows.size(), max_title_rows));
    const auto rank = [&](const CsvRow& row) {
        // A table's first column may have no title.
        const std::size_t untitled = usual > 2 && bare_cell(row.cell(0)).empty() ? 1 : 0;
        return std::pair(count_titles(row, named), filled_cells(row) + untitled >= usual);
    };
    const auto first = std::ranges::max_element(top, {}, rank);
    // A summary has its own row of words above its values, and fewer rows than the table below it.
    const auto values = first + (has_value(*first) ? 0 : 1);
    const auto words = std::ranges::find_if(
        values, top.end(), [&](const CsvRow& row) { return rank(row) == rank(*first) && !has_value(row); });
    if (words == top.end() || words - values > max_wide_titles || words + 1 == top.end()) return *first;
    const auto rows_with_values = [](auto from, auto to) { return std::ranges::count_if(from, to, has_value); };
    const bool is_shorter = values == first || rows_with_values(values, words) < rows_with_values(words, top.end());
    return is_shorter && is_header_below_title(*values, *words, words[1]) ? *words : *first;
}

/// The table with this name, or else the largest of those with the most named titles.
std::vector<Table>::iterator choose_table(std::vector<Table>& tables, const std::string& name,
                                          const std::vector<std::string>& named) {
    if (!name.empty())
        return std::ranges::find_if(tables, [&](const Table& table) {
            return !table.is_remarks && folded_name(table.name) == folded_name(name);
        });
    auto best = tables.end();
    std::pair<std::ptrdiff_t, std::size_t> best_rank;
    for (auto table = tables.begin(); table != tables.end(); ++table) {
        if (table->is_remarks) continue;
        std::pair rank(count_titles(find_header(table->rows, named), named), std::size_t{0});
        for (const CsvRow& row : table->rows) rank.second += row.cells.size();
        if (rank <= best_rank) continue;
        best = table;
        best_rank = rank;
    }
    return best;
}

std::string list_of_sheets(const std::vector<std::string>& names) {
    std::string list;
    for (const std::string& name : std::span(names).first(std::min<std::size_t>(names.size(), 20)))
        list += (list.empty() ? "" : ", ") + in_quotes(name);
    return list;
}

/// True if a quote that was meant as text has joined the following lines to a cell.
bool has_swallowed_row(std::string_view cell, char delimiter, std::size_t usual_cells) {
    const std::size_t line_end = cell.find_first_of("\r\n");
    return line_end != std::string_view::npos && cell.find(delimiter, line_end) != std::string_view::npos &&
           static_cast<std::size_t>(std::ranges::count(cell, delimiter)) + 1 >= usual_cells;
}

}  // namespace

MatchRule::MatchRule(std::string_view text) : what(base::trim(base::next_piece(text, '='))), column(base::trim(text)) {}

Result<Sheet> Sheet::read(const File& file) {
    auto tables = read_tables(file);
    if (!tables) return std::move(tables).error();
    Sheet sheet;
    for (const Table& table : tables->all)
        if (!table.is_remarks && !table.name.empty()) sheet.info.sheets.push_back(table.name);
    const std::vector<std::string> named = named_titles(file);
    const auto chosen = choose_table(tables->all, file.sheet, named);
    if (chosen == tables->all.end() && (file.sheet.empty() || tables->all.empty()))
        return bad_input("the file is empty");
    if (chosen == tables->all.end())
        return bad_input("the file has no sheet " + in_quotes(file.sheet) + " with rows",
                         sheet.info.sheets.empty() ? "" : "it has " + list_of_sheets(sheet.info.sheets));
    sheet.info.encoding = chosen->encoding;
    sheet.info.delimiter = chosen->delimiter;
    sheet.info.sheet = chosen->name;
    sheet.rows = std::move(chosen->rows);
    sheet.from_workbook = chosen->from_workbook;
    sheet.lacks_last_line_break = chosen->lacks_last_line_break;
    sheet.fraction_columns = std::move(chosen->fraction_columns);
    tables->all.erase(chosen);
    sheet.others = *std::move(tables);

    sheet.usual_cells = usual_size(sheet.rows, [](const CsvRow& row) { return row.cells.size(); });
    const CsvRow& header = find_header(sheet.rows, named);
    sheet.info.header_line = header.line;
    for (const std::string& title : header.cells) sheet.info.columns.emplace_back(bare_cell(title));
    // Some files end every row but the header with a delimiter. If only some rows are longer, their cells have shifted.
    const auto rows_with = [&](std::size_t cells) {
        return std::ranges::count_if(
            sheet.rows, [&](const CsvRow& row) { return row.line > header.line && row.cells.size() == cells; });
    };
    if (header.cells.size() < sheet.usual_cells && rows_with(header.cells.size()) * 10 >= rows_with(sheet.usual_cells))
        sheet.usual_cells = header.cells.size();
    if (sheet.has_title("outcome")) sheet.info.outcome_column = "outcome";
    return sheet;
}

bool Sheet::has_title(std::string_view name) const {
    return std::ranges::count(info.columns, folded_name(name), folded_name) > 0;
}

Result<std::size_t> Sheet::column(std::string_view name) const {
    const std::string folded = folded_name(name);
    const auto titled = std::ranges::count(info.columns, folded, folded_name);
    if (titled > 1) return column_needed("several columns have the title " + in_quotes(name), "give its number");
    if (titled == 1)
        return static_cast<std::size_t>(std::ranges::find(info.columns, folded, folded_name) - info.columns.begin());
    const std::size_t number = base::parse_number<std::size_t>(folded).value_or(0);
    if (number >= 1 && number <= info.columns.size()) return number - 1;
    return column_needed("the file has no column " + in_quotes(name));
}

std::string Sheet::name_of(std::size_t index) const {
    const std::string& title = info.columns[index];
    return !title.empty() && column(title) ? title : std::to_string(index + 1);
}

Error Sheet::column_needed(std::string message, const std::string& remedy) const {
    constexpr std::size_t max_listed = 40;
    std::string hint = (remedy.empty() ? "" : remedy + "; ") + "the columns" +
                       (info.header_line > 0 ? " in line " + std::to_string(info.header_line) : "") + " are ";
    for (std::size_t i = 0; i < std::min(info.columns.size(), max_listed); ++i)
        hint += (i > 0 ? ", " : "") + in_quotes(info.columns[i]);
    if (info.sheets.size() > 1)
        hint += "; this is the sheet " + in_quotes(info.sheet) + ", and the file has " + list_of_sheets(info.sheets);
    return bad_input(std::move(message), std::move(hint)).with_code("column-needed");
}

bool Sheet::is_intact(std::size_t index) const {
    return std::ranges::any_of(rows, [&](const CsvRow& row) {
        const std::string_view cell = bare_cell(row.cell(index));
        return as_spreadsheet_number(cell) != cell;
    });
}

bool Sheet::may_be_rounded(std::size_t index) const {
    return std::ranges::all_of(rows, [&](const CsvRow& row) {
        const std::string_view cell = bare_cell(row.cell(index));
        return !is_long_number(cell) || looks_rounded(cell);
    });
}

DecimalMark Sheet::decimal_mark(std::size_t index) const {
    std::set<DecimalMark> marks;
    if (fraction_columns.contains(index)) marks.insert(DecimalMark::point);
    for (const CsvRow& row : rows)
        if (irregularity(row).empty()) marks.insert(decimal_mark_of(bare_cell(row.cell(index))));
    marks.erase(DecimalMark::unknown);
    if (marks.empty() && info.delimiter == ',' && !from_workbook) return DecimalMark::assumed_point;
    return marks.size() == 1 ? *marks.begin() : DecimalMark::unknown;
}

void Sheet::drop_header() {
    info.header_line = 0;
    for (std::size_t i = 0; i < info.columns.size(); ++i) info.columns[i] = std::to_string(i + 1);
}

std::string Sheet::irregularity(const CsvRow& row) const {
    if (row.line < info.header_line) return "the row is above the header in line " + std::to_string(info.header_line);
    if (from_workbook) return {};  // no delimiter or quote can move its cells
    std::size_t titled = info.columns.size();
    while (titled > 0 && info.columns[titled - 1].empty()) --titled;
    const auto is_joined = [&](const std::string& cell) {
        return has_swallowed_row(cell, info.delimiter, usual_cells);
    };
    if (std::ranges::any_of(row.cells, is_joined))
        return "a quote has joined several lines to this row; remove it, or double it inside a quoted cell";
    const bool too_long = row.cells.size() > std::max(usual_cells, info.columns.size()) ||
                          row.width() > (row.cells.size() > usual_cells ? titled : info.columns.size());
    if (!too_long && row.cells.size() >= std::min(usual_cells, titled)) return {};
    return "the table has " + std::to_string(titled) + " columns, but this row has " +
           std::to_string(row.cells.size()) +
           (too_long ? "; put quotes around a cell that contains the delimiter" : "; it may be cut off");
}

Result<FileInfo> inspect(const File& file) {
    try {
        auto sheet = Sheet::read(file);
        if (!sheet) return std::move(sheet).error();
        return std::move(sheet->info);
    } catch (const std::bad_alloc&) {
        return memory_is_short();
    }
}

}  // namespace nebis::bulk
