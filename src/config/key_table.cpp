// SPDX-License-Identifier: Apache-2.0
#include "config/key_table.hpp"

#include "config/value_checks.hpp"

#include <algorithm>
#include <iterator>

namespace nebis::config {

std::vector<Row> operation_rows();
std::vector<Row> storage_rows();
std::vector<Row> instance_rows();
std::vector<Row> http_rows();
std::vector<Row> cors_and_log_rows();
std::vector<Row> reporting_rows();

std::span<const Row> table() {
    static const std::vector<Row> rows = [] {
        auto all = operation_rows();
        std::ranges::move(storage_rows(), std::back_inserter(all));
        for (Row& row : all) row.operation = true;
        std::ranges::move(instance_rows(), std::back_inserter(all));
        std::ranges::move(http_rows(), std::back_inserter(all));
        std::ranges::move(cors_and_log_rows(), std::back_inserter(all));
        std::ranges::move(reporting_rows(), std::back_inserter(all));
        return all;
    }();
    return rows;
}

const Row* find_row(std::string_view path) {
    const auto rows = table();
    const auto row = std::ranges::find(rows, path, &Row::path);
    return row == rows.end() ? nullptr : &*row;
}

std::string setting_text(const Settings& settings, std::string_view path) {
    const Row* row = find_row(path);
    if (!row || row->kind == Kind::secret || path.find('<') != std::string_view::npos) return {};
    // An accessor takes a mutable object, but changes it only to add the entry for a `<name>`.
    auto& unchanged = const_cast<Settings&>(settings);
    std::string out;
    for (const auto& item : value_of(*row, {unchanged, unchanged.defaults, {}}).items)
        out += (out.empty() ? "" : ", ") + item;
    return out;
}

}  // namespace nebis::config
