// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/archive.hpp"
#include "toolkit/settings_reader.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// What the stores that keep an archive have in common.
namespace nebis::driver {

/// Where the rows of a record table go. A record table's own name can't end so.
inline constexpr std::string_view archive_suffix = "_archive";
inline std::string archive_of(const std::string& table) { return table + std::string(archive_suffix); }

/// Where a page of an archive ends: its rows are ordered by trace id and version. As text, for RowPage::last.
struct ArchivePlace {
    std::string_view trace_id;
    std::int64_t version = 0;
};
std::string to_text(const ArchivePlace& place);
ArchivePlace archive_place(std::string_view text) noexcept;

/// `archive`, `archive-after-days`, `archive-keep-days`.
void read_archive(SettingsReader& read, ArchiveOptions& into);
void add_archive_keys(std::vector<DriverKey>& keys);

/// Another instance does this table's upkeep just now. Nothing was done; come again.
Error upkeep_elsewhere();

/// One clean-up batch with an archive. `move_rows` moves expired records into it, and `delete_rows` spends the rest of
/// the limit on old archive rows. Each takes a limit and returns a number of rows.
Result<std::size_t> clean_with_archive(std::size_t limit, auto move_rows, auto delete_rows) {
    Result<std::size_t> moved = move_rows(limit);
    if (!moved || *moved >= limit) return moved;
    Result<std::size_t> deleted = delete_rows(limit - *moved);
    // Moved rows are reported even if the deletion fails. The next batch tries it again.
    if (!deleted) return *moved > 0 ? moved : deleted;
    return *moved + *deleted;
}

}  // namespace nebis::driver
