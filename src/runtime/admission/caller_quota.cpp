// SPDX-License-Identifier: Apache-2.0
#include "runtime/admission/caller_quota.hpp"

#include "base/digest.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace nebis::runtime {
namespace {

using std::chrono::milliseconds;
using std::chrono::nanoseconds;

nanoseconds time_per_key(const CallerQuota::Terms& terms) {
    return nanoseconds(terms.window) / static_cast<nanoseconds::rep>(terms.keys);
}

}  // namespace

CallerQuota::Caller CallerQuota::caller(std::string_view operation, std::string_view tenant,
                                        std::string_view principal) {
    std::string framed;
    for (const auto& part : {operation, tenant, principal}) base::append_framed(framed, part);
    const base::Digest digest = base::sha256(framed);
    Caller caller;
    std::copy_n(digest.begin(), caller.size(), caller.begin());
    return caller;
}

CallerQuota::Clock::time_point& CallerQuota::full_at(const Caller& caller) {
    if (const auto known = young_.find(caller); known != young_.end()) return known->second;
    Clock::time_point moment{};
    if (const auto known = old_.find(caller); known != old_.end()) moment = known->second;
    if (young_.size() >= per_generation_) old_ = std::exchange(young_, {});
    return young_.emplace(caller, moment).first->second;
}

milliseconds CallerQuota::take(const Caller& caller, const Terms& terms, Clock::time_point now) {
    const std::lock_guard lock(mutex_);
    Clock::time_point& full = full_at(caller);
    const Clock::time_point then = std::max(full, now) + time_per_key(terms);
    if (const auto late = then - (now + terms.window); late.count() > 0)
        return std::max(milliseconds(1), std::chrono::ceil<milliseconds>(late));
    full = then;
    return milliseconds(0);
}

void CallerQuota::give_back(const Caller& caller, const Terms& terms) {
    const std::lock_guard lock(mutex_);
    full_at(caller) -= time_per_key(terms);
}

void CallerQuota::count(const Caller& caller, const Terms& terms, Clock::time_point now) {
    const std::lock_guard lock(mutex_);
    Clock::time_point& full = full_at(caller);
    // Keys beyond the quota block new keys for at most one more window.
    full = std::min(std::max(full, now) + time_per_key(terms), now + 2 * terms.window);
}

std::size_t CallerQuota::callers() const {
    const std::lock_guard lock(mutex_);
    return young_.size() + old_.size();
}

}  // namespace nebis::runtime
