// SPDX-License-Identifier: Apache-2.0
#include "config/key_table.hpp"

#include "config/value_checks.hpp"

#include <algorithm>

namespace nebis::config {

std::vector<Row> operation_rows();
std::vector<Row> storage_rows();
std::vector<Row> instance_rows();
std::vector<Row> cors_and_log_rows();

std::span<const Row> table() {
    static const std::vector<Row> rows = [] {
        auto all = operation_rows();
        for (const auto& more : {storage_rows(), instance_rows(), cors_and_log_rows()})
            all.insert(all.end(), more.begin(), more.end());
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
    Settings copy = settings;  // accessors want to write
    std::string out;
    for (const auto& item : value_of(*row, {copy, copy.defaults, {}}).items) out += (out.empty() ? "" : ", ") + item;
    return out;
}

}  // namespace nebis::config
