// SPDX-License-Identifier: Apache-2.0
#include "admin/sheets/csv.hpp"

#include "admin/sheets/cells.hpp"
#include "admin/sheets/decoding.hpp"
#include "base/ascii.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace nebis::bulk {
namespace {

constexpr std::size_t sampled_rows = 200;

class CsvReader {
public:
    CsvReader(std::string_view text, char delimiter) : rest_(text), delimiter_(delimiter) {}

    bool at_end() const noexcept { return rest_.empty(); }

    Result<CsvRow> next_row() {
        CsvRow row{line_, {}};
        do {
            if (row.cells.size() == max_csv_columns)
                return bad_input("line " + std::to_string(row.line) + " has more than 1024 columns");
            if (!read_cell(row.cells.emplace_back()))
                return bad_input("a quoted cell in line " + std::to_string(row.line) + " is not closed properly",
                                 "end it with a quote, and double each quote inside it");
        } while (skip(delimiter_));
        skip('\r');
        skip('\n');
        ++line_;
        return row;
    }

private:
    bool skip(char c) {
        const bool found = rest_.starts_with(c);
        if (found) rest_.remove_prefix(1);
        return found;
    }

    std::string_view up_to_delimiter() const {
        const char ends[] = {delimiter_, '\r', '\n'};
        return rest_.substr(0, rest_.find_first_of(ends, 0, sizeof ends));
    }

    bool read_cell(std::string& cell) {
        const std::string_view plain = up_to_delimiter();
        if (!base::trim(plain).starts_with('"')) {
            cell = plain;
            rest_.remove_prefix(plain.size());
            return true;
        }
        rest_.remove_prefix(plain.find('"') + 1);
        const std::size_t first_line = line_;
        for (;;) {
            if (rest_.empty()) return false;
            const char c = rest_.front();
            rest_.remove_prefix(1);
            if (c == '"' && !skip('"')) break;
            if (c == '\n' || (c == '\r' && !rest_.starts_with('\n'))) ++line_;
            cell += c;
        }
        const std::string_view after = up_to_delimiter();
        rest_.remove_prefix(after.size());
        if (base::trim(after).empty()) return true;
        cell = '"' + cell + '"' + std::string(after);  // the quotes were text, as in: "Acme" Ltd
        return line_ == first_line;
    }

    std::string_view rest_;
    const char delimiter_;
    std::size_t line_ = 1;
};

/// The longest run of rows that a delimiter splits.
struct SplitRun {
    char delimiter = ',';
    std::size_t first_line = 0, rows = 0, cells = 0;
};

SplitRun longest_split(std::string_view text, char delimiter) {
    const std::size_t min_cells = delimiter == '|' ? 3 : 2;  // keys and callers often have one '|'
    SplitRun longest, run;
    CsvReader reader(text, delimiter);
    for (std::size_t read = 0; read < sampled_rows && !reader.at_end(); ++read) {
        const auto row = reader.next_row();
        if (!row) break;
        const auto is_filler = [](const std::string& cell) { return cell.find_first_not_of(" \t,;") == cell.npos; };
        if (std::ranges::all_of(row->cells, is_filler)) continue;
        // Some banks end each cell of a comma-separated file with a tab.
        const auto follows_padding = [](const std::string& cell) { return cell.starts_with(','); };
        if (row->cells.size() < min_cells || (delimiter == '\t' && std::ranges::any_of(row->cells, follows_padding))) {
            run = {};
            continue;
        }
        if (run.rows == 0) run = {delimiter, row->line, 0, 0};
        run.cells += row->cells.size();
        if (++run.rows >= longest.rows) longest = run;
    }
    return longest;
}

/// Decimal commas split every row but the header. So of the delimiters that split most rows, the earliest one wins.
char detect_delimiter(std::string_view text) {
    std::vector<SplitRun> runs;
    for (const char delimiter : {'\t', ';', ',', '|'}) runs.push_back(longest_split(text, delimiter));
    const std::size_t most_rows = std::ranges::max(runs, {}, &SplitRun::rows).rows;
    const std::size_t most_cells = std::ranges::max(runs, {}, &SplitRun::cells).cells;
    return std::ranges::min(runs, {},
                            [&](const SplitRun& run) {
                                return std::tuple(run.rows * 2 <= most_rows, run.cells * 2 <= most_cells,
                                                  run.first_line);
                            })
        .delimiter;
}

}  // namespace

std::size_t CsvRow::width() const {
    std::size_t count = cells.size();
    while (count > 0 && bare_cell(cells[count - 1]).empty()) --count;
    return count;
}

Result<Csv> parse_csv(std::string_view text, char delimiter, TableBudget& budget) {
    if (text.ends_with('\x1A')) text.remove_suffix(1);  // the end-of-file mark of DOS
    if (text.find_first_of("\r\n") == 5 && base::equal_ignoring_case(text.substr(0, 4), "sep=")) {
        if (delimiter == 0) delimiter = text[4];
        text.remove_prefix(5);
    }
    Csv csv{delimiter != 0 ? delimiter : detect_delimiter(text), {}};
    if (csv.delimiter != '\t' && (csv.delimiter == '"' || !base::is_printable({&csv.delimiter, 1})))
        return bad_input("the delimiter must be a tab or an ASCII character other than a quote");
    for (CsvReader reader(text, csv.delimiter); !reader.at_end();) {
        auto row = reader.next_row();
        if (!row) return std::move(row).error();
        if (row->width() == 0) continue;
        if (csv.rows.size() == max_csv_rows)
            return bad_input("the file has more than 250000 rows", "export a shorter time range");
        if (auto taken = budget.take(1, row->cells.size(), 0); !taken) return std::move(taken).error();
        row->cells.shrink_to_fit();
        csv.rows.push_back(*std::move(row));
    }
    return csv;
}

}  // namespace nebis::bulk
