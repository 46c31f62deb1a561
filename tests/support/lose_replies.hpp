// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "crowd.hpp"
#include "faultproxy/fault_proxy.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace nebis::test {

/// As long as the crowd is `busy()`: the reply to each third request with one of these markers, the one after the
/// other, its connection cut or reset. The others pass, or a slow machine would get nowhere. Returns how many got lost.
inline std::uint64_t lose_replies_in_turn(faultproxy::FaultProxy& proxy, const std::vector<std::string>& markers,
                                          const auto& crowd) {
    using faultproxy::After;
    for (std::uint64_t lost = 1; crowd.busy(); ++lost) {
        proxy.lose_reply_to(markers[lost % markers.size()], lost % 4 < 2 ? After::cut : After::reset, 3);
        const auto done = [&](const faultproxy::Counts& counts) {
            return counts.lost_replies >= lost || !crowd.busy();
        };
        while (!proxy.wait_until(done, std::chrono::milliseconds(200))) {}
    }
    return proxy.counts().lost_replies;
}

}  // namespace nebis::test
