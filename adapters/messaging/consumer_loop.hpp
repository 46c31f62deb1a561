// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/messaging.hpp"

#include <atomic>
#include <mutex>

namespace nebis::messaging {

struct Consumer::State {
    Processor processor;
    Settings settings;
    MakeSource make_source;
    std::string dead_letter = {};
    std::string origin = {};  ///< the virtual host or namespace of that queue
    std::recursive_timed_mutex reviewing = {};
    /// Set if the program makes the requests itself: returns the trace id of a parked copy.
    std::function<std::string(const Message&)> find_trace_id = {};
    std::atomic<bool> stopped{false};
    std::atomic<int> connections{0};
    std::atomic<int> paused_loops{0};
};

/// Talks to the broker on this thread, and runs batches on worker threads, until `stopping` returns true.
/// All these threads call `stopping`.
Result<void> consume(Consumer::State& consumer, const std::function<bool()>& stopping);

}  // namespace nebis::messaging
