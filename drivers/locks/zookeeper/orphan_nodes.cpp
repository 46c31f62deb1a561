// SPDX-License-Identifier: Apache-2.0
#include "orphan_nodes.hpp"

#include "nodes.hpp"
#include "toolkit/lock_value.hpp"

namespace nebis::zookeeper {
namespace {

// The time after a lease's end in which a release that was sent in time can complete.
constexpr std::chrono::seconds grace{1};
constexpr std::chrono::milliseconds longest_sweep{500};

}  // namespace

void OrphanNodes::note(const std::string& path, const Owner& owner, std::int64_t lease_millis) {
    const std::chrono::milliseconds lease(driver::end_of_lease(0, lease_millis));
    const std::lock_guard lock(mutex_);
    noted_[path] = {Clock::now() + lease + grace, ++last_, owner};
}

OrphanNodes::Stamp OrphanNodes::stamp(const std::string& path) const {
    const std::lock_guard lock(mutex_);
    const auto at = noted_.find(path);
    return at == noted_.end() ? 0 : at->second.stamp;
}

void OrphanNodes::forget(const std::string& path, Stamp stamp) {
    const std::lock_guard lock(mutex_);
    const auto at = noted_.find(path);
    if (at != noted_.end() && at->second.stamp == stamp) noted_.erase(at);
}

void OrphanNodes::look_later(const std::string& path, Stamp stamp) {
    const std::lock_guard lock(mutex_);
    const auto at = noted_.find(path);
    if (at != noted_.end() && at->second.stamp == stamp) at->second.until = Clock::now() + grace;
}

std::vector<std::pair<std::string, OrphanNodes::Noted>> OrphanNodes::due() const {
    const auto now = Clock::now();
    std::vector<std::pair<std::string, Noted>> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [path, noted] : noted_)
        if (noted.until <= now) out.emplace_back(path, noted);
    return out;
}

void OrphanNodes::sweep(Session& session, std::int64_t now_millis) {
    const auto deadline = Clock::now() + longest_sweep;
    for (const auto& [path, noted] : due()) {
        const Stamp stamp = noted.stamp;
        const auto node = look(session, path, deadline);
        if (!node) return;
        const auto mark = *node ? driver::decode_mark((*node)->value) : std::nullopt;
        if (!mark || (*node)->session != session.id()) {
            forget(path, stamp);  // the node is gone, malformed or another session's
        } else if (mark->owner != noted.owner && mark->until_millis > now_millis) {
            look_later(path, stamp);  // just taken by another owner, and not yet noted
        } else {
            const auto gone = remove(session, path, (*node)->version, deadline);
            if (!gone) return;
            if (*gone == Did::other_version)
                look_later(path, stamp);
            else
                forget(path, stamp);
        }
    }
}

}  // namespace nebis::zookeeper
