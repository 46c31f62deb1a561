// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/archive.hpp"
#include "toolkit/settings_reader.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// Shared by the stores that have an archive table.
namespace nebis::driver {

/// Appended to a record table's name. The name of a record table must not end with it.
inline constexpr std::string_view archive_suffix = "_archive";
inline std::string archive_of(const std::string& table) { return table + std::string(archive_suffix); }

/// The last row of a page of an archive, which is ordered by trace id and version. `to_text` makes `RowPage::last`.
struct ArchivePlace {
    std::string_view trace_id;
    std::int64_t version = 0;
};
std::string to_text(const ArchivePlace& place);
ArchivePlace archive_place(std::string_view text) noexcept;

/// `archive`, `archive-after-days`, `archive-keep-days`.
void read_archive(SettingsReader& read, ArchiveOptions& into);
void add_archive_keys(std::vector<DriverKey>& keys);

/// Another instance holds the table's maintenance lock. Nothing was done; retry later.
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
