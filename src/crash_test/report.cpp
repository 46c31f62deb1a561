// SPDX-License-Identifier: Apache-2.0
#include "nebis/crash_test.hpp"

#include <algorithm>
#include <array>

namespace nebis {
namespace {

constexpr std::size_t max_printed_rows = 20;

std::string verdict_name(CrashReport::Verdict verdict) {
    constexpr std::array names{"DOUBLED", "LOST", "STUCK", "LOCKED", "OPERATOR", "UNDONE", "OK"};
    return names.at(static_cast<std::size_t>(verdict));
}

std::vector<CrashReport::Row> notable_rows(std::vector<CrashReport::Row> rows) {
    std::ranges::stable_sort(rows, {}, &CrashReport::Row::verdict);
    auto end = std::ranges::find_if(rows, [](const auto& row) { return row.verdict >= CrashReport::Verdict::undone; });
    if (end != rows.end() && end->verdict == CrashReport::Verdict::undone) ++end;
    rows.erase(end, rows.end());
    return rows;
}

void append_table(std::vector<std::string>& lines, const std::vector<CrashReport::Row>& rows) {
    std::vector<std::array<std::string, 4>> cells{{"verdict", "scenario", "retry", "effects"}};
    for (const CrashReport::Row& row : rows)
        if (cells.size() <= max_printed_rows)
            cells.push_back({verdict_name(row.verdict), row.scenario, row.retry, row.effects});
    std::array<std::size_t, 3> widths{};
    for (const auto& row : cells)
        for (std::size_t at = 0; at < widths.size(); ++at) widths[at] = std::max(widths[at], row[at].size());
    lines.emplace_back();
    for (const auto& row : cells) {
        std::string& line = lines.emplace_back();
        for (std::size_t at = 0; at < widths.size(); ++at)
            line.append(row[at]).append(widths[at] - row[at].size() + 2, ' ');
        line += row.back();
    }
    if (rows.size() > max_printed_rows)
        lines.push_back("and " + std::to_string(rows.size() - max_printed_rows) + " more, which are in run().rows");
    lines.emplace_back();
}

}  // namespace

std::string CrashReport::text() const {
    const auto held = std::ranges::count(rows, Verdict::needs_operator, &Row::verdict);
    std::vector<std::string> lines{std::string("Crash test ") + (passed ? "passed: " : "FAILED: ") +
                                   std::to_string(rows.size()) + " scenarios, " + std::to_string(held) +
                                   (held == 1 ? " needs an operator" : " need an operator")};
    const std::vector<Row> notable = notable_rows(rows);
    if (!notable.empty()) append_table(lines, notable);
    for (const Row& row : notable) {
        std::string line = verdict_name(row.verdict) + ": " + row.remedy;
        if (!row.remedy.empty() && std::ranges::count(lines, line) == 0) lines.push_back(std::move(line));
    }
    lines.insert(lines.end(), notes.begin(), notes.end());
    std::string all;
    for (std::string& line : lines) {
        std::ranges::replace_if(
            line, [](unsigned char c) { return c < 0x20 || c == 0x7f; }, '?');
        all.append(line).append("\n");
    }
    return all;
}

}  // namespace nebis
