// SPDX-License-Identifier: Apache-2.0
#include "backlog.hpp"

#include "redis_client/errors.hpp"
#include "script_calls.hpp"
#include "script_replies.hpp"
#include "toolkit/backlog.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <utility>
#include <vector>

namespace nebis::redis::records {
namespace {

/// Allows a bucket 2.5 times its share of `most_rows`. The hash spreads keys evenly enough for that.
std::size_t most_of_a_bucket(const Names& names) {
    return std::min(BacklogCensus::most_rows, BacklogCensus::most_rows * 5 / 2 / names.buckets());
}
/// The number of rows that one script counts. It is small because a script blocks Redis.
constexpr std::size_t census_page = 100;

struct Status {
    RecordStatus status;
    std::size_t place;  ///< the position of its members in the reply of open.lua
    std::string (Names::*index)(std::size_t bucket) const;
};
constexpr std::array<Status, 2> counted{Status{RecordStatus::processing, 2, &Names::leases},
                                        Status{RecordStatus::unknown, 3, &Names::unknowns}};

using Members = std::vector<std::vector<std::string>>;

/// Takes the first member of each bucket, then the second of each, and so on, up to `most_rows`.
Members choose(const Names& names, const std::vector<Result<Reply>>& open, std::size_t place) {
    Members chosen(names.buckets());
    std::size_t left = BacklogCensus::most_rows;
    for (std::size_t rank = 0; rank < most_of_a_bucket(names); ++rank)
        for (std::size_t bucket = 0; bucket < names.buckets() && left > 0; ++bucket) {
            const auto& members = open[bucket]->elements[place].elements;
            if (rank >= members.size() || !names.is_member_of(bucket, members[rank].text)) continue;
            chosen[bucket].push_back(members[rank].text);
            --left;
        }
    return chosen;
}

class Groups {
public:
    void add(const Backlog::Open& more) {
        const auto [at, fresh] = groups_.try_emplace({more.operation, more.status}, more);
        if (fresh) return;
        at->second.records += more.records;
        at->second.oldest_millis = std::max(at->second.oldest_millis, more.oldest_millis);
    }
    std::vector<Backlog::Open> all() const {
        std::vector<Backlog::Open> open;
        open.reserve(groups_.size());
        for (const auto& [name, group] : groups_) open.push_back(group);
        return open;
    }

private:
    std::map<std::pair<std::string, RecordStatus>, Backlog::Open> groups_;
};

/// Returns an error if any reply is missing or malformed, because a partial count would be misleading.
template <class Shape>
std::optional<Error> fault_in(std::vector<Result<Reply>>& replies, Shape has_shape) {
    for (auto& reply : replies) {
        if (!reply) return of_a_read(std::move(reply).error());
        if (const Answer answer(*reply); !answer.good() || !has_shape(answer)) return of_a_read(strange());
    }
    return std::nullopt;
}

}  // namespace

Result<Backlog> count_open(Asking& asking, const Names& names, Deadline deadline) {
    std::vector<Call> calls;
    calls.reserve(names.buckets());
    for (std::size_t bucket = 0; bucket < names.buckets(); ++bucket)
        calls.push_back(open_call(names, bucket, most_of_a_bucket(names)));
    auto open = asking.run(calls, deadline);
    if (auto fault = fault_in(open, [](const Answer& answer) { return answer.size() == 5 && answer.is_number(4); }))
        return *std::move(fault);
    Backlog backlog;
    for (const auto& bucket : open)
        backlog.cleanup_lag_millis = std::max(backlog.cleanup_lag_millis, Answer(*bucket).number(4));

    calls.clear();
    std::vector<RecordStatus> statuses;
    for (const auto& [status, place, index] : counted) {
        const Members chosen = choose(names, open, place);
        for (std::size_t bucket = 0; bucket < names.buckets(); ++bucket)
            for (std::span<const std::string> rest = chosen[bucket]; !rest.empty();) {
                const auto some = rest.first(std::min(census_page, rest.size()));
                calls.push_back(count_call(names, (names.*index)(bucket), status, some));
                statuses.push_back(status);
                rest = rest.subspan(some.size());
            }
    }
    if (calls.empty()) return backlog;
    auto counts = asking.run(calls, deadline);
    if (auto fault = fault_in(counts, [](const Answer& answer) {
            for (std::size_t at = 2; at < answer.size(); at += 3)
                if (!answer.is_number(at + 1) || !answer.is_number(at + 2)) return false;
            return true;
        }))
        return *std::move(fault);
    Groups groups;
    for (std::size_t i = 0; i < counts.size(); ++i) {
        const Answer answer(*counts[i]);
        for (std::size_t at = 2; at < answer.size(); at += 3)
            groups.add(driver::open_rows(answer.at(at).text, static_cast<std::int64_t>(statuses[i]),
                                         answer.number(at + 1), answer.number(at + 2), answer.now()));
    }
    backlog.open = groups.all();
    return backlog;
}

}  // namespace nebis::redis::records
