// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin_store.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

/// The meaning of a `RecordQuery`, for stores that filter and sort in C++.
namespace nebis::driver {

/// A `RecordPosition` that does not own its trace id.
using PositionView = std::pair<StoreMillis, std::string_view>;

inline PositionView position_of(const RecordPosition& position) { return {position.create_time, position.trace_id}; }
inline PositionView position_of(const Record& record) { return {record.create_time, record.trace_id}; }

/// True if `a` is listed before `b`.
inline bool listed_before(const RecordQuery& query, const PositionView& a, const PositionView& b) {
    return query.oldest_first ? a < b : b < a;
}

inline bool wants_status(const RecordQuery& query, RecordStatus status) {
    return query.statuses.empty() || std::ranges::find(query.statuses, status) != query.statuses.end();
}

inline bool matches(const RecordQuery& query, std::string_view operation, RecordStatus status, const PositionView& at) {
    return at.first >= query.from && (query.to == 0 || at.first < query.to) && wants_status(query, status) &&
           (query.operation.empty() || operation == query.operation) &&
           (!query.after || listed_before(query, position_of(*query.after), at));
}

/// Sorts `items` in the order of the list and keeps the first `query.limit`. `position` returns a `PositionView`.
template <class Item, class Position>
void keep_first_page(std::vector<Item>& items, const RecordQuery& query, Position position) {
    const auto end = items.begin() + static_cast<std::ptrdiff_t>(std::min(items.size(), query.limit));
    std::partial_sort(items.begin(), end, items.end(),
                      [&](const Item& a, const Item& b) { return listed_before(query, position(a), position(b)); });
    items.erase(end, items.end());
}

template <class Item>
void keep_first_page(std::vector<Item>& items, const RecordQuery& query) {
    keep_first_page(items, query, [](const Item& item) { return position_of(item); });
}

}  // namespace nebis::driver
