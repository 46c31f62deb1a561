// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

/// Whether the same content, sent without a key, is a double click or a new intention. A double click gets the first
/// response. For a new intention, that would report a success for something that was not done.
namespace nebis::base {

/// A caller's requests are in one series until it sends a different one.
inline constexpr std::uint64_t unknown_series = 0;

constexpr bool is_late_repeat(std::int64_t millis_after_response) noexcept {
    constexpr std::int64_t double_click_millis = 5000;
    return millis_after_response > double_click_millis;
}

/// The time is that of the repeat's arrival. One that arrived while the first request was running is its duplicate.
constexpr bool may_be_undone(std::uint64_t first_series, std::uint64_t series,
                             std::int64_t millis_after_response) noexcept {
    constexpr std::int64_t too_short_to_undo_millis = 1000;
    if (millis_after_response < 0) return false;
    if (first_series == unknown_series || series == unknown_series)
        return millis_after_response > too_short_to_undo_millis;
    return first_series != series;
}

}  // namespace nebis::base
