// SPDX-License-Identifier: Apache-2.0
#include "sql/archive_options.hpp"

#include <charconv>

namespace nebis::driver {
namespace {

constexpr std::size_t most_days = 36'500;

}  // namespace

std::string to_text(const ArchivePlace& place) {
    return std::to_string(place.version).append(1, ' ').append(place.trace_id);
}

ArchivePlace archive_place(std::string_view text) noexcept {
    ArchivePlace place;
    const std::size_t space = text.find(' ');
    if (space == std::string_view::npos) return place;
    std::from_chars(text.data(), text.data() + space, place.version);
    place.trace_id = text.substr(space + 1);
    return place;
}

void read_archive(SettingsReader& read, ArchiveOptions& into) {
    std::size_t after = 7, keep = 365;
    read.flag("archive", into.enabled);
    read.number("archive-after-days", after, 0, most_days);
    read.number("archive-keep-days", keep, 1, most_days);
    into.after = std::chrono::days(after);
    into.keep = std::chrono::days(keep);
    if (into.keep <= into.after) read.refuse("archive-keep-days", "more than `archive-after-days`");
}

void add_archive_keys(std::vector<DriverKey>& keys) {
    keys.push_back(driver_key("archive", DriverKey::Kind::flag, "false",
                              "Clean-up moves final records past their retention into the table `<table>_archive` "
                              "instead of deleting them. `nebis migrate up` makes that table. An archived key is "
                              "free again, because requests never look in the archive."));
    keys.push_back(
        driver_number("archive-after-days", "7", 0, most_days,
                      "How long a record stays in the record table after its retention ends. Too low: a search for a "
                      "recent record must read two tables. Too high: the record table and its indexes stay large."));
    keys.push_back(
        driver_number("archive-keep-days", "365", 1, most_days,
                      "How long after its retention ends a record is deleted from the archive. Too low: records that "
                      "an audit needs are missing. Too high: the archive uses more disk space."));
}

Error upkeep_elsewhere() {
    return Error(ErrorKind::overloaded, "another instance is running maintenance on this table")
        .with_code("upkeep-elsewhere");
}

}  // namespace nebis::driver
