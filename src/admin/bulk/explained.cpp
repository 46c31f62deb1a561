// SPDX-License-Identifier: Apache-2.0
#include "admin/bulk/explained.hpp"

#include "admin/sheets/cells.hpp"
#include "admin/sheets/decoding.hpp"
#include "base/ascii.hpp"
#include "base/number.hpp"

#include <algorithm>
#include <utility>

namespace nebis::bulk {

Result<Explained> Explained::parse(const std::vector<std::string>& names) {
    Explained explained;
    for (std::string_view list : names) {
        const std::size_t start = list.rfind('!') + 1;
        const std::string_view sheet = list.substr(0, start > 0 ? start - 1 : 0);
        for (list.remove_prefix(start); !list.empty();)
            if (auto added = explained.add(sheet, base::trim(base::next_piece(list, ','))); !added)
                return std::move(added).error();
    }
    return explained;
}

Result<void> Explained::add(std::string_view sheet, std::string_view name) {
    constexpr std::size_t id_size = 16, max_names = 10'000;
    if (lines_.size() + ids_.size() == max_names)
        return bad_input("more than 10000 rows and records are explained", "give ranges such as 12-15");
    if (name.size() == id_size && std::ranges::all_of(name, [](char c) { return base::hex_value(c) >= 0; })) {
        ids_.insert(folded_name(name));
        return {};
    }
    const std::size_t dash = name.find('-');
    const auto first = base::parse_number<std::size_t>(name.substr(0, dash));
    const auto last = dash == std::string_view::npos ? first : base::parse_number<std::size_t>(name.substr(dash + 1));
    if (!first || !last || *first == 0 || *first > *last)
        return bad_input(in_quotes(name) + " cannot be marked as explained",
                         "give a line such as 12, lines such as 12-15, or a record id");
    lines_.push_back({std::string(sheet), *first, *last});
    return {};
}

std::string Explained::name_of(std::string_view sheet, std::size_t line) {
    return std::string(sheet) + (sheet.empty() ? "" : "!") + std::to_string(line);
}

bool Explained::has_row(std::string_view sheet, std::size_t line) const {
    return std::ranges::any_of(
        lines_, [&](const Lines& lines) { return line >= lines.first && line <= lines.last && lines.sheet == sheet; });
}

}  // namespace nebis::bulk
