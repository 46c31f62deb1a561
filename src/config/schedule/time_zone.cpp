// SPDX-License-Identifier: Apache-2.0
#include "config/schedule/time_zone.hpp"

#include "base/number.hpp"
#include "base/platform/process.hpp"
#include "config/input/value_spellings.hpp"

#include <string>

namespace nebis::config {
namespace {

/// Reads "+8", "+08", "+0800" or "+08:00".
std::optional<std::chrono::seconds> parse_utc_offset(std::string_view text) {
    constexpr unsigned max_hours = 14;
    if (!text.starts_with('+') && !text.starts_with('-')) return std::nullopt;
    std::string_view hour_text = text.substr(1);
    std::string_view minute_text = "00";
    if (const auto colon = hour_text.find(':'); colon != std::string_view::npos) {
        minute_text = hour_text.substr(colon + 1);
        hour_text = hour_text.substr(0, colon);
    } else if (hour_text.size() == 4) {
        minute_text = hour_text.substr(2);
        hour_text = hour_text.substr(0, 2);
    }
    if (hour_text.size() > 2 || minute_text.size() != 2) return std::nullopt;
    const auto hour = base::parse_number<unsigned>(hour_text);
    const auto minute = base::parse_number<unsigned>(minute_text);
    if (!hour || !minute || *hour > max_hours || *minute > 59) return std::nullopt;
    const std::chrono::seconds offset = std::chrono::hours{*hour} + std::chrono::minutes{*minute};
    return text.starts_with('-') ? -offset : offset;
}

}  // namespace

std::optional<TimeZone> TimeZone::parse(std::string_view text) {
    const std::string name = lower_case(text);
    TimeZone zone;
    if (name == "utc" || name == "gmt" || name == "etc/utc" || name == "z") return zone;
    if (name == "local") {
        zone.fixed_offset_.reset();
        return zone;
    }
    zone.fixed_offset_ = parse_utc_offset(text.substr(name.starts_with("utc") || name.starts_with("gmt") ? 3 : 0));
    if (!zone.fixed_offset_) return std::nullopt;
    return zone;
}

std::chrono::seconds TimeZone::offset_at(std::chrono::sys_seconds time) const {
    return fixed_offset_ ? *fixed_offset_ : platform::local_utc_offset(time);
}

std::chrono::local_seconds TimeZone::to_local(std::chrono::sys_seconds time) const {
    return std::chrono::local_seconds{time.time_since_epoch() + offset_at(time)};
}

std::chrono::sys_seconds TimeZone::first_moment(std::chrono::local_seconds local) const {
    // Every offset is less than a day, so these two candidates use the offsets before and after any change nearby.
    const std::chrono::sys_seconds as_utc{local.time_since_epoch()};
    const auto by_old_offset = as_utc - offset_at(as_utc - std::chrono::days{1});
    if (to_local(by_old_offset) == local) return by_old_offset;
    const auto by_new_offset = as_utc - offset_at(as_utc + std::chrono::days{1});
    if (to_local(by_new_offset) == local) return by_new_offset;
    // The clocks skip `local`, at some moment between the two candidates.
    auto before = by_new_offset;
    auto after = by_old_offset;
    while (after - before > std::chrono::seconds{1}) {
        const auto middle = before + (after - before) / 2;
        (to_local(middle) < local ? before : after) = middle;
    }
    return after;
}

}  // namespace nebis::config
