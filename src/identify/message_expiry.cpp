// SPDX-License-Identifier: Apache-2.0
#include "identify/message_expiry.hpp"

#include <algorithm>
#include <tuple>

namespace nebis::identify {
namespace {

/// Covers the time from a check to the claim, and the difference between clocks.
std::int64_t expiry_margin(std::chrono::milliseconds retention) {
    return std::min<std::int64_t>(retention.count() / 10, 60'000);
}

HandledRange union_of(const HandledRange& a, const HandledRange& b) {
    return {std::min(a.first, b.first), std::max(a.last, b.last), std::max(a.newest, b.newest),
            std::min(a.expires, b.expires)};
}

}  // namespace

bool may_have_expired(const std::vector<HandledRange>& handled, std::int64_t offset, StoreMillis sent, StoreMillis now,
                      std::chrono::milliseconds retention) {
    const StoreMillis soon = now + expiry_margin(retention);
    return std::any_of(handled.begin(), handled.end(), [&](const HandledRange& range) {
        return range.first <= offset && offset <= range.last && sent <= range.newest &&
               (range.expires != 0 ? range.expires <= soon : sent <= soon - retention.count());
    });
}

bool parked_copy_may_have_run(std::string_view reason) {
    return reason == "outcome-unknown" || reason == "expired" || reason == "maybe-duplicate";
}

bool record_decides(const std::optional<Record>& record, std::chrono::milliseconds retention) {
    return record && (!is_terminal(record->status) || record->expire_time > record->now + expiry_margin(retention));
}

void join_ranges(std::vector<HandledRange>& handled, StoreMillis now) {
    constexpr std::size_t max_ranges = 64;
    const auto has_expired = [now](const HandledRange& range) { return range.expires != 0 && range.expires <= now; };
    std::sort(handled.begin(), handled.end(), [](const HandledRange& a, const HandledRange& b) {
        return std::tie(a.first, a.expires) < std::tie(b.first, b.expires);
    });
    std::vector<HandledRange> joined;
    for (const HandledRange& range : handled) {
        const auto other = std::find_if(joined.begin(), joined.end(), [&](const HandledRange& earlier) {
            // Higher offsets with older timestamps are those of a deleted topic, and must keep their own timestamp.
            const bool same_log = range.last == earlier.last || range.newest == earlier.newest ||
                                  (range.last > earlier.last) == (range.newest > earlier.newest);
            return range.first - 1 <= earlier.last && same_log &&
                   (range.expires == earlier.expires || (has_expired(range) && has_expired(earlier)));
        });
        if (other == joined.end())
            joined.push_back(range);
        else
            *other = union_of(*other, range);
    }
    // The lowest offsets are the first that the broker deletes.
    for (; joined.size() > max_ranges; joined.erase(joined.begin())) joined[1] = union_of(joined[0], joined[1]);
    handled = std::move(joined);
}

}  // namespace nebis::identify
