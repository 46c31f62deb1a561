// SPDX-License-Identifier: Apache-2.0
#include "maintenance.hpp"

#include "redis_client/errors.hpp"
#include "script_calls.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace nebis::redis::records {
namespace {

/// The number of buckets that one pipeline reads, and the number of rows that it takes from each.
constexpr std::size_t buckets_at_once = 32;
constexpr std::size_t page = 64;

/// Pages through a range of consecutive buckets.
class Window {
public:
    Window(Asking& asking, const Names& names, const Chore& chore, std::size_t first, Deadline deadline)
        : asking_(asking), names_(names), chore_(chore), first_(first), deadline_(deadline) {}

    /// Processes the next page of each bucket, at most `limit` rows in total. Returns the number of changed rows.
    std::size_t turn_page(std::size_t limit) {
        more_ = false;
        const std::vector<Due> due = next_page(limit);
        std::vector<Call> steps;
        steps.reserve(due.size());
        for (const auto& one : due) steps.push_back(chore_.step(one.member));
        if (steps.empty()) return 0;
        std::size_t changed = 0;
        auto replies = asking_.run(steps, deadline_);
        for (std::size_t i = 0; i < replies.size(); ++i) {
            if (!replies[i]) {
                fault_ = std::move(replies[i]).error();
                continue;
            }
            const Answer answer(*replies[i]);
            if (!answer.good()) {
                fault_ = strange();
                continue;
            }
            if (answer.code() == 1) ++changed;
            if (answer.code() == 0 || answer.code() == 7) ++passed_[due[i].place];
            chore_.take(answer, due[i].member);
        }
        return changed;
    }
    bool more() const noexcept { return more_; }
    std::optional<Error>& fault() noexcept { return fault_; }

private:
    struct Due {
        std::size_t place;  ///< its bucket's position in the window
        std::string member;
    };

    std::vector<Due> next_page(std::size_t limit) {
        const std::size_t per_bucket = std::min(page, limit);
        std::vector<Call> calls;
        for (std::size_t i = 0; i < std::min(buckets_at_once, names_.buckets()); ++i)
            calls.push_back(due_call(chore_.index(bucket(i)), passed_[i], per_bucket));
        std::vector<Due> due;
        auto pages = asking_.run(calls, deadline_);
        for (std::size_t i = 0; i < pages.size(); ++i) {
            if (!pages[i]) {
                fault_ = of_a_read(std::move(pages[i]).error());
                continue;
            }
            more_ = more_ || pages[i]->elements.size() == per_bucket;
            for (auto& one : pages[i]->elements) {
                if (due.size() == limit) {
                    more_ = true;
                    break;
                }
                if (names_.is_member_of(bucket(i), one.text))
                    due.push_back({i, std::move(one.text)});
                else
                    ++passed_[i];  // skip an entry that Nebis did not write
            }
        }
        return due;
    }
    std::size_t bucket(std::size_t place) const noexcept { return (first_ + place) % names_.buckets(); }

    Asking& asking_;
    const Names& names_;
    const Chore& chore_;
    const std::size_t first_;
    const Deadline deadline_;
    std::array<std::size_t, buckets_at_once> passed_{};  ///< per bucket: visited entries still in the index
    bool more_ = false;
    std::optional<Error> fault_;
};

}  // namespace

Result<std::size_t> go_round(Asking& asking, const Names& names, const Chore& chore, std::atomic<std::size_t>& next,
                             std::size_t limit, Deadline deadline) {
    std::size_t changed = 0;
    std::optional<Error> fault;
    const auto failed = guarded([&] {
        const std::size_t first = next.load();
        for (std::size_t at = 0; at < names.buckets() && changed < limit; at += buckets_at_once) {
            Window window(asking, names, chore, first + at, deadline);
            do {
                if (std::chrono::steady_clock::now() >= deadline) return;
                changed += window.turn_page(limit - changed);
            } while (!window.fault() && window.more() && changed < limit);
            if (!window.fault() && window.more()) return;  // the next call resumes at this window
            next = (first + at + buckets_at_once) % names.buckets();
            if (!window.fault()) continue;
            fault = std::move(window.fault());
            // A damaged index must not block the other buckets. Any other error, such as an outage, ends the round.
            if (fault->kind() != ErrorKind::misconfigured) return;
        }
    });
    if (failed) return *failed;
    // If rows were changed before the error, report them. The next call will hit the error again.
    if (fault && changed == 0) return *std::move(fault);
    return changed;
}

}  // namespace nebis::redis::records
