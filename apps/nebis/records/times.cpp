// SPDX-License-Identifier: Apache-2.0
#include "records/times.hpp"

#include "terminal.hpp"

#include <array>
#include <ctime>

namespace nebis::app {

std::string in_utc_and_local_time(StoreMillis time) {
    const std::time_t seconds = time / 1000;
    const auto written = [](const std::tm& parts, bool with_offset) {
        std::array<char, 48> text{};
        return std::string(text.data(),
                           std::strftime(text.data(), text.size(), with_offset ? "%F %T %z" : "%F %T", &parts));
    };
    std::tm utc{}, local{};
    tzset();
    gmtime_r(&seconds, &utc);
    localtime_r(&seconds, &local);
    return written(utc, false) + " UTC (" + written(local, true) + " local time)";
}

Result<StoreMillis> read_time_flag(std::string_view flag, const std::string& text) {
    auto time = parse_time(text);
    const std::string trimmed = CLI::detail::trim_copy(text);
    constexpr std::size_t date_size = std::string_view("2026-01-31").size();
    if (time && !parse_time_range(text) && trimmed.find_first_of("Zz+-", date_size) == std::string::npos)
        print_note("note: " + std::string(flag) + " has no time zone, and is read as " + in_utc_and_local_time(*time) +
                   "; for another zone, add an offset such as +08:00");
    return time;
}

}  // namespace nebis::app
