// SPDX-License-Identifier: Apache-2.0
#include "nebis/store.hpp"

#include <algorithm>
#include <thread>

namespace nebis {

bool Store::wait_for_change(Deadline deadline) {
    // The default cannot detect changes, so it reports a possible change every 20 ms, and the caller polls.
    constexpr std::chrono::milliseconds step{20};
    const auto now = std::chrono::steady_clock::now();
    std::this_thread::sleep_until(std::min(deadline, now + step));
    return now + step <= deadline;
}

}  // namespace nebis
